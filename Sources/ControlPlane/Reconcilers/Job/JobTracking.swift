import JSON
import Objects
import ReconcilerKit

/// The finalizer that keeps a pod until its Job has counted it, and its removal from strays: pods
/// that no Job will count any more.
enum JobTracking {
  static func isTracked(_ pod: StoredObject) -> Bool {
    pod.meta.finalizers.contains(ObjectIndexFields.jobFinalizer)
  }

  /// Returns the pod with or without the finalizer.
  static func setting(_ isTracked: Bool, in pod: CoreV1.Pod) -> CoreV1.Pod {
    var pod = pod
    let others = pod.metadata.finalizers.filter { $0 != ObjectIndexFields.jobFinalizer }
    pod.metadata.finalizers = others + (isTracked ? [ObjectIndexFields.jobFinalizer] : [])
    return pod
  }

  static func step(setting isTracked: Bool, of pod: StoredObject, guards: [Guard]) -> Step {
    Step([.update(from: pod, to: setting(isTracked, in: CoreV1.Pod(pod)).json)], guards: guards)
  }

  /// Returns whether a Job is over, so that it counts no more pods.
  static func hasStoppedCounting(_ job: StoredObject) -> Bool {
    job.meta.isBeingDeleted || JobCompletion(job) != nil
  }

  /// Returns whether a pod has the finalizer although its Job is gone, over or its owner no longer.
  static func isOrphan(_ pod: StoredObject, in view: ClusterView) -> Bool {
    guard isTracked(pod) else { return false }
    if let job = ControllerRefManager.controller(of: pod, .job, in: view) {
      return hasStoppedCounting(job) && !JobSpec.isManagedElsewhere(job)
    }
    // Operators of other kinds of batch work count their pods by the same finalizer.
    guard let owner = pod.meta.controller else { return true }
    return Kind.stored(apiVersion: owner.apiVersion, name: owner.kind) != nil
  }

  /// Lets a stray go. The store compares its Job's key, since the view may not have the Job yet.
  static func release(orphan pod: StoredObject, in view: ClusterView) -> Step {
    var guards: [Guard] = []
    if let owner = pod.meta.controller, owner.kind == Kind.job.name, let own = pod.objectKey {
      let key = StoreKey.object(ObjectKey(.job, namespace: own.namespace, name: owner.name))
      guards = [view[key].map(Guard.exists) ?? .absent(key)]
    }
    return step(setting: false, of: pod, guards: guards)
  }
}
