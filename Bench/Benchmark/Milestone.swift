import Synchronization

/// A count that a benchmark waits for, and the progress toward it.
public final class Milestone: Sendable {
  private let state = Mutex(State())

  private struct State: Sendable {
    var isReached = false
    var count = 0
    var names: Set<String> = []
  }

  public init() {}

  /// Records the current count, of `target` in total.
  public func record(_ count: Int, of target: Int) {
    state.withLock { state in
      state.count = count
      if count == target { state.isReached = true }
    }
  }

  /// Records one named item, of `target` in total. Duplicates are counted once.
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
