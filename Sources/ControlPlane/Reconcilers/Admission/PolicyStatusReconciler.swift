import JSON
public import Objects
public import ReconcilerKit

/// Checks the expressions of each ValidatingAdmissionPolicy against the types of the kinds that it
/// names, and writes what it finds into the policy's status.
public struct PolicyStatusReconciler: Reconciler {
  public let name = "validatingadmissionpolicy-status"
  public let electsLeader = true
  public let collections: [Collection] = .of([
    .validatingAdmissionPolicy, .customResourceDefinition,
  ])

  public init() {}

  public func keys(old: StoredObject?, new: StoredObject?, in view: ClusterView) -> [WorkKey] {
    guard let new else { return [] }
    guard new.objectKey?.kind == .customResourceDefinition else { return [.key(new.key)] }
    return view.objects(.validatingAdmissionPolicy).map { .key($0.key) }
  }

  public func reconcile(_ key: WorkKey, in view: ClusterView, context: inout PlanContext) -> Plan {
    guard case .key(let key) = key, let policy = view[key] else { return .nothing }
    var updated = AnyKind.Object(policy)
    guard view.reached >= policy.modRevision else { return .waiting(for: policy.modRevision) }
    updated.status.observedGeneration = policy.meta.generation
    updated.status.json["typeChecking"] = PolicyTypeCheck.status(of: policy.json, among: view.types)
    if policy.isSame(as: updated.json) { return .nothing }
    return Plan([Step([.updateStatus(from: policy, to: updated.json)])])
  }
}
