import Informers

/// A snapshot of a reconciler's state, for metrics and readiness.
public struct PrefixReconcilerStatus: Sendable {
  /// Totals since the start of the process.
  public struct Counters: Sendable {
    public var successfulRuns: UInt64 = 0
    public var failedRuns: UInt64 = 0
    public var timedOutRuns: UInt64 = 0
    /// Committed puts and deletions of output keys.
    public var writes: UInt64 = 0
    public var conflicts: UInt64 = 0
    public var fencedWrites: UInt64 = 0
    public var lists: UInt64 = 0
  }

  public let counters: Counters
  public let isLeader: Bool
  /// The reason why the reconciler is not ready, or nil if it is. A standby is ready.
  public let notReadyReason: String?
  public let desiredKeys: Int
  public let queuedKeys: Int
  public let keysInProgress: Int
  public let failingKeys: Int
  public let skippedKeys: Int
  public let foreignKeys: Int
}

extension PrefixReconciler {
  public var status: PrefixReconcilerStatus {
    PrefixReconcilerStatus(
      counters: counters, isLeader: leadership != .standby, notReadyReason: notReadyReason,
      desiredKeys: caches[.desired]?.entries.count ?? 0,
      queuedKeys: queue.depth + backlog.count + retries.count, keysInProgress: jobs.count,
      failingKeys: failingKeys.count, skippedKeys: skippedKeys.count, foreignKeys: foreignKeys.count
    )
  }

  private var notReadyReason: String? {
    guard isRunning else { return "shutting down" }
    guard isLeaseFresh, case .candidate = candidacy else {
      return "not participating in leader election"
    }
    return caches.values.allSatisfy { $0.informer.watch != nil }
      ? nil : "loading the keys from the store"
  }
}
