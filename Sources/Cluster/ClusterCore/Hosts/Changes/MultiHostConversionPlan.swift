import Objects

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
    /// Builds the new member's data beside that of the old members, and stops them.
    case copyStore
    /// Encrypts the CA private keys for other control plane hosts.
    case createSharedCAs
    case savePlan
    case start
    case deleteNodes([String])
    case deleteOldMembers
  }

  public enum Failure: AdvisingError, Hashable {
    case noNode
    case notRunning
    case otherName(String)
    case otherRoles
    case fixedFlag(String)
    case podsRunning(node: String, [String])
    case volumesInUse(node: String, [String])

    public var message: String { "cannot convert the cluster: " + reason }

    private var reason: String {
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

extension HostSetup {
  /// Converts the running single-host cluster `old`. `plan` is its first host's new plan, and
  /// `fixedFlags` are the given flags that would change a setting on which data depends.
  public static func convert(_ old: ClusterPlan, to plan: ClusterPlan, fixedFlags: [String])
    -> HostStep
  {
    let observe = HostStep.process(.read([])).then {
      .when($0.isSupervised, .withStore(of: old, .store(.listObjects([.pod, .persistentVolume]))))
    }
    let conversion = observe.then { host in
      var observed = MultiHostConversionPlan.ObservedState(
        host: try plan.requireMembership().host, nodes: old.nodes)
      (observed.fixedFlags, observed.isRunning) = (fixedFlags, host.isSupervised)
      for node in old.nodes.dropFirst() {
        observed.pods[node] = host.store.objects.evictablePods(onNode: node).map(\.namespacedName)
        observed.claims[node] = host.store.objects.claims(onNode: node)
      }
      let steps = try MultiHostConversionPlan.steps(observed)
      return [
        .network(.checkSupport(plan)), preflight(plan, changing: old),
        .forEach(steps) { perform($0, from: old, to: plan, host) },
        HostChange.adviseOnAddOns(of: plan),
      ]
    }
    return [HostStart().prepare, conversion]
  }

  private static func perform(
    _ step: MultiHostConversionPlan.Step, from old: ClusterPlan, to plan: ClusterPlan,
    _ host: HostState
  ) -> HostStep {
    switch step {
    case .stopAllButStore: return HostStop(old).allButStore
    case .copyStore: return [.data(.copyStore(to: plan, from: old)), HostStop(old).store]
    case .createSharedCAs: return .keys(.createCAs(plan))
    case .savePlan:
      let manifests = host.table(of: old).rows.filter(\.isPod).map {
        HostProcesses(old).manifestPath(of: $0, in: host.directory)
      }
      return [.file(.remove(manifests)), .save(plan)]
    case .start: return HostStart().lockedSteps
    // The Nodes' directories are kept, because they may contain released volumes.
    case .deleteNodes(let names):
      return .withStore(
        of: plan,
        .forEach(names) { [.commit([.deleteNode(name: $0)]), .report("node \($0)", "removed")] })
    case .deleteOldMembers:
      return .file(.remove(old.members.map { host.directory.dataPath(of: $0.name) }))
    }
  }
}
