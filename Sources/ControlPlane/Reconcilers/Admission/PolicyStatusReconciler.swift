import JSON
public import Objects
public import ReconcilerKit

/// Type-checks the expressions of each ValidatingAdmissionPolicy against the kinds that it matches,
/// and writes the results to the policy's status.
public struct PolicyStatusReconciler: Reconciler {
  public let name = "validatingadmissionpolicy-status"
  public let collections: [KeyCollection] = .collections([
    .validatingAdmissionPolicy, .customResourceDefinition,
  ])

  public init() {}

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    // Check the kind, because a reconciler that watches CRDs also receives the objects of the kinds
    // that they define.
    switch new?.objectKey {
    case let key? where key.kind == .validatingAdmissionPolicy: [.object(key)]
    case let key? where key.kind == .customResourceDefinition:
      view.objects(.validatingAdmissionPolicy).map { .key($0.key) }
    default: []
    }
  }

  public func reconcile(_ key: WorkKey, in view: ClusterView, context: inout PlanContext)
    -> ReconcilePlan
  {
    guard case .key(let key) = key, let policy = view[key] else { return .nothing }
    var updated = AnyKind.Object(policy)
    guard view.syncedRevision >= policy.modRevision else {
      return .waiting(for: policy.modRevision)
    }
    updated.status.observedGeneration = policy.meta.generation
    updated.status.json["typeChecking"] = PolicyTypeCheck.status(of: policy.json, among: view.types)
    return ReconcilePlan(.statusUpdate(of: policy, to: updated.json))
  }
}
