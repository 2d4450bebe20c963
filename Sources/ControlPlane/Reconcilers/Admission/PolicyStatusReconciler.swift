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
    var json = policy.json
    let generation = policy.meta.generation
    guard json["status"]?["observedGeneration"]?.int64 ?? 0 < generation else { return .nothing }
    let checked = PolicyTypeCheck.status(of: json)
    json.edit("status") { status in
      status["observedGeneration"] = .number(generation)
      status["typeChecking"] = checked
    }
    return Plan([Step([.updateStatus(from: policy, to: json)])])
  }
}
