import Base
import JSON
public import Objects
public import ReconcilerKit

/// Deletes a Job and its pods `ttlSecondsAfterFinished` after it has finished, regardless of its
/// manager (kube-controller-manager's ttl-after-finished controller).
///
/// The deletion compares the Job, so a last-moment increase of the TTL is respected.
public struct JobTTLReconciler: WorkloadController {
  public let name = "ttl-after-finished"
  public let kind = Kind.job
  public let owns: [Kind] = []

  public init() {}

  public func plan(for job: StoredObject, in view: ClusterView, context: inout PlanContext)
    -> ReconcilePlan
  {
    guard let seconds = BatchV1.Job(job).spec.ttlSecondsAfterFinished?.asCount,
      !job.meta.isBeingDeleted, let expiry = JobCompletion(job)?.time?.adding(seconds: seconds)
    else { return .nothing }
    let deletion = ReconcilePlan.singleWrite(.delete(job, DeleteOptions(propagation: .foreground)))
    if context.plantedBug.is(.expiredEarly) { return deletion }
    return expiry <= context.now
      ? deletion : ReconcilePlan(requeueAfter: context.cappedDelay(until: expiry))
  }
}
