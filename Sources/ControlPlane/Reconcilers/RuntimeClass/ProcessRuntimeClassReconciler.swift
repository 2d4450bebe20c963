import JSON
public import Objects
public import ReconcilerKit

/// Creates the RuntimeClass `process`, with which a pod runs as host processes, at startup and
/// whenever it is deleted.
public struct ProcessRuntimeClassReconciler: Reconciler {
  public let name = "runtimeclass"
  public let collections: [KeyCollection] = [.objects(.runtimeClass)]

  private static let key = ObjectKey(.runtimeClass, name: "process")

  public init() {}

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    new == nil && old?.objectKey == Self.key ? [.everything] : []
  }

  public func reconcile(
    _ key: WorkKey, in view: ClusterView, context: inout PlanContext
  ) -> ReconcilePlan {
    guard view[Self.key] == nil else { return .nothing }
    let runtimeClass = NodeV1.RuntimeClass {
      ($0.metadata.name, $0.handler) = (Self.key.name, "process")
    }
    return .singleWrite(.create(.runtimeClass, runtimeClass.json))
  }
}
