import ObjectRules
import Objects
import ReconcilerKit

/// Checks that no pod is created beyond a Job's parallelism, for an index that is active or
/// completed, or for a suspended or finished Job.
struct JobParallelismChecker: HistoryChecker {
  static let name = "job parallelism"

  func findViolation(_ moment: ObservedRevision) -> String? {
    guard let pod = moment.changes.first(where: { $0.kind == .pod })?.created else { return nil }
    guard let job = moment.view.job(of: pod), case let spec = BatchV1.Job(job).spec,
      spec.suspend != true, job.jobConditionIfTrue("FailureTarget") == nil,
      job.jobConditionIfTrue("SuccessCriteriaMet") == nil
    else { return "\(pod.meta.name) is made for a Job that wants no pods" }
    let awaitsTermination = spec.podReplacementPolicy == "Failed"
    let activePods = moment.view.dependents(of: job.meta.uid).filter {
      $0.mayRun && (awaitsTermination || !$0.meta.isBeingDeleted)
    }
    if activePods.count > spec.parallelism ?? 0 {
      return "\(job.meta.name) has \(activePods.count) pods at once"
    }
    guard let index = pod.completionIndex else { return nil }
    let isTaken = activePods.count { $0.completionIndex == index } > 1
    return isTaken || job.completedIndexes.contains(index)
      ? "\(pod.meta.name) repeats its index" : nil
  }
}

/// Checks that a Job's status never overcounts pods, and has counted all of them when the Job
/// finishes.
struct JobCountChecker: HistoryChecker {
  static let name = "job counts"
  private var tallies: [String: JobPodTally] = [:]

  private struct JobPodTally {
    /// The number of pods whose finalizer was removed in phase Succeeded. A pod that was deleted
    /// before it succeeded may count as failed.
    var succeeded: Int64 = 0
    /// Other pods whose finalizer was removed, except those that the Job no longer needed.
    var failed: Int64 = 0
    var succeededIndexes = JobIndexes()
  }

  mutating func findViolation(_ moment: ObservedRevision) -> String? {
    for change in moment.changes {
      if change.kind == .pod, let old = change.old, let job = moment.view.job(of: old) {
        recordPodChange(from: old, to: change.new, of: job)
      } else if change.kind == .job, let job = change.new, change.old?.finalJobCondition == nil {
        return checkJobStatus(job, in: moment.view).map { "\(job.meta.name) \($0)" }
      }
    }
    return nil
  }

  private mutating func recordPodChange(
    from old: StoredObject, to new: StoredObject?, of job: StoredObject
  ) {
    var tally = tallies[job.meta.uid] ?? JobPodTally()
    defer { tallies[job.meta.uid] = tally }
    if new?.pod?.phase == .succeeded, let index = old.completionIndex {
      tally.succeededIndexes = tally.succeededIndexes.adding([index])
    }
    guard !old.meta.finalizers.isEmpty, new?.meta.finalizers.isEmpty ?? true else { return }
    if old.pod?.phase == .succeeded {
      tally.succeeded += 1
    } else if !old.mayRun || old.meta.isBeingDeleted
      || job.jobConditionIfTrue("FailureTarget") != nil
    {
      tally.failed += 1
    }
  }

  private func checkJobStatus(_ job: StoredObject, in view: ClusterView) -> String? {
    let tally = tallies[job.meta.uid] ?? JobPodTally()
    let status = BatchV1.Job(job).status
    let (succeeded, failed) = (status.succeeded, status.failed)
    let isFinished = job.finalJobCondition != nil
    if isFinished, view.dependents(of: job.meta.uid).contains(where: \.mayRun) {
      return "has finished while a pod may run"
    }
    let released = tally.succeeded + tally.failed
    let isValid: Bool
    if BatchV1.Job(job).spec.completionMode == "Indexed" {
      isValid =
        job.completedIndexes.union(tally.succeededIndexes) == tally.succeededIndexes
        && succeeded == job.completedIndexes.count && failed <= released
    } else {
      let counted = succeeded + failed
      isValid =
        succeeded <= tally.succeeded && (isFinished ? counted == released : counted <= released)
    }
    return isValid ? nil : "counts \(succeeded) succeeded and \(failed) failed after \(tally)"
  }
}

/// The checkers parse Jobs and pods independently, so that they do not share a reconciler's bugs.
extension StoredObject {
  var finalJobCondition: Condition? {
    jobConditionIfTrue("Complete") ?? jobConditionIfTrue("Failed")
  }

  fileprivate func jobConditionIfTrue(_ type: String) -> Condition? {
    BatchV1.Job(self).status.conditions.first { $0.type == type && $0.status == "True" }
  }

  fileprivate var completedIndexes: JobIndexes {
    JobIndexes(stored: BatchV1.Job(self).status.completedIndexes, completions: .max)
  }

  fileprivate var completionIndex: Int64? {
    meta.labels["batch.kubernetes.io/job-completion-index"].flatMap { Int64($0) }
  }

  /// Whether the pod is running or may still run. A pod that is deleted before it is bound never
  /// runs.
  fileprivate var mayRun: Bool {
    pod?.isTerminal == false && !(meta.isBeingDeleted && pod?.node == "")
  }
}

extension ClusterView {
  /// Returns a pod's Job, unless it is deleted or being deleted.
  fileprivate func job(of pod: StoredObject) -> StoredObject? {
    let job = pod.meta.controller.flatMap { object(uid: $0.uid) }
    return job?.meta.isBeingDeleted == false ? job : nil
  }
}
