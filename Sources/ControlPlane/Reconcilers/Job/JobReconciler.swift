import Base
public import Objects
public import ReconcilerKit
import Registry

/// Runs the pods of a Job until enough have succeeded or too many have failed
/// (kube-controller-manager's job controller).
///
/// A reconcile writes either pods or the Job's status, as pod writes require an unchanged Job. The
/// two alternate: the status lists the finished pods, then those lose their finalizers and are
/// replaced. The work queue holds Jobs, and pods that no Job will count.
public struct JobReconciler: WorkloadController {
  public let name = "job"
  public let kind = Kind.job
  public let owns = [Kind.pod]
  public let watches = [Kind.event, .namespace]

  public init() {}

  /// Deleted Jobs may leave thousands of finished pods behind, which other Jobs must not adopt.
  public func mayAdopt(_ pod: StoredObject) -> Bool { pod.isActivePod }

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    var pods: ArraySlice<StoredObject> = []
    if let new, new.objectKey?.kind == .pod { pods = [new] }
    if let job = old ?? new, job.objectKey?.kind == .job,
      new?.meta.uid != job.meta.uid || new.map(JobTrackingFinalizer.hasStoppedCountingPods) == true
    {
      pods = view.pods(trackedBy: job.meta.uid)
    }
    return ownerKeys(old: old, new: new, in: view)
      + pods.filter { JobTrackingFinalizer.isOrphan($0, in: view) }.map { .key($0.key) }
  }

  public func owners(
    watching old: StoredObject?, _ new: StoredObject?, in view: ClusterView
  ) -> [StoredObject] {
    guard let new, new.objectKey?.kind == .namespace, new.meta.isBeingDeleted,
      old?.meta.isBeingDeleted != true
    else { return [] }
    return Array(view.objects(.job, in: new.meta.name))
  }

  public func reconcile(_ key: WorkKey, in view: ClusterView, context: inout PlanContext)
    -> ReconcilePlan
  {
    if let job = owner(at: key, in: view) { return plan(for: job, in: view, context: &context) }
    context.savedState = nil
    guard case .key(.object(let key)) = key, key.kind == .pod, let pod = view[key],
      JobTrackingFinalizer.isOrphan(pod, in: view)
    else { return .nothing }
    return ReconcilePlan([JobTrackingFinalizer.removeFinalizerStep(orphan: pod, in: view)])
  }

  public func plan(for job: StoredObject, in view: ClusterView, context: inout PlanContext)
    -> ReconcilePlan
  {
    let saved = context.savedState.take() as? JobBackoff
    guard let progress = Self.progress(of: job, in: view, now: context.now) else { return .nothing }
    if job.meta.isBeingDeleted { return ReconcilePlan(progress.podCountUpdateStep()) }
    var backoff = JobBackoff(jobUID: job.meta.uid)
    if let saved, saved.jobUID == backoff.jobUID { backoff = saved }
    backoff.recordFinishedPods(progress.unlisted, now: context.now)
    context.savedState = backoff

    let claimed = ControllerRefManager(
      .pod, by: job, matching: progress.spec.selector, in: view,
      controlled: progress.pods.map(\.object), where: \.isActivePod)
    let changes = claimed.steps.isEmpty ? progress.addFinalizerSteps() : claimed.steps
    guard changes.isEmpty else { return .limitedToBurst(of: changes) }
    // The status must record the reason before any pod of a failed or succeeded Job is stopped or
    // loses its finalizer.
    if progress.finalResult != nil && progress.storedFinalResult == nil
      || progress.hasNewlyListedPods && progress.countedPods.isEmpty
    {
      return ReconcilePlan(progress.statusStep())
    }
    var steps = progress.finalizerRemovalSteps()
    var wakeTimes: [WallTime?] = []
    if progress.finalResult == nil {
      let deletions = progress.excessPodDeletions()
      steps += deletions
      wakeTimes.append(progress.deadline)
      if deletions.isEmpty, progress.canCreatePods {
        let creations = progress.podCreationSteps(after: backoff, context: &context)
        steps += PodControl(of: job).droppingUnselectedCreations(
          creations.steps, by: progress.spec.selector, in: view)
        wakeTimes.append(creations.retryTime)
      }
    }
    guard steps.isEmpty else { return .limitedToBurst(of: steps) }
    let delay = wakeTimes.compactMap(\.self).min().map(context.cappedDelay(until:))
    return ReconcilePlan(progress.statusStep(), requeueAfter: delay)
  }

  /// Reports a rejected pod. The status is written anyway, so that the deadline starts.
  public func reportRejection(
    _ rejection: WriteRejection, of key: WorkKey, in view: ClusterView, context: inout PlanContext
  ) -> ReconcilePlan {
    guard let job = owner(at: key, in: view), !job.meta.isBeingDeleted,
      let progress = Self.progress(of: job, in: view, now: context.now)
    else { return .nothing }
    let warning = PodControl(of: job).rejectionEvent(rejection)
    if let status = progress.statusStep() {
      return ReconcilePlan([status, WriteStep([], event: warning)])
    }
    // Each attempt uses a new pod name, so the message alone would always look new.
    return warning.isUnrecorded(in: view, ignoringMessage: true)
      ? ReconcilePlan([WriteStep([], event: warning)]) : .nothing
  }

  /// Returns nil for a Job that is finished, invalid or managed by another controller.
  private static func progress(
    of job: StoredObject, in view: ClusterView, now: WallTime
  ) -> JobProgress? {
    guard JobCompletion(job) == nil, !JobSpec.isManagedElsewhere(job),
      let spec = JobSpec(job)
    else { return nil }
    return JobProgress(job, spec, in: view, now: now)
  }
}
