import Base
import JSON
import Objects
import ReconcilerKit

/// The running and finished Jobs of a CronJob.
///
/// A Job from `kubectl create job --from` belongs to the CronJob and its history, but is never
/// active: as in Kubernetes, it neither blocks a scheduled start nor is replaced by one.
struct CronJobHistory {
  let cronJob: StoredObject
  let jobs: [StoredObject]
  /// The unfinished Jobs that the schedule started.
  let active: [StoredObject]
  /// The unfinished Jobs that were created manually.
  private let manual: [StoredObject]

  /// The annotation with a Job's scheduled time.
  static let scheduledTimeAnnotation = "batch.kubernetes.io/cronjob-scheduled-timestamp"
  /// The maximum number of warnings. It is limited because every plan searches the CronJob's Events
  /// for each one.
  private static let warningsMax = 10

  init(of cronJob: StoredObject, in view: ClusterView) {
    self.cronJob = cronJob
    jobs = view.controlledObjects(.job, by: cronJob)
    let unfinished = jobs.filter { JobCompletion($0) == nil }
    active = unfinished.filter { $0.meta.annotations[Self.scheduledTimeAnnotation] != nil }
    manual = unfinished.filter { $0.meta.annotations[Self.scheduledTimeAnnotation] == nil }
  }

  var warnings: [PlannedEvent] {
    manual.prefix(Self.warningsMax).map {
      PlannedEvent.warning(
        cronJob, "UnexpectedJob",
        "Saw a job that the controller did not create or forgot: \($0.meta.name)")
    }
  }

  /// Updates `active` and `lastSuccessfulTime`, and records an Event for each Job that is no longer
  /// active.
  func statusSteps() -> [WriteStep] {
    var updated = BatchV1.CronJob(cronJob)
    let stored = updated.status
    let successes = finishedJobs(.complete).map { BatchV1.Job($0).status.completionTime }
    updated.status.active = active.map(Self.reference)
    updated.status.lastSuccessfulTime = (successes + [stored.lastSuccessfulTime]).compactMap(\.self)
      .max()
    if cronJob.isEquivalent(to: updated.json) { return [] }
    let uids = Set(active.map(\.meta.uid))
    let events = stored.active.filter { !uids.contains($0.uid) }.map(event(forInactive:))
    return [WriteStep([.updateStatus(from: cronJob, to: updated.json)], event: events.first)]
      + events.dropFirst().map { WriteStep([], event: $0) }
  }

  /// Deletes the oldest finished Jobs beyond the two history limits.
  func cleanupSteps() -> [WriteStep] {
    func jobsToPrune(_ result: JobCompletion.Result, beyond limit: Int64?) -> [StoredObject] {
      guard let limit = limit?.asCount else { return [] }
      let started = finishedJobs(result).filter { !$0.meta.isBeingDeleted }.map {
        (job: $0, time: BatchV1.Job($0).status.startTime?.milliseconds ?? .max)
      }
      return started.sorted { $0.time < $1.time }.dropLast(Int(limit)).map(\.job)
    }
    let spec = BatchV1.CronJob(cronJob).spec
    let jobs =
      jobsToPrune(.complete, beyond: spec.successfulJobsHistoryLimit)
      + jobsToPrune(.failed, beyond: spec.failedJobsHistoryLimit)
    return jobs.prefix(PodControl.burst).map(deleteStep)
  }

  func deleteStep(_ job: StoredObject) -> WriteStep {
    WriteStep(
      [.delete(job, DeleteOptions(propagation: .background))], guards: [.unchanged(cronJob)],
      event: .normal(cronJob, "SuccessfulDelete", "Deleted job \(job.meta.name)"))
  }

  private func finishedJobs(_ result: JobCompletion.Result) -> [StoredObject] {
    jobs.filter { JobCompletion($0)?.result == result }
  }

  private func event(forInactive reference: CoreV1.ObjectReference) -> PlannedEvent {
    let name = reference.name
    guard let end = jobs.first(where: { $0.meta.uid == reference.uid }).flatMap(JobCompletion.init)
    else { return .normal(cronJob, "MissingJob", "Active job went missing: \(name)") }
    return .normal(
      cronJob, "SawCompletedJob", "Saw completed job: \(name), condition: \(end.result.rawValue)")
  }

  private static func reference(to job: StoredObject) -> CoreV1.ObjectReference {
    CoreV1.ObjectReference {
      ($0.kind, $0.namespace, $0.name) = (Kind.job.name, job.meta.namespace, job.meta.name)
      ($0.uid, $0.apiVersion) = (job.meta.uid, Kind.job.apiVersion)
      $0.resourceVersion = String(job.createRevision)
    }
  }
}
