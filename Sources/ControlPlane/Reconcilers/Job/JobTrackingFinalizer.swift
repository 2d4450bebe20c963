import JSON
import Objects
import ReconcilerKit

/// Manages the finalizer that retains a pod until its Job has counted it, and removes it from
/// orphans: pods that no Job will count.
enum JobTrackingFinalizer {
  static func hasTrackingFinalizer(_ pod: StoredObject) -> Bool {
    pod.meta.finalizers.contains(ObjectIndexFields.jobFinalizer)
  }

  static func settingTrackingFinalizer(_ isTracked: Bool, in pod: CoreV1.Pod) -> CoreV1.Pod {
    var pod = pod
    let others = pod.metadata.finalizers.filter { $0 != ObjectIndexFields.jobFinalizer }
    pod.metadata.finalizers = others + (isTracked ? [ObjectIndexFields.jobFinalizer] : [])
    return pod
  }

  static func finalizerUpdateStep(
    setting isTracked: Bool, of pod: StoredObject, guards: [StepPrecondition]
  )
    -> WriteStep
  {
    WriteStep(
      [.update(from: pod, to: settingTrackingFinalizer(isTracked, in: CoreV1.Pod(pod)).json)],
      guards: guards)
  }

  static func hasStoppedCountingPods(_ job: StoredObject) -> Bool {
    job.meta.isBeingDeleted || JobCompletion(job) != nil
  }

  /// Returns whether a pod has the finalizer although its Job is deleted, finished or no longer its
  /// owner.
  static func isOrphan(_ pod: StoredObject, in view: ClusterView) -> Bool {
    guard hasTrackingFinalizer(pod) else { return false }
    if let job = view.controller(of: pod, .job) {
      return hasStoppedCountingPods(job) && !JobSpec.isManagedElsewhere(job)
    }
    // Operators for other kinds of batch workloads use the same finalizer, so a pod whose
    // controller is not of a built-in kind is not an orphan.
    guard let owner = pod.meta.controller else { return true }
    return Kind.storedKind(apiVersion: owner.apiVersion, name: owner.kind) != nil
  }

  /// Removes the finalizer from an orphan. The write requires the Job's key to be unchanged in the
  /// store, because the cache may not have the Job yet.
  static func removeFinalizerStep(orphan pod: StoredObject, in view: ClusterView) -> WriteStep {
    var guards: [StepPrecondition] = []
    if let owner = pod.meta.controller, owner.kind == Kind.job.name, let own = pod.objectKey {
      let key = StoreKey.object(ObjectKey(.job, namespace: own.namespace, name: owner.name))
      guards = [view[key].map(StepPrecondition.exists) ?? .absent(key)]
    }
    return finalizerUpdateStep(setting: false, of: pod, guards: guards)
  }
}
