import ObjectRules
public import Objects
public import ReconcilerKit

/// Creates the system priority classes, at startup and whenever one is deleted (kube-apiserver's
/// hook bootstrap-system-priority-classes).
public struct SystemPriorityClassReconciler: Reconciler {
  public let name = "priorityclass"
  public let collections: [KeyCollection] = [.objects(.priorityClass)]

  public init() {}

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    new == nil && old?.objectKey?.kind == .priorityClass ? [.everything] : []
  }

  public func reconcile(
    _ key: WorkKey, in view: ClusterView, context: inout PlanContext
  ) -> ReconcilePlan {
    let missing = SystemPriorityClasses.manifests.filter {
      view[ObjectKey(.priorityClass, name: $0.name)] == nil
    }
    return ReconcilePlan(
      missing.map { WriteStep([.create(.priorityClass, $0.json)]) }, order: .independent)
  }
}
