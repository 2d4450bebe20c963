import JSON
import NetworkModel
import Objects
import ReconcilerKit

extension ObjectStatusExplainer {
  /// Explains whether a NetworkPolicy has any effect. `view` must contain `/network/policy/`.
  func explain(policy object: StoredObject) -> StatusExplanation {
    let (namespace, name) = (object.meta.namespace, object.meta.name)
    guard let record = view[.policy(.policy(namespace: namespace, name: name))] else {
      return explainMissingLeader(of: NetworkPolicyReconciler().name)
        ?? StatusExplanation(
          "\(object.title) has not been sent to the nodes yet",
          suggestion: "check again in a moment")
    }
    if let warning = record.json["warning"]?.string {
      return StatusExplanation(warning, suggestion: "see 'keelson help network-policies'")
    }
    let policy = NetworkPolicy(
      namespace: namespace, name: name, spec: NetworkingV1.NetworkPolicy(object).spec.value)
    let pods = view.objects(.pod, in: namespace).compactMap { PolicyPod($0.json) }
    let count = pods.count(where: policy.selects)
    guard count > 0 else {
      return StatusExplanation(
        "\(object.title) does not select any pod that has its own IP address",
        suggestion: "compare its podSelector with 'kubectl get pods --show-labels'")
    }
    return StatusExplanation("\(object.title) isolates \(pluralize(count, "pod"))")
  }
}
