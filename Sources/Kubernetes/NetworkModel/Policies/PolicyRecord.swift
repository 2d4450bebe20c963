public import JSON
public import Objects

/// A decoded key under `/network/policy/` and its value, which is nil if the key was deleted.
public enum PolicyRecord: Equatable, Sendable {
  case policy(namespace: String, name: String, NetworkPolicy?)
  case pod(namespace: String, name: String, PolicyPod?)
  case namespace(String, labels: [String: String]?)

  public init(_ key: NetworkPolicyKey, value: JSONObject?) {
    switch key {
    case .policy(let namespace, let name):
      let policy = value?["spec"].map { NetworkPolicy(namespace: namespace, name: name, spec: $0) }
      self = .policy(namespace: namespace, name: name, policy)
    case .pod(let namespace, let name):
      let pod = value.flatMap { PolicyPod(record: $0, namespace: namespace) }
      self = .pod(namespace: namespace, name: name, pod)
    case .namespace(let name): self = .namespace(name, labels: value.map { $0["labels"].labels })
    }
  }
}
