public import Objects
public import ReconcilerKit
import Registry
import Schemas

/// Establishes CustomResourceDefinitions whose names have become available, and deletes the objects
/// of deleted ones. The logic is in `CRDLifecycle`, which API servers also run for their own
/// writes.
public struct CRDReconciler: Reconciler {
  public let name = "customresourcedefinition"
  /// No leader is needed, because each step compares all the state that it relies on.
  public let electsLeader = false
  public let fieldManager = CRDLifecycle.manager
  public let collections: [KeyCollection] = [.objects(.customResourceDefinition), .customObjects]

  public init() {}

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    guard let key = (new ?? old)?.objectKey else { return [] }
    if key.kind.isCustom {
      let definition = view.types[key.kind]?.definition.object
      return definition.flatMap { $0.meta.isBeingDeleted ? [.key($0.key)] : nil } ?? []
    }
    guard old != nil, let group = APIResourceRegistry.group(ofDefinition: key.name) else {
      return [.object(key)]
    }
    // The CRD may have released a name that another CRD is waiting for.
    let waiting = view.types.definitions(in: group).map(\.definition).filter {
      !$0.isEstablished || $0.requested != $0.accepted
    }
    return [.object(key)] + waiting.map { .key($0.object.key) }
  }

  public func reconcile(
    _ key: WorkKey, in view: ClusterView, context: inout PlanContext
  ) -> ReconcilePlan {
    guard case .key(.object(let key)) = key else { return .nothing }
    return CRDLifecycle.planReconcile(key.name, in: view, at: context.now)
  }
}
