import JSON
import NetworkModel
import Objects
import ReconcilerKit

extension Inquiry {
  /// Says whether a NetworkPolicy has any effect. The view needs the policy's record for nodes.
  func explain(policy object: StoredObject) -> Explanation {
    let (namespace, name) = (object.meta.namespace, object.meta.name)
    guard let record = view[.policy(.policy(namespace: namespace, name: name))] else {
      return absence(of: NetworkPolicyReconciler().name)
        ?? Explanation("\(object.title) has not reached the nodes yet", remedy: "ask again")
    }
    if let warning = record.json["warning"]?.string {
      return Explanation(warning, remedy: "see 'keelson help network-policies'")
    }
    let policy = NetworkPolicy(namespace: namespace, name: name, spec: object.json["spec"] ?? [:])
    let pods = view.objects(.pod, in: namespace).compactMap { PolicyPod($0.json) }
    let count = pods.count(where: policy.selects)
    guard count > 0 else {
      return Explanation(
        "\(object.title) selects no pod that has an address of its own",
        remedy: "compare its podSelector with 'kubectl get pods --show-labels'")
    }
    return Explanation("\(object.title) isolates \(counted(count, "pod"))")
  }
}
