import JSON
public import Objects
public import ReconcilerKit

/// Checks the expressions of each ValidatingAdmissionPolicy against the types of the kinds that it
/// names, and writes what it finds into the policy's status.
public struct PolicyStatusReconciler: Reconciler {
  public let name = "validatingadmissionpolicy-status"
  public let electsLeader = true
  public let collections: [Collection] = [.objects(.validatingAdmissionPolicy)]

  public init() {}

  public func keys(old: StoredObject?, new: StoredObject?, in view: ClusterView) -> [WorkKey] {
    new.map { [.key($0.key)] } ?? []
  }

  public func reconcile(_ key: WorkKey, in view: ClusterView, context: inout PlanContext) -> Plan {
    guard case .key(let key) = key, let policy = view[key] else { return .nothing }
    var updated = AnyKind.Object(policy)
    guard updated.status.observedGeneration < policy.meta.generation else { return .nothing }
    updated.status.observedGeneration = policy.meta.generation
    updated.status.json["typeChecking"] = PolicyTypeCheck.status(of: policy.json)
    return Plan([Step([.updateStatus(from: policy, to: updated.json)])])
  }
}
