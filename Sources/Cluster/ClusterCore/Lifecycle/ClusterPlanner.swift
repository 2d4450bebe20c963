import NodeAgentCore

/// Derives a host's `ClusterPlan` from its saved plan, the options and the free ports, and saves
/// it.
public struct ClusterPlanner: Sendable {
  public let options: ClusterOptions
  let earlier: ClusterPlan?

  private var memberIndices: Range<Int> { 0..<(options.members ?? 3) }
  private var apiServers: [ClusterAPIServer] {
    (1...max(1, options.apiServers ?? 1)).map(ClusterAPIServer.numbered)
  }

  public var steps: HostStep {
    let observe = HostStep.decide { host in
      var inspected = earlier ?? ClusterPlan()
      inspected.activateAllProcesses()
      let ports = Array(inspected.ports) + (inspected.membership == nil ? preferredPorts : [])
      return [
        .process(.read(earlier.map { host.table(of: $0).rows.map(\.name) } ?? [])),
        .process(.readPods(earlier?.nodes ?? [])), .network(.probePorts(ports)),
        .network(.inspect(inspected)), .keys(.generateNonce),
        .file(.checkExistence(host.directory.certificateFile(LeafCertificateSpec.adminFile))),
      ]
    }
    var prepare = observe.check { try validate($0) }
    if let earlier, earlier.isStoreOnly, !options.isStoreOnly {
      // The cluster's own processes replace the sidecars, which frees their ports.
      prepare = [prepare, HostStop(earlier).removeSidecars(becomesCluster: true), observe]
    }
    return prepare.then { host in
      var plan = try earlier ?? newStorePlan(host)
      guard !options.isStoreOnly else {
        try planStore(&plan, host)
        // Otherwise, the first sidecar would fix a Service range that the agent cannot use.
        let hasRanges = [options.podRanges, options.nodeRanges, options.serviceRanges].contains {
          $0 != nil
        }
        return [.when(hasRanges, .requireNoOverlap(in: plan)), .save(plan), report(plan)]
      }
      try planCluster(&plan, host)
      let network = NetworkPlanner(options: options, earlier: earlier, save: { .save($0) })
      return [
        .when(plan.roles.contains(.node), .report("runtime", runtimeText(of: plan, host))),
        network.setUp(plan) { report($0) },
      ]
    }
  }

  private var preferredPorts: [UInt16] {
    let nodePorts = earlier?.members.map { $0.peerPort &+ 1 } ?? []
    let memberPorts = memberIndices.map { ClusterPlan.defaultPorts($0).client }.flatMap {
      $0...$0 + 2
    }
    return nodePorts + memberPorts + apiServers.map(\.port)
      + ClusterComponent.all.map(\.metricsPort)
  }

  // MARK: - Planning

  private func planStore(_ plan: inout ClusterPlan, _ host: HostState) throws {
    let isStopped =
      !host.isSupervised && host.processes.isEmpty && host.remainingProcesses.isEmpty
      && !(plan.network.isOn && host.network.exists)
    guard plan.isStoreOnly || plan.membership == nil && isStopped else {
      throw CommandError(
        "cannot start the store (etcd) on its own: \(host.directory.path) contains a cluster that "
          + (plan.membership == nil ? "is partly running" : "has multiple hosts"),
        advice: "run 'keelson up' to start the cluster; for a separate store, choose another --dir")
    }
    plan.reduceToStoreOnly()
    try options.apply(to: &plan)
    try addNodePorts(to: &plan, host)
  }

  private func planCluster(_ plan: inout ClusterPlan, _ host: HostState) throws {
    if plan.isStoreOnly {
      let isFirstUp = plan.isStandaloneStore
      plan.activateAllProcesses()
      try requireFree(plan.apiServers.map { ($0.name, $0.port) }, host)
      if isFirstUp {
        plan.grow(toNodes: options.nodes ?? 1)
        plan.nodeSettings.runtime = host.network.firstNodeRuntime
      }
    }
    try options.apply(to: &plan)
    guard plan.membership == nil else { return }
    plan.grow(toNodes: options.nodes ?? 0)
    try addNodePorts(to: &plan, host)
    for var component in ClusterComponent.all
    where !plan.components.map(\.name).contains(component.name) {
      component.metricsPort = try freePort(component.metricsPort, beside: plan, host)
      plan.components.append(component)
    }
    for var server in apiServers where !plan.apiServers.map(\.name).contains(server.name) {
      server.port = try freePort(server.port, beside: plan, host)
      plan.apiServers.append(server)
    }
  }

  private func newStorePlan(_ host: HostState) throws -> ClusterPlan {
    var plan = ClusterPlan(token: "keelson-" + host.nonce.prefix(16))
    for index in memberIndices {
      let port = try freePort(ClusterPlan.defaultPorts(index).client, count: 2, beside: plan, host)
      plan.members.append(
        .init(name: ClusterPlan.memberName(index), clientPort: port, peerPort: port + 1))
    }
    plan.reduceToStoreOnly()
    return plan
  }

  /// Assigns each member its port for nodes. Stored format: `cluster.json` may lack the ports. They
  /// are added only after the cluster has been stopped.
  private func addNodePorts(to plan: inout ClusterPlan, _ host: HostState) throws {
    guard !plan.hasNodePorts, !plan.hasSingleCA, !host.isSupervised,
      host.running(plan.members.map(\.name)).isEmpty
    else { return }
    for (index, member) in plan.members.enumerated() {
      plan.members[index].nodePort = try freePort(member.peerPort &+ 1, beside: plan, host)
    }
  }

  /// Returns the first of `count` consecutive ports that neither the host nor the plan uses.
  private func freePort(
    _ preferred: UInt16, count: UInt16 = 1, beside plan: ClusterPlan, _ host: HostState
  ) throws -> UInt16 {
    let used = host.network.usedPorts.union(plan.ports)
    for port in [preferred] + host.network.sparePorts.reversed()
    where used.isDisjoint(with: (0..<count).map { port &+ $0 }) {
      return port
    }
    throw CommandError(
      "cannot find two consecutive free ports for the cluster between 20000 and 29000",
      advice: "stop some of the processes that use ports in this range")
  }

  // MARK: - Validation

  private func validate(_ host: HostState) throws {
    if var earlier {
      try checkFixedOptions(of: earlier, host)
      try requireEffectiveOptions(for: earlier)
      if options.isStoreOnly { earlier.reduceToStoreOnly() }
      if !host.isSupervised { try requireFree(earlier.listeners, host) }
    }
    let hasAPINames = !options.lists[.apiNames].isEmpty
    guard earlier?.membership == nil, hasAPINames || options.externalAddress != nil else { return }
    throw CommandError(
      "--\(hasAPINames ? "tls-san" : "external-address") requires a multi-host cluster "
        + "(keelson init): a single-host cluster is not reachable from other hosts")
  }

  private static let omitAdvice = "omit the flag, or choose another --dir"

  /// Throws if a flag would change what the existing cluster depends on.
  private func checkFixedOptions(of plan: ClusterPlan, _ host: HostState) throws {
    let cluster = "the cluster in \(host.directory.path)"
    if plan.membership != nil, let flag = options.clusterWideFlag {
      throw CommandError(
        "--\(flag) is a cluster-wide option and cannot be used on an individual host "
          + "of a multi-host cluster",
        advice: flag == "overlay" ? "run 'keelson settings set --overlay'" : "omit the flag")
    }
    let fixed = [
      ("pki", options.hasSingleCA, plan.hasSingleCA),
      ("static-pods", plan.isStandaloneStore ? nil : options.hasStaticPods, plan.hasStaticPods),
    ]
    for (flag, requested, current) in fixed where requested == !current {
      throw CommandError(
        "--\(flag) cannot be changed: it was set when \(cluster) was created",
        advice: Self.omitAdvice)
    }
    if let members = options.members, members != plan.members.count {
      throw CommandError(
        "--members cannot be changed from \(plan.members.count) to \(members): the number of "
          + "store members was set when \(cluster) was created",
        advice: "omit --members, or choose another --dir")
    }
    let current = plan.nodeSettings.clusterRange
    if let range = options.podRanges?.v4, range != current, !plan.isStoreOnly, host.isSupervised {
      throw CommandError(
        "cannot change --cluster-cidr (currently \(current)) while \(cluster) is running",
        advice: "run 'keelson down' first")
    }
    var changed = plan
    try options.apply(to: &changed)
    let hasSidecars = plan.isStoreOnly && host.files.environment.includingSidecars(in: plan) != plan
    let ranges = [plan, changed].map { ($0.clusterRanges, $0.network.nodeRange) }
    if options.isStoreOnly, hasSidecars, ranges[0] != ranges[1] {
      throw CommandError(
        "cannot change the address ranges after sidecars have started beside \(cluster)",
        advice: "run 'keelson store down' first")
    }
    // A standalone store gets the administrator's certificate when its first sidecar starts.
    let hasServices = host.files.hasMemberData && (!plan.isStandaloneStore || host.contents != nil)
    if hasServices, zip(plan.serviceRanges, changed.serviceRanges).contains(where: !=) {
      throw CommandError(
        "--service-cidr cannot be changed from \(plan.serviceRanges.commaList), because the "
          + "Services of \(cluster) have their addresses from it", advice: Self.omitAdvice)
    }
  }

  /// Throws if a flag would have no effect on this host.
  private func requireEffectiveOptions(for plan: ClusterPlan) throws {
    for (flag, roles) in options.flagsForRoles.sorted(by: { $0.key < $1.key })
    where plan.membership != nil && plan.roles.isDisjoint(with: roles) {
      throw CommandError(
        "--\(flag) has no effect on this host, which has only the roles \(plan.roles)",
        advice: "run the command on a host with one of the roles \(roles)")
    }
    guard plan.membership == nil else { return }
    let counts = [
      ("nodes", options.requestedCounts.nodes, plan.allNodes.count),
      ("api-servers", options.requestedCounts.apiServers, plan.allAPIServers.count),
    ]
    for case (let flag, let requested?, let current) in counts where requested < current {
      throw CommandError(
        "--\(flag) cannot be decreased from \(current) to \(requested)", advice: Self.omitAdvice)
    }
  }

  /// Throws if a planned port is in use. Other ports cannot be chosen, because the members' data
  /// and the kubeconfigs record them.
  private func requireFree(_ listeners: [(process: String, port: UInt16)], _ host: HostState) throws
  {
    for (name, port) in listeners
    where host.processes[name] == nil && host.network.usedPorts.contains(port) {
      throw CommandError(
        "cannot start \(name): port \(port) is in use, and the cluster's ports cannot be changed",
        advice: "stop the process that uses the port, such as another cluster; "
          + "find it with 'ss -ltnp sport = :\(port)'")
    }
  }

  // MARK: - Output

  private func runtimeText(of plan: ClusterPlan, _ host: HostState) -> String {
    guard plan.nodeSettings.runtime == .containers else {
      return "process: pods run directly on the host, without containers"
    }
    return "containers"
      + (host.network.containerProblem.map { ", but containers cannot start: \($0)" } ?? "")
  }

  private func report(_ plan: ClusterPlan) -> HostStep {
    let ports = plan.members.map { "\($0.clientPort)" }.commaSeparated
    let nodes = plan.nodes.isEmpty ? "none" : plan.nodes.commaSeparated
    let description =
      (plan.membership?.host).map { "\($0.name) at \($0.address) with the roles \($0.roles)" }
      ?? "\(plan.members.count) members on 127.0.0.1 ports \(ports)"
      + (plan.isStoreOnly ? "" : "; nodes \(nodes)")
    return .report("plan", "\(earlier == nil ? "new:" : "found") \(description)")
  }
}
