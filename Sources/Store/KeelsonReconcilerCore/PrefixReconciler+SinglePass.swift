import Base
import Informers

/// The `runsOnce` mode, in which each key from the initial list request is run once and not
/// retried.
extension PrefixReconciler {
  struct SinglePassState {
    /// The time by which this process must be the leader and have listed the keys.
    var startDeadline: Instant?
    /// The keys that have no result yet; nil before the first list.
    var remaining: Set<Bytes>?
    var failed: Set<Bytes> = []
  }

  mutating func checkSinglePassProgress() {
    guard let remaining = singlePass.remaining else {
      // Add the lease duration, because the lease of a crashed leader may have to expire first.
      let limit = configuration.timeout + .seconds(configuration.leaseSeconds)
      let deadline = singlePass.startDeadline ?? now + limit
      singlePass.startDeadline = deadline
      guard deadline <= now else { return }
      let isWaiting = leadership == .standby && caches[.candidates]?.informer.isListed == true
      let reason = isWaiting ? "another replica was the leader" : "the store did not respond"
      return stop(error: .incomplete("\(reason) for \(limit.goText)"))
    }
    guard leadership == .active else { return stop(error: .incomplete("it lost the leadership")) }
    guard remaining.isEmpty, jobs.isEmpty else { return }
    let failed = singlePass.failed.union(skippedKeys).sorted()
    stop(error: failed.isEmpty ? nil : .notReconciled(keys: failed))
  }
}
