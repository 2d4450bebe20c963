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

  /// So many of `wanted` are there.
  public func note(_ count: Int, of wanted: Int) {
    state.withLock { state in
      state.count = count
      if count == wanted { state.isReached = true }
    }
  }

  /// One more of `wanted`, counted once.
  public func note(_ name: String, of wanted: Int) {
    state.withLock { state in
      state.names.insert(name)
      state.count = state.names.count
      if state.count == wanted { state.isReached = true }
    }
  }

  public func wait(_ what: String, _ cluster: APICluster) async throws {
    try await cluster.control.wait(pause: .milliseconds(2)) {
      state.withLock { $0.isReached ? nil : "\($0.count) \(what)" }
    }
  }
}
