import Objects

/// `keelson init --convert` makes a single-host cluster the first host of a multi-host cluster. The
/// first node becomes the host's node, and the others are removed.
extension HostSetup {
  /// Converts the running cluster `old`. `plan` is its first host's new plan, and `fixedFlags` are
  /// the given flags that would change a setting on which data depends.
  public static func convert(_ old: ClusterPlan, to plan: ClusterPlan, fixedFlags: [String])
    -> HostStep
  {
    let observe = HostStep.process(.read([])).then {
      .when($0.isSupervised, .withStore(of: old, .store(.listObjects([.pod, .persistentVolume]))))
    }
    let conversion = observe.then { host in
      try checkConversion(of: old, to: plan, fixedFlags: fixedFlags, host)
      let manifests = host.table(of: old).rows.filter(\.isPod).map {
        HostProcesses(old).manifestPath(of: $0, in: host.directory)
      }
      // The Nodes' directories are kept, because they may contain released volumes.
      let deleteNodes = HostStep.forEach(old.nodes.dropFirst()) {
        [.commit([.deleteNode(name: $0)]), .report("node \($0)", "removed")]
      }
      return [
        .network(.checkSupport(plan)), preflight(plan, changing: old), HostStop(old).allButStore,
        .data(.copyStore(to: plan, from: old)), HostStop(old).store, .keys(.createCAs(plan)),
        // The old cluster can start again until the plan is saved, and the new one after that.
        .file(.remove(manifests)), .save(plan), HostStart().lockedSteps,
        .withStore(of: plan, deleteNodes),
        .file(.remove(old.members.map { host.directory.dataPath(of: $0.name) })),
        HostChange.adviseOnAddOns(of: plan),
      ]
    }
    return [HostStart().prepare, conversion]
  }

  private static func checkConversion(
    of old: ClusterPlan, to plan: ClusterPlan, fixedFlags: [String], _ host: HostState
  ) throws {
    func require(_ condition: Bool, _ reason: String, advice: String) throws {
      if !condition { throw CommandError("cannot convert the cluster: " + reason, advice: advice) }
    }
    try require(!old.nodes.isEmpty, "it has no node", advice: "run 'keelson up --nodes 1' first")
    try require(
      plan.hostName == old.nodes[0], "the host must keep the name of the Node \(old.nodes[0])",
      advice: "omit --name")
    try require(
      plan.roles == .all, "the host must keep all roles",
      advice: "omit --roles; you can change the roles afterwards")
    try require(
      fixedFlags.isEmpty, "--\(fixedFlags.first ?? "") cannot be changed", advice: "omit the flag")
    try require(host.isSupervised, "it is not running", advice: "run 'keelson up' first")
    for node in old.nodes.dropFirst() {
      let claims = host.store.objects.claims(onNode: node)
      let pods = host.store.objects.evictablePods(onNode: node).map(\.namespacedName)
      let loss = "only the first node is kept, and \(node) has the"
      try require(
        claims.isEmpty, "\(loss) volumes of the PVCs \(claims.abbreviated)",
        advice: "move the data and delete these PVCs first")
      try require(
        pods.isEmpty, "\(loss) pods \(pods.abbreviated)",
        advice: "run 'kubectl drain \(node) --ignore-daemonsets' first")
    }
  }
}
