/// The steps by which `keelson init --convert` makes a single-host cluster the first host of a
/// multi-host cluster. The old cluster can start again until `savePlan`, and the new one after it.
public enum MultiHostConversionPlan {
  public struct ObservedState: Hashable, Sendable {
    /// The host that the flags describe.
    public var host: Host
    /// The first node becomes the host's node. The others are removed.
    public var nodes: [String]
    public var isRunning = true
    /// The flags that would change a setting on which existing data depends.
    public var fixedFlags: [String] = []
    /// The pods and PVCs that would be lost with a node, by node.
    public var pods: [String: [String]] = [:]
    public var claims: [String: [String]] = [:]

    public init(host: Host, nodes: [String]) {
      (self.host, self.nodes) = (host, nodes)
    }
  }

  public enum Step: Hashable, Sendable {
    case stopAllButStore
    /// Takes a snapshot, stops the members, and builds the new member's data beside theirs.
    case copyStore
    /// Encrypts the CA private keys for other control plane hosts.
    case createSharedCAs
    case savePlan
    case start
    case deleteNodes([String])
    case deleteOldMembers
  }

  public enum Failure: Error, Hashable, Sendable {
    case noNode
    case notRunning
    case otherName(String)
    case otherRoles
    case fixedFlag(String)
    case podsRunning(node: String, [String])
    case volumesInUse(node: String, [String])

    public var message: String {
      switch self {
      case .noNode: "it has no node"
      case .notRunning: "it is not running"
      case .otherName(let name): "the host must keep the name of the Node \(name)"
      case .otherRoles: "the host must keep all roles"
      case .fixedFlag(let flag): "--\(flag) cannot be changed"
      case .podsRunning(let node, let pods):
        "only the first node is kept, and \(node) has the pods \(pods.abbreviated)"
      case .volumesInUse(let node, let claims):
        "only the first node is kept, and \(node) has the volumes of the PVCs \(claims.abbreviated)"
      }
    }

    public var advice: String {
      switch self {
      case .noNode: "run 'keelson up --nodes 1' first"
      case .notRunning: "run 'keelson up' first"
      case .otherName: "omit --name"
      case .otherRoles: "omit --roles; you can change the roles afterwards"
      case .fixedFlag: "omit the flag"
      case .podsRunning(let node, _): "run 'kubectl drain \(node) --ignore-daemonsets' first"
      case .volumesInUse: "move the data and delete these PVCs first"
      }
    }
  }

  public static func steps(_ observed: ObservedState) throws(Failure) -> [Step] {
    guard let first = observed.nodes.first else { throw .noNode }
    guard observed.host.name == first else { throw .otherName(first) }
    guard observed.host.roles == .all else { throw .otherRoles }
    if let flag = observed.fixedFlags.first { throw .fixedFlag(flag) }
    guard observed.isRunning else { throw .notRunning }
    let others = Array(observed.nodes.dropFirst())
    for node in others {
      if let claims = observed.claims[node], !claims.isEmpty {
        throw .volumesInUse(node: node, claims)
      }
      if let pods = observed.pods[node], !pods.isEmpty { throw .podsRunning(node: node, pods) }
    }
    return [
      .stopAllButStore, .copyStore, .createSharedCAs, .savePlan, .start, .deleteNodes(others),
      .deleteOldMembers,
    ]
  }
}
