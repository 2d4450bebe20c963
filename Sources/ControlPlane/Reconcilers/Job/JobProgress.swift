import Base
import JSON
import Objects
import ReconcilerKit

/// The state of an unfinished Job, from its stored status and the pods that have finished since.
struct JobProgress {
  let job: StoredObject
  let spec: JobSpec
  let now: WallTime
  let canCreatePods: Bool
  let conditions: [Condition]
  /// All pods that may still be running or still have their finalizer.
  let pods: [JobPod]
  /// The pods that have the tracking finalizer and are not in `status.uncountedTerminatedPods`.
  let unlisted: [JobPod]
  private(set) var counts: JobPodCounts
  private(set) var finalResult: FinalResult?
  /// For each index, the failed pod that is retained until its replacement has inherited its
  /// `attempts`.
  private(set) var predecessors: [Int64: JobPod] = [:]
  /// The pods that the stored status has recorded, so that their finalizers can be removed.
  private(set) var countedPods: [JobPod]
  /// Whether the status must be written before the finalizer of some pod can be removed.
  private(set) var hasNewlyListedPods = false

  init(_ job: StoredObject, _ spec: JobSpec, in view: ClusterView, now: WallTime) {
    (self.job, self.spec, self.now) = (job, spec, now)
    conditions = BatchV1.Job(job).status.conditions
    canCreatePods = PodControl(of: job).canCreatePods(in: view)
    pods = view.pods(trackedBy: job.meta.uid).filter { $0.meta.namespace == job.meta.namespace }
      .map { JobPod($0, of: spec) }
    let tracked = pods.filter(\.isTracked)
    let stored = JobPodCounts(BatchV1.Job(job).status, of: spec, tracked: Set(tracked.map(\.uid)))
    let listed = Set(stored.succeeded.listed + stored.failed.listed)
    countedPods = tracked.filter { listed.contains($0.uid) }
    unlisted = tracked.filter { !listed.contains($0.uid) }
    counts = stored

    counts.recordFinishedIndexes(by: unlisted)
    predecessors = findPreviousPodsByIndex()
    var remaining: [JobPod] = []
    for pod in unlisted {
      if let outcome = pod.outcome, pod.index.flatMap({ predecessors[$0] })?.uid != pod.uid {
        recordFinishedPod(pod, as: outcome, after: stored)
      } else {
        remaining.append(pod)
      }
    }
    finalResult = storedFinalResult ?? failure ?? success
    guard let finalResult else { return }
    // Pods that are stopped early count as failed if the Job fails, and are ignored if it succeeds.
    for pod in remaining {
      let action =
        finalResult.result == .failed ? spec.failurePolicy.action(for: pod.object) : .ignore
      recordFinishedPod(pod, as: pod.outcome ?? .failed(action), after: stored)
    }
  }

  /// The time since which the Job has been continuously active.
  var startTime: WallTime? {
    let stored = BatchV1.Job(job).status.startTime
    if spec.isSuspended || storedFinalResult != nil { return stored }
    return conditions.isTrue("Suspended") ? now : stored ?? now
  }

  var deadline: WallTime? {
    guard let seconds = spec.deadlineSeconds, !spec.isSuspended else { return nil }
    return startTime?.adding(seconds: seconds)
  }

  private func findPreviousPodsByIndex() -> [Int64: JobPod] {
    // A terminating namespace deletes its Jobs only after its pods, and rejects replacement pods.
    guard spec.backoffLimitPerIndex != nil, canCreatePods else { return [:] }
    let activeIndexes = Set(unlisted.filter { $0.outcome == nil }.compactMap(\.index))
    var found: [Int64: JobPod] = [:]
    for pod in unlisted where pod.hasFailed {
      guard let index = pod.index, !activeIndexes.contains(index), !counts.isIndexFinished(index)
      else { continue }
      if pod.attempts.total > found[index]?.attempts.total ?? 0 { found[index] = pod }
    }
    return found
  }

  private mutating func recordFinishedPod(
    _ pod: JobPod, as outcome: JobPod.Outcome, after stored: JobPodCounts
  ) {
    let isOutOfRange = spec.indexCount != nil && pod.index == nil
    if isOutOfRange || outcome == .failed(.ignore) { return countedPods.append(pod) }
    switch (outcome, pod.index) {
    case (.succeeded, let index?):
      if stored.isIndexFinished(index) { return countedPods.append(pod) }
    case (.succeeded, nil): counts.succeeded.listed.append(pod.uid)
    case (.failed, _): counts.failed.listed.append(pod.uid)
    }
    hasNewlyListedPods = true
  }
}
