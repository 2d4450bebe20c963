import Base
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

  /// Returns nil if NetworkPolicies let the Ingress on each of these nodes reach all ready pods of
  /// the backends.
  func explainBlockingPolicy(from nodes: [String], to backends: Set<IngressRoute.Backend>)
    -> StatusExplanation?
  {
    let labels = view.objects(.namespace).map { ($0.meta.name, $0.meta.labels) }
    // A policy has a warning if some nodes do not enforce it.
    let policies = view.objects(.networkPolicy).filter {
      view[.policy(.policy(namespace: $0.meta.namespace, name: $0.meta.name))]?.json["warning"]
        == nil
    }.map {
      NetworkPolicy(
        namespace: $0.meta.namespace, name: $0.meta.name,
        spec: NetworkingV1.NetworkPolicy($0).spec.value)
    }
    let evaluator = NetworkPolicyEvaluator(
      policies, namespaces: Dictionary(labels) { first, _ in first })
    func addresses(ofNode name: String) -> [IPAddress] {
      view[ObjectKey(.node, name: name)].map { NodeRecord($0.json).addresses } ?? []
    }
    let sources = nodes.map { (node: $0, addresses: addresses(ofNode: $0)) }
    for (pod, endpoint) in backends.flatMap(readyPods).sorted(by: { $0.endpoint < $1.endpoint }) {
      let podNode = CoreV1.Pod(pod).spec.nodeName
      let server = NetworkPolicyEvaluator.ConnectionEnd(endpoint.address, of: PolicyPod(pod.json))
      let localAddresses = addresses(ofNode: podNode)
      for source in sources {
        // A pod's own host can always connect to it.
        guard let address = source.addresses.first(of: endpoint.address.family),
          !localAddresses.contains(address),
          case .denied(let names) = evaluator.evaluate(
            .ingress, from: .init(address, of: PolicyPod(nodeAt: [address])), to: server, .tcp,
            port: endpoint.port)
        else { continue }
        return StatusExplanation(
          "\(pod.title) is isolated by the NetworkPolicy \(formatList(names)), and no rule allows "
            + "TCP port \(endpoint.port) from the Ingress on node \(source.node)",
          suggestion: "allow the pods with the label k8s-app=keelson-ingress in the namespace "
            + "kube-system, as in 'keelson help network-policies'")
      }
    }
    return nil
  }

  private func readyPods(of backend: IngressRoute.Backend)
    -> [(pod: StoredObject, endpoint: IPEndpoint)]
  {
    let namespace = backend.service.namespace
    guard !view.objects(.networkPolicy, in: namespace).isEmpty else { return [] }
    var pods: [IPAddress: StoredObject] = [:]
    for pod in view.objects(.pod, in: namespace) {
      for address in PolicyPod(pod.json)?.addresses ?? [] { pods[address] = pod }
    }
    var found: [(pod: StoredObject, endpoint: IPEndpoint)] = []
    for slice in view.objects(.endpointSlice, in: namespace)
    where slice.meta.labels[EndpointsRecord.serviceLabel] == backend.service.name {
      let record = EndpointsRecord(slice.json)
      guard let port = record.ports.first(where: { $0.name == backend.port }) else { continue }
      for endpoint in record.endpoints where endpoint.state == .ready {
        guard let pod = pods[endpoint.address] else { continue }
        found.append((pod, IPEndpoint(endpoint.address, port: port.number)))
      }
    }
    return found
  }
}
