import Synchronization

/// Something that is waited for, with what was seen on the way.
public final class Milestone: Sendable {
  private let state = Mutex(State())

  private struct State: Sendable {
    var isReached = false
    var count = 0
    var names: Set<String> = []
  }

  public init() {}

  /// So many of `target` are there.
  public func record(_ count: Int, of target: Int) {
    state.withLock { state in
      state.count = count
      if count == target { state.isReached = true }
    }
  }

  /// One more of `target`, counted once.
  public func record(_ name: String, of target: Int) {
    state.withLock { state in
      state.names.insert(name)
      state.count = state.names.count
      if state.count == target { state.isReached = true }
    }
  }

  public func wait(_ description: String, _ cluster: APICluster) async throws {
    try await cluster.control.wait(interval: .milliseconds(2)) {
      state.withLock { $0.isReached ? nil : "\($0.count) \(description)" }
    }
  }
}
