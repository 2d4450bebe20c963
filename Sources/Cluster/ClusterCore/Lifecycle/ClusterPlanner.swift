import NodeAgentCore

/// Derives a host's `ClusterPlan` from its saved plan, the options and the free ports, and saves
/// it.
public struct ClusterPlanner: Sendable {
  public let options: ClusterOptions
  let earlier: ClusterPlan?

  private static let defaultMemberCount = 3

  public var steps: HostStep {
    let observe = HostStep.decide { host in
      var ports = Array(earlier?.ports ?? []) + (earlier?.inactive?.apiServers.map(\.port) ?? [])
      if earlier?.membership == nil { ports += preferredPorts }
      var inspected = earlier ?? ClusterPlan(token: "", members: [], nodes: [])
      inspected.activateAllProcesses()
      return [
        .process(.read(earlier.map { host.table(of: $0).rows.map(\.name) } ?? [])),
        .process(.readPods(earlier?.nodes ?? [])), .network(.probePorts(ports)),
        .network(.inspect(inspected)), .keys(.generateNonce),
      ]
    }
    // The cluster's own processes replace the sidecars, which frees their ports.
    let replacesSidecars = earlier?.isStoreOnly == true && !options.isStoreOnly
    let removeSidecars: HostStep =
      earlier.map { [HostStop($0).removeSidecars(becomesCluster: true), observe] } ?? []
    return [
      observe.check { try validate($0) }, .when(replacesSidecars, removeSidecars), .decide(plan),
    ]
  }

  private var plan: HostStep.Decision {
    { host in
      guard !options.isStoreOnly else { return try planStore(host) }
      let plan = try planCluster(host)
      return [
        .when(plan.roles.contains(.node), .report("runtime", runtimeText(of: plan, host))),
        NetworkPlanner(options: options, earlier: earlier, save: { .save($0) }).setUp(plan) {
          report($0)
        },
      ]
    }
  }

  private var preferredPorts: [UInt16] {
    var ports: [UInt16] = earlier?.members.map { $0.peerPort &+ 1 } ?? []
    for index in 0..<(options.members ?? Self.defaultMemberCount) {
      let first = ClusterPlan.defaultPorts(index).client
      ports += first...first + 2
    }
    ports += (1...max(1, options.apiServers ?? 1)).map(ClusterAPIServer.defaultPort)
    for role in ClusterComponent.Role.allCases {
      ports += (1...ClusterComponent.replicaCount).map { ClusterComponent.defaultPort(role, $0) }
    }
    return ports
  }

  // MARK: - Planning

  private func planStore(_ host: HostState) throws -> HostStep {
    var ports = FreePorts(host)
    var plan = try earlier ?? newStorePlan(&ports, host)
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
    try addNodePorts(to: &plan, &ports, host)
    return [.save(plan), report(plan)]
  }

  private func planCluster(_ host: HostState) throws -> ClusterPlan {
    var ports = FreePorts(host)
    var plan = try earlier ?? newStorePlan(&ports, host)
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
    guard plan.membership == nil else { return plan }
    if let nodes = options.nodes { plan.grow(toNodes: nodes) }
    try addNodePorts(to: &plan, &ports, host)
    for role in ClusterComponent.Role.allCases {
      for number in 1...ClusterComponent.replicaCount
      where !plan.components.contains(where: { $0.role == role && $0.number == number }) {
        let port = try ports.take(ClusterComponent.defaultPort(role, number), beside: plan)
        plan.components.append(ClusterComponent(role: role, number: number, metricsPort: port))
      }
    }
    for number in 1...max(1, options.apiServers ?? 1)
    where !plan.apiServers.contains(where: { $0.number == number }) {
      let port = try ports.take(ClusterAPIServer.defaultPort(number), beside: plan)
      plan.apiServers.append(ClusterAPIServer(number: number, port: port))
    }
    return plan
  }

  private func newStorePlan(_ ports: inout FreePorts, _ host: HostState) throws -> ClusterPlan {
    var plan = ClusterPlan(token: "keelson-" + host.nonce.prefix(16), members: [], nodes: [])
    for index in 0..<(options.members ?? Self.defaultMemberCount) {
      let port = try ports.take(ClusterPlan.defaultPorts(index).client, count: 2, beside: plan)
      plan.members.append(
        .init(name: ClusterPlan.memberName(index), clientPort: port, peerPort: port + 1))
    }
    plan.reduceToStoreOnly()
    return plan
  }

  /// Assigns each member its port for nodes. Stored format: `cluster.json` may lack the ports. They
  /// are added only after the cluster has been stopped.
  private func addNodePorts(to plan: inout ClusterPlan, _ ports: inout FreePorts, _ host: HostState)
    throws
  {
    guard !plan.hasNodePorts, !plan.hasSingleCA, !host.isSupervised,
      host.running(plan.members.map(\.name)).isEmpty
    else { return }
    for index in plan.members.indices {
      plan.members[index].nodePort = try ports.take(plan.members[index].peerPort &+ 1, beside: plan)
    }
  }

  /// The ports that a plan can get.
  private struct FreePorts {
    private let used: Set<UInt16>
    private var spare: [UInt16]

    init(_ host: HostState) {
      used = host.network.usedPorts
      spare = host.network.sparePorts
    }

    /// Returns the first of `count` consecutive free ports.
    mutating func take(_ preferred: UInt16, count: UInt16 = 1, beside plan: ClusterPlan) throws
      -> UInt16
    {
      var port = preferred
      while !used.union(plan.ports).isDisjoint(with: (0..<count).map { port &+ $0 }) {
        guard let next = spare.popLast() else {
          throw CommandError(
            "cannot find two consecutive free ports for the cluster between 20000 and 29000",
            advice: "stop some of the processes that use ports in this range")
        }
        port = next
      }
      return port
    }
  }

  // MARK: - Validation

  private func validate(_ host: HostState) throws {
    if let earlier {
      try validateOptions(against: earlier, host)
      try requireEffectiveOptions(for: earlier)
      try checkPorts(of: earlier, host)
    }
    let hasAPINames = !options.lists[.apiNames].isEmpty
    guard !hasAPINames && options.externalAddress == nil || earlier?.membership != nil else {
      throw CommandError(
        "--\(hasAPINames ? "tls-san" : "external-address") requires a multi-host cluster (keelson init): "
          + "a single-host cluster is not reachable from other hosts")
    }
  }

  private func validateOptions(against plan: ClusterPlan, _ host: HostState) throws {
    let directory = host.directory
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
        "--\(flag) cannot be changed: it was set when the cluster in \(directory.path) was created",
        advice: "omit the flag, or choose another --dir")
    }
    if let members = options.members, members != plan.members.count {
      throw CommandError(
        "--members cannot be changed from \(plan.members.count) to \(members): the number of "
          + "store members was set when the cluster in \(directory.path) was created",
        advice: "omit --members, or choose another --dir")
    }
    let current = plan.nodeSettings.clusterRange
    if let range = options.podRanges?.v4, range != current, !plan.isStoreOnly,
      host.isSupervised
    {
      throw CommandError(
        "cannot change --cluster-cidr (currently \(current)) while the cluster in "
          + "\(directory.path) is running", advice: "run 'keelson down' first")
    }
    var changed = plan
    try options.apply(to: &changed)
    guard zip(plan.serviceRanges, changed.serviceRanges).contains(where: !=),
      host.files.hasMemberData,
      !plan.isStandaloneStore
    else { return }
    throw CommandError(
      "--service-cidr cannot be changed from \(plan.serviceRanges.commaList), because the Services of "
        + "the cluster in \(directory.path) have their addresses from it",
      advice: "omit the flag, or choose another --dir")
  }

  /// Throws if a flag would have no effect on this host.
  private func requireEffectiveOptions(for plan: ClusterPlan) throws {
    guard plan.membership == nil else {
      for (flag, roles) in options.flagsForRoles.sorted(by: { $0.key < $1.key })
      where plan.roles.isDisjoint(with: roles) {
        throw CommandError(
          "--\(flag) has no effect on this host, which has only the roles \(plan.roles)",
          advice: "run the command on a host with one of the roles \(roles)")
      }
      return
    }
    var full = plan
    full.activateAllProcesses()
    let counts = [
      ("nodes", options.requestedCounts.nodes, full.nodes.count),
      ("api-servers", options.requestedCounts.apiServers, full.apiServers.count),
    ]
    for case (let flag, let requested?, let current) in counts where requested < current {
      throw CommandError(
        "--\(flag) cannot be decreased from \(current) to \(requested)",
        advice: "omit the flag, or choose another --dir")
    }
  }

  /// Throws if a planned port is in use. Other ports cannot be chosen, because the members' data
  /// and the kubeconfigs record them.
  private func checkPorts(of plan: ClusterPlan, _ host: HostState) throws {
    var started = plan
    if options.isStoreOnly { started.reduceToStoreOnly() }
    if !host.isSupervised { try requireFree(started.listeners, host) }
  }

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
    .report("plan", "\(earlier == nil ? "new:" : "found") \(describe(plan))")
  }

  private func describe(_ plan: ClusterPlan) -> String {
    if let host = plan.membership?.host {
      return "\(host.name) at \(host.address) with the roles \(host.roles)"
    }
    let ports = plan.members.map { "\($0.clientPort)" }.joined(separator: ", ")
    let nodes = plan.nodes.isEmpty ? "none" : plan.nodes.joined(separator: ", ")
    return "\(plan.members.count) members on 127.0.0.1 ports \(ports)"
      + (plan.isStoreOnly ? "" : "; nodes \(nodes)")
  }
}
