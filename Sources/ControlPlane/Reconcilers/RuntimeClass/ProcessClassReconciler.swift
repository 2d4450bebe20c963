import JSON
public import Objects
public import ReconcilerKit

/// Makes the RuntimeClass `process`, by which a pod asks to run as processes of its host: at the
/// start, and whenever it is gone.
public struct ProcessClassReconciler: Reconciler {
  public let name = "runtimeclass"
  public let electsLeader = true
  public let collections: [Collection] = [.objects(.runtimeClass)]

  private static let key = ObjectKey(.runtimeClass, name: "process")

  public init() {}

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    new == nil && old?.objectKey == Self.key ? [.everything] : []
  }

  public func reconcile(
    _ key: WorkKey, in view: ClusterView, context: inout PlanContext
  ) -> Plan {
    guard view[Self.key] == nil else { return .nothing }
    let runtimeClass = NodeV1.RuntimeClass {
      ($0.metadata.name, $0.handler) = (Self.key.name, "process")
    }
    return Plan([Step([.create(.runtimeClass, runtimeClass.json)])])
  }
}
