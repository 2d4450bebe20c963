import Base
import JSON
import ObjectRules
public import Objects
public import ReconcilerKit

/// Starts a CronJob's Jobs when they are due, and removes old ones (kube-controller-manager's
/// cronjob controller).
///
/// A Job is created in the transaction that sets `lastScheduleTime`, so it never starts twice, even
/// if it is deleted immediately. If several starts were missed, only the latest is run.
public struct CronJobReconciler: WorkloadController {
  public let name = "cronjob"
  public let kind = Kind.cronJob
  public let owns = [Kind.job]
  public let watches = [Kind.event]

  public init() {}

  /// A CronJob has no selector, so it never adopts Jobs.
  public func mayAdopt(_ job: StoredObject) -> Bool { false }

  public func plan(
    for cronJob: StoredObject, in view: ClusterView, context: inout PlanContext
  ) -> ReconcilePlan {
    guard PodControl(of: cronJob).canCreatePods(in: view) else { return .nothing }
    let history = CronJobHistory(of: cronJob, in: view)
    // The status is updated first, because it reports on Jobs that are about to be deleted.
    let status = history.statusSteps()
    guard status.isEmpty else { return ReconcilePlan(status) }
    let removals = history.cleanupSteps()
    guard removals.isEmpty else { return ReconcilePlan(removals, order: .independent) }
    var plan = Self.planScheduledJob(cronJob, history, in: view, context: context)
    plan.steps = ReconcilePlan.recordingEvents(history.warnings, in: view).steps + plan.steps
    return plan
  }

  public func reportRejection(
    _ rejection: WriteRejection, of key: WorkKey, in view: ClusterView, context: inout PlanContext
  ) -> ReconcilePlan {
    guard let cronJob = owner(at: key, in: view) else { return .nothing }
    let message = "Error creating job: \(rejection.message)"
    return .recordingEvents([.warning(cronJob, "FailedCreate", message)], in: view)
  }

  private static func planScheduledJob(
    _ cronJob: StoredObject, _ history: CronJobHistory, in view: ClusterView, context: PlanContext
  ) -> ReconcilePlan {
    guard BatchV1.CronJob(cronJob).spec.suspend != true else { return .nothing }
    if let step = resetFutureScheduleTimeStep(of: cronJob, now: context.now) {
      return ReconcilePlan([step])
    }
    do throws(CronJobStartTimes.InvalidSchedule) {
      let timetable = try CronJobStartTimes(of: cronJob, now: context.now)
      guard timetable.due != nil || timetable.next != nil else {
        let message = "the schedule specifies a date that never occurs, so no Job will start"
        return .recordingEvents([.warning(cronJob, "InvalidSchedule", message)], in: view)
      }
      return ReconcilePlan(
        startJobSteps(timetable, history, in: view, context: context),
        requeueAfter: timetable.next.map(context.cappedDelay(until:)))
    } catch {
      return .recordingEvents([.warning(cronJob, error.reason, error.message)], in: view)
    }
  }

  /// The maximum clock skew between hosts. A smaller difference must not repeat a start.
  private static let clockSkewSecondsMax: Int64 = 300

  /// Returns the step that resets the last schedule time, if a wrong clock has set it to the
  /// future.
  private static func resetFutureScheduleTimeStep(of cronJob: StoredObject, now: WallTime)
    -> WriteStep?
  {
    var reset = BatchV1.CronJob(cronJob)
    guard let last = reset.status.lastScheduleTime ?? cronJob.meta.creationTime,
      last > now.adding(seconds: clockSkewSecondsMax)
    else { return nil }
    reset.status.lastScheduleTime = now
    let message =
      "the last schedule time \(last.rfc3339) is in the future, so it was reset to the current "
      + "time; check the clocks of the control plane hosts"
    return WriteStep(
      [.updateStatus(from: cronJob, to: reset.json)],
      event: .warning(cronJob, "FutureScheduleTime", message))
  }

  /// Returns the steps that start the due Job, if the concurrency policy allows it.
  private static func startJobSteps(
    _ timetable: CronJobStartTimes, _ history: CronJobHistory, in view: ClusterView,
    context: PlanContext
  ) -> [WriteStep] {
    guard let due = timetable.due else { return [] }
    let cronJob = history.cronJob
    var started = BatchV1.CronJob(cronJob)
    started.status.lastScheduleTime = due
    let name = "\(cronJob.meta.name)-\(due.milliseconds / 60_000)"
    // The Job may already exist: Job names have a resolution of one minute, and a schedule such as
    // `@every 20s` is due several times a minute.
    if history.jobs.contains(where: { $0.meta.name == name }) {
      return [WriteStep([.updateStatus(from: cronJob, to: started.json)])]
    }

    var steps: [WriteStep] = []
    switch started.spec.concurrencyPolicy {
    case "Forbid" where !history.active.isEmpty:
      if context.plantedBug.is(.concurrentRun) { break }
      let message =
        "Not starting job because prior execution is running and concurrency policy is Forbid"
      let event = PlannedEvent.normal(cronJob, "JobAlreadyActive", message)
      return ReconcilePlan.recordingEvents([event], in: view).steps
    case "Replace":
      steps = history.active.filter { !$0.meta.isBeingDeleted }.map(history.deleteStep)
      // Clear `status.active`. Otherwise the deleted Jobs would be reported as missing.
      started.status.active = []
    default: break
    }
    let job = makeJob(named: name, of: cronJob, scheduled: timetable.schedule.zone.rfc3339(due))
    let event = PlannedEvent.normal(cronJob, "SuccessfulCreate", "Created job \(name)")
    steps.append(
      WriteStep([.create(.job, job), .updateStatus(from: cronJob, to: started.json)], event: event))
    if timetable.hasMissedMany {
      let warning = PlannedEvent.warning(
        cronJob, "TooManyMissedTimes",
        "too many missed start times. Set or decrease .spec.startingDeadlineSeconds or "
          + "check clock skew")
      steps.append(WriteStep([], event: warning))
    }
    return steps
  }

  private static func makeJob(
    named name: String, of cronJob: StoredObject, scheduled: String
  ) -> JSONObject {
    let template = BatchV1.CronJob(cronJob).spec.jobTemplate
    var job = BatchV1.Job.empty
    job.metadata = MetaV1.ObjectMeta {
      ($0.name, $0.namespace) = (name, cronJob.meta.namespace)
      ($0.labels, $0.annotations) = (template.metadata.labels, template.metadata.annotations)
      $0.annotations[CronJobHistory.scheduledTimeAnnotation] = scheduled
      $0.ownerReferences = cronJob.controllerReferences
    }
    job.spec = template.spec
    return job.json
  }
}
