import JSON
import ObjectRules
import Objects

/// The part of a Job's status that counts each finished pod exactly once.
///
///     pod finishes --> its uid is listed --> its finalizer is removed --> the uid becomes a count
///
/// Each arrow is one write, and the stored state determines the next. A transaction could count a
/// pod and remove its finalizer atomically, but only for one pod at a time, while the lists hold
/// hundreds per write. A succeeded index needs no list, because adding it to a set is idempotent.
struct JobPodCounts {
  var succeeded: FinishedPodCounter
  var failed: FinishedPodCounter
  var completedIndexes: JobIndexes
  var failedIndexes: JobIndexes
  private let spec: JobSpec

  struct FinishedPodCounter {
    fileprivate var counted: Int64
    /// The uids of pods that may still have their finalizer (`status.uncountedTerminatedPods`).
    var listed: [String]

    var total: Int64 { counted + Int64(listed.count) }
  }

  /// Parses a status. Uncounted pods that are not in `tracked` (have no finalizer) become counted.
  init(_ status: BatchV1.JobStatus, of spec: JobSpec, tracked: Set<String>) {
    func makeCounter(_ count: Int64, _ uids: [String]) -> FinishedPodCounter {
      let listed = uids.filter(tracked.contains)
      return FinishedPodCounter(
        counted: max(0, count) + Int64(uids.count - listed.count), listed: listed)
    }
    self.spec = spec
    let uncounted = status.uncountedTerminatedPods ?? .empty
    succeeded = makeCounter(status.succeeded, uncounted.succeeded)
    failed = makeCounter(status.failed, uncounted.failed)
    completedIndexes = JobIndexes(
      stored: status.completedIndexes, completions: spec.indexCount ?? 0)
    failedIndexes = JobIndexes(stored: status.failedIndexes, completions: spec.indexCount ?? 0)
  }

  var successCount: Int64 { spec.indexCount == nil ? succeeded.total : completedIndexes.count }

  func isIndexFinished(_ index: Int64) -> Bool {
    completedIndexes.contains(index) || failedIndexes.contains(index)
  }

  /// Records the indexes that these pods have completed, or have failed on the last attempt.
  mutating func recordFinishedIndexes(by pods: [JobPod]) {
    let completed = pods.filter { $0.outcome == .succeeded }.compactMap(\.index)
    completedIndexes = completedIndexes.adding(completed.filter { !isIndexFinished($0) })
    guard let limit = spec.backoffLimitPerIndex else { return }
    let last = pods.filter {
      $0.outcome == .failed(.failIndex) || $0.hasFailed && $0.attempts.counted > limit
    }
    failedIndexes = failedIndexes.adding(last.compactMap(\.index).filter { !isIndexFinished($0) })
  }

  /// Writes the counts. At most `PodControl.burst` uids are listed as uncounted; the other pods
  /// keep their finalizer and are listed later.
  func write(into status: inout BatchV1.JobStatus) {
    status.succeeded = min(succeeded.counted, Int64(Int32.max))
    status.failed = min(failed.counted, Int64(Int32.max))
    status.uncountedTerminatedPods = BatchV1.UncountedTerminatedPods {
      $0.succeeded = Array(succeeded.listed.prefix(PodControl.burst))
      $0.failed = Array(failed.listed.prefix(PodControl.burst))
    }
    guard spec.indexCount != nil else { return }
    status.succeeded = successCount
    status.completedIndexes = completedIndexes.text
    if spec.backoffLimitPerIndex != nil { status.failedIndexes = failedIndexes.text }
  }
}
