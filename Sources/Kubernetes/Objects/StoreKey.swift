public import Base

/// The kind, namespace and name of an API object.
public struct ObjectKey: Hashable, Sendable {
  public let kind: Kind
  /// Empty for kinds without namespaces.
  public let namespace: String
  public let name: String

  /// Creates a key without validating it. An invalid key, such as that of a pod without a
  /// namespace, matches no object, and the registry rejects writes to it.
  public init(_ kind: Kind, namespace: String = "", name: String) {
    self.kind = kind
    self.namespace = namespace
    self.name = name
  }
}

extension ObjectKey {
  /// Compares bytes, as the store does: the names of RBAC objects need not be ASCII.
  public static func == (left: Self, right: Self) -> Bool {
    left.name.hasSameBytes(of: right.name) && left.namespace.hasSameBytes(of: right.namespace)
      && left.kind == right.kind
  }
}

/// A parsed store key that the control plane uses. The manual lists the writers and readers of each
/// key.
public enum StoreKey: Hashable, Sendable {
  /// `/registry/[<group>/]<plural>/[<namespace>/]<name>`; only custom kinds have the group.
  case object(ObjectKey)
  /// `/nodes/<node>/desired/pods/<uid>`
  case desiredPod(node: String, uid: String)
  /// `/nodes/<node>/grants<key>`: the node may read `key`, which begins with a slash.
  case grant(node: String, key: Bytes)
  /// `/nodes/<node>/actual/pods/<uid>`
  case actualPod(node: String, uid: String)
  /// `/nodes/<node>/desired/volumes/<name>`
  case desiredVolume(node: String, name: String)
  /// `/nodes/<node>/actual/volumes/<name>`
  case actualVolume(node: String, name: String)
  /// `/nodes/<node>/actual/node`
  case actualNode(String)
  /// `/nodes/<node>/actual/proxy`
  case actualProxy(String)
  /// `/nodes/<node>/heartbeat`
  case heartbeat(String)
  /// `/election/<component>/<lease>`, the lease in 16 hexadecimal digits
  case candidate(component: String, lease: Int64)
  /// `/allocations/<pool>/<name>`: allocated to the Service in its value.
  case allocation(AllocationPool, name: String)
  /// `/network/services/...`, `/network/endpoints/...` or `/network/nodes/...`
  case record(NetworkRecordKey)
  /// `/network/drains/<uid>`: the deleted pod waits until the proxies have dropped it.
  case drain(uid: String)
  /// `/network/policy/...`: the records that nodes need to enforce network policies.
  case policy(NetworkPolicyKey)
  /// `/network/balancers/<address>`: the Service that owns the address, and the nodes that announce
  /// it.
  case balancer(String)
  /// `/nodes/<node>/actual/balancer`
  case actualBalancer(String)
  /// `/nodes/<node>/desired/ingress/<name>`
  case desiredIngress(node: String, name: String)
  /// `/nodes/<node>/actual/ingress`
  case actualIngress(String)
}

/// A pool of values, each of which only one object may hold at a time.
public enum AllocationPool: String, Hashable, Sendable {
  case clusterAddress = "clusterip"
  case nodePort = "nodeport"
  /// A cloud's load balancers, by the uids of their Services.
  case cloudBalancer = "balancer"
}

extension StoreKey {
  public var bytes: Bytes {
    switch self {
    case .object(let key):
      key.namespace.isEmpty
        ? Bytes(path: "registry", key.kind.directory, key.name)
        : Bytes(path: "registry", key.kind.directory, key.namespace, key.name)
    case .desiredPod(let node, let uid): Bytes(path: "nodes", node, "desired/pods", uid)
    case .grant(let node, let key): Bytes("/nodes/\(node)/grants\(key.text)")
    case .actualPod(let node, let uid): Bytes(path: "nodes", node, "actual/pods", uid)
    case .desiredVolume(let node, let name): Bytes("/nodes/\(node)/desired/volumes/\(name)")
    case .actualVolume(let node, let name): Bytes("/nodes/\(node)/actual/volumes/\(name)")
    case .actualNode(let node): Bytes("/nodes/\(node)/actual/node")
    case .actualProxy(let node): Bytes("/nodes/\(node)/actual/proxy")
    case .heartbeat(let node): Bytes("/nodes/\(node)/heartbeat")
    case .candidate(let component, let lease):
      Bytes("/election/\(component)/\(Hex.zeroPadded(UInt64(bitPattern: lease)))")
    case .allocation(let pool, let name): Bytes("/allocations/\(pool.rawValue)/\(name)")
    case .record(let key): key.bytes
    case .drain(let uid): Bytes("/network/drains/\(uid)")
    case .policy(let key): key.bytes
    case .balancer(let name): Bytes("/network/balancers/\(name)")
    case .actualBalancer(let node): Bytes("/nodes/\(node)/actual/balancer")
    case .desiredIngress(let node, let name): Bytes("/nodes/\(node)/desired/ingress/\(name)")
    case .actualIngress(let node): Bytes("/nodes/\(node)/actual/ingress")
    }
  }

  /// Returns nil for a key that the control plane does not use.
  public init?(_ bytes: Bytes) {
    let array = bytes.array
    var parts: [String] = []
    parts.reserveCapacity(8)
    var start = 0
    for end in 0...array.count where end == array.count || array[end] == UInt8(ascii: "/") {
      guard let part = String(utf8: array[start..<end]) else { return nil }
      parts.append(part)
      start = end + 1
    }
    guard parts.count >= 4, parts[0].isEmpty, !parts[2].isEmpty else { return nil }
    switch parts[1] {
    case "registry":
      parts.removeFirst(2)
      self.init(registry: parts)
    case "nodes":
      let node = parts[2]
      parts.removeFirst(3)
      self.init(node: node, parts)
    case "election":
      guard parts.count == 4, parts[3].utf8.count == 16, let lease = UInt64(parts[3], radix: 16)
      else { return nil }
      self = .candidate(component: parts[2], lease: Int64(bitPattern: lease))
    case "allocations":
      guard parts.count == 4, let pool = AllocationPool(rawValue: parts[2]), !parts[3].isEmpty
      else { return nil }
      self = .allocation(pool, name: parts[3])
    case "network" where parts.count == 4 && parts[2] == "drains" && !parts[3].isEmpty:
      self = .drain(uid: parts[3])
    case "network" where parts.count == 4 && parts[2] == "balancers" && !parts[3].isEmpty:
      self = .balancer(parts[3])
    case "network" where parts[2] == "policy":
      guard let key = NetworkPolicyKey(bytes) else { return nil }
      self = .policy(key)
    case "network":
      guard let key = NetworkRecordKey(bytes) else { return nil }
      self = .record(key)
    default: return nil
    }
  }

  private init?(registry parts: [String]) {
    // Every custom group has a dot in its name, and no plural has one.
    if parts[0].utf8.contains(UInt8(ascii: ".")) {
      guard (3...4).contains(parts.count), parts.allSatisfy({ !$0.isEmpty }) else { return nil }
      let isNamespaced = parts.count == 4
      let kind = Kind(customGroup: parts[0], plural: parts[1], isNamespaced: isNamespaced)
      self = .object(
        ObjectKey(kind, namespace: isNamespaced ? parts[2] : "", name: parts[parts.count - 1]))
      return
    }
    guard let kind = Kind.storedKind(plural: parts[0]), parts.count == (kind.isNamespaced ? 3 : 2),
      parts.allSatisfy({ !$0.isEmpty }), let name = parts.last
    else { return nil }
    self = .object(ObjectKey(kind, namespace: kind.isNamespaced ? parts[1] : "", name: name))
  }

  private init?(node: String, _ parts: [String]) {
    switch parts.first {
    case "desired" where parts.count == 3 && parts[1] == "pods" && !parts[2].isEmpty:
      self = .desiredPod(node: node, uid: parts[2])
    case "actual" where parts.count == 3 && parts[1] == "pods" && !parts[2].isEmpty:
      self = .actualPod(node: node, uid: parts[2])
    case "desired" where parts.count == 3 && parts[1] == "volumes" && !parts[2].isEmpty:
      self = .desiredVolume(node: node, name: parts[2])
    case "actual" where parts.count == 3 && parts[1] == "volumes" && !parts[2].isEmpty:
      self = .actualVolume(node: node, name: parts[2])
    case "actual" where parts == ["actual", "node"]: self = .actualNode(node)
    case "actual" where parts == ["actual", "proxy"]: self = .actualProxy(node)
    case "actual" where parts == ["actual", "balancer"]: self = .actualBalancer(node)
    case "desired" where parts.count == 3 && parts[1] == "ingress" && !parts[2].isEmpty:
      self = .desiredIngress(node: node, name: parts[2])
    case "actual" where parts == ["actual", "ingress"]: self = .actualIngress(node)
    case "heartbeat" where parts.count == 1: self = .heartbeat(node)
    case "grants" where parts.count > 1:
      self = .grant(node: node, key: Bytes("/" + parts.dropFirst().joined(separator: "/")))
    default: return nil
    }
  }
}

extension Bytes {
  /// Joins the parts, each after a slash. Frequent keys use this, as interpolation is slower.
  fileprivate init(path parts: String...) {
    var buffer = ByteBuffer(capacity: parts.reduce(0) { $0 + 1 + $1.utf8.count })
    for part in parts {
      buffer.write(UInt8(ascii: "/"))
      buffer.write(part)
    }
    self = buffer.take()
  }
}

/// Keys that are listed and watched together.
public enum KeyCollection: Hashable, Sendable {
  /// `/registry/`: the objects of every kind, for a component that serves them all
  case registry
  /// `/registry/<plural>/`
  case objects(Kind)
  /// `/registry/<group>/`: the objects of all custom kinds of one group
  case group(String)
  /// The objects of every custom group, including groups that are defined while the reconciler
  /// runs.
  case customObjects
  /// `/nodes/`: the desired and actual state of nodes
  case nodes
  /// `/election/`
  case candidates
  /// `/allocations/`
  case allocations
  /// `/network/`: the keys that every proxy and DNS server watches
  case network
}

extension KeyCollection: Comparable {
  public var prefix: Bytes {
    switch self {
    case .registry, .customObjects: Bytes("/registry/")
    case .group(let group): Bytes("/registry/\(group)/")
    case .objects(let kind): Bytes("/registry/\(kind.directory)/")
    case .nodes: Bytes("/nodes/")
    case .candidates: Bytes("/election/")
    case .allocations: Bytes("/allocations/")
    case .network: NetworkRecordKey.prefix
    }
  }

  public var isGroup: Bool {
    if case .group = self { true } else { false }
  }

  public static func < (left: KeyCollection, right: KeyCollection) -> Bool {
    left.prefix < right.prefix
  }
}

extension StoreKey {
  public var collection: KeyCollection {
    switch self {
    case .object(let key): key.kind.collection
    case .desiredPod, .grant, .actualPod, .actualNode, .actualProxy, .desiredVolume, .actualVolume,
      .heartbeat, .actualBalancer, .desiredIngress, .actualIngress:
      .nodes
    case .candidate: .candidates
    case .allocation: .allocations
    case .record, .drain, .policy, .balancer: .network
    }
  }
}

extension Kind {
  /// The collection in which the kind's objects are listed and watched.
  public var collection: KeyCollection { isCustom ? .group(group) : .objects(self) }
}
