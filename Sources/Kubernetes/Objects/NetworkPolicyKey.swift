public import Base

/// A store key with data that nodes need to enforce network policies. Each value is JSON.
public enum NetworkPolicyKey: Hashable, Sendable {
  /// `/network/policy/policies/<namespace>/<name>` holds the spec of a NetworkPolicy.
  case policy(namespace: String, name: String)
  /// `/network/policy/pods/<namespace>/<name>` holds a pod's labels, address and named ports.
  case pod(namespace: String, name: String)
  /// `/network/policy/namespaces/<name>` holds a namespace's labels.
  case namespace(String)

  public static let prefix = Bytes("/network/policy/")

  public init?(_ bytes: Bytes) {
    guard bytes.hasPrefix(Self.prefix), let rest = bytes.dropFirst(Self.prefix.count).utf8 else {
      return nil
    }
    let parts = rest.split(byte: "/", omittingEmptySubsequences: false).map(String.init)
    guard !parts.contains("") else { return nil }
    switch (parts[0], parts.count) {
    case ("policies", 3): self = .policy(namespace: parts[1], name: parts[2])
    case ("pods", 3): self = .pod(namespace: parts[1], name: parts[2])
    case ("namespaces", 2): self = .namespace(parts[1])
    default: return nil
    }
  }

  public var bytes: Bytes {
    switch self {
    case .policy(let namespace, let name): Bytes("/network/policy/policies/\(namespace)/\(name)")
    case .pod(let namespace, let name): Bytes("/network/policy/pods/\(namespace)/\(name)")
    case .namespace(let name): Bytes("/network/policy/namespaces/\(name)")
    }
  }
}
