import Base
import ClusterCore
import CommandKit
import Linux
import NodeAgent
import NodeAgentCore

/// Derives a host's `ClusterPlan` from its earlier plan, the options and the free ports.
struct ClusterPlanner {
  let directory: ClusterDirectory
  let options: ClusterOptions
  let steps: StepPrinter

  private static let defaultMemberCount = 3

  /// Computes the plan, saves it in `cluster.json`, sets up its network, and returns it.
  func preparePlan(from earlier: ClusterPlan?) throws -> ClusterPlan {
    if let earlier {
      try validateOptions(against: earlier)
      try requireEffectiveOptions(for: earlier)
      try checkPorts(of: earlier)
    }
    let hasAPINames = !options.lists[.apiNames].isEmpty
    guard !hasAPINames && options.externalAddress == nil || earlier?.membership != nil else {
      throw CommandError(
        "--\(hasAPINames ? "tls-san" : "external-address") requires a multi-host cluster (keelson init): "
          + "a single-host cluster is not reachable from other hosts")
    }
    var plan = try earlier ?? newStorePlan()
    if options.isStoreOnly { return try recordStorePlan(plan, replacing: earlier) }
    try activateAllProcesses(in: &plan)
    try options.apply(to: &plan)
    if plan.membership == nil {
      if let nodes = options.nodes { plan.grow(toNodes: nodes) }
      try addNodePorts(to: &plan)
      try addComponents(to: &plan)
      try addAPIServers(to: &plan)
    }
    if plan.roles.contains(.node) { printRuntime(plan.nodeSettings.runtime) }
    var recorded = earlier
    let network = NetworkPlanner(
      directory: directory, options: options, earlier: earlier, steps: steps)
    try network.setUp(&plan) { plan in
      if plan != recorded { try Files.replace(directory.clusterFile, with: plan.encoded) }
      recorded = plan
    }
    steps.printStep("plan", "\(earlier == nil ? "new:" : "found") \(describe(plan))")
    return plan
  }

  private func recordStorePlan(_ base: ClusterPlan, replacing earlier: ClusterPlan?) throws
    -> ClusterPlan
  {
    guard try base.isStoreOnly || (base.membership == nil && isStopped(base)) else {
      throw CommandError(
        "cannot start the store (etcd) on its own: \(directory.path) contains a cluster that "
          + (base.membership == nil ? "is partly running" : "has multiple hosts"),
        advice: "run 'keelson up' to start the cluster; for a separate store, choose another --dir")
    }
    var plan = base
    plan.reduceToStoreOnly()
    try options.apply(to: &plan)
    try addNodePorts(to: &plan)
    if plan != earlier { try Files.replace(directory.clusterFile, with: plan.encoded) }
    steps.printStep("plan", "\(earlier == nil ? "new:" : "found") \(describe(plan))")
    return plan
  }

  /// Whether no process, pod or network of the cluster is left on the host.
  private func isStopped(_ plan: ClusterPlan) throws -> Bool {
    let processes = try ClusterProcesses(directory: directory)
    let rows = try ClusterCommandLines(plan, directory: directory).table.rows
    return try !processes.isSupervised()
      && rows.allSatisfy { try processes.process($0.name) == nil }
      && plan.nodes.allSatisfy { try processes.podSupervisors(of: $0).isEmpty }
      && plan.activeNetwork(in: directory)?.exists() != true
  }

  /// Expands a store-only plan to a full cluster, with the same members and data.
  private func activateAllProcesses(in plan: inout ClusterPlan) throws {
    guard plan.isStoreOnly else { return }
    // The cluster's own processes replace these sidecars.
    try SidecarPlan(store: plan, directory: directory).tearDown(becomesCluster: true, steps: steps)
    let isFirstUp = plan.isStandaloneStore
    plan.activateAllProcesses()
    if isFirstUp {
      plan.grow(toNodes: options.nodes ?? 1)
      plan.nodeSettings.runtime = try directory.initialRuntime(of: ClusterPlan.nodeName(0))
    }
    for server in plan.apiServers { try requireFree(server.port, for: server.name) }
  }

  private func validateOptions(against plan: ClusterPlan) throws {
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
    if let range = options.ranges.pods?.v4, range != current, !plan.isStoreOnly,
      try ClusterProcesses(directory: directory).isSupervised()
    {
      throw CommandError(
        "cannot change --cluster-cidr (currently \(current)) while the cluster in "
          + "\(directory.path) is running", advice: "run 'keelson down' first")
    }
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
  private func checkPorts(of plan: ClusterPlan) throws {
    let processes = try ClusterProcesses(directory: directory)
    guard try !processes.isSupervised() else { return }
    var started = plan
    if options.isStoreOnly { started.reduceToStoreOnly() }
    for (name, port) in started.listeners where try processes.process(name) == nil {
      try requireFree(port, for: name)
    }
  }

  private func requireFree(_ port: UInt16, for name: String) throws {
    guard !isFree(port) else { return }
    throw CommandError(
      "cannot start \(name): port \(port) is in use, and the cluster's ports cannot be changed",
      advice: "stop the process that uses the port, such as another cluster; "
        + "find it with 'ss -ltnp sport = :\(port)'")
  }

  private func newStorePlan() throws -> ClusterPlan {
    var plan = ClusterPlan(
      token: "keelson-" + String(Machine.randomUInt64(), radix: 16), members: [], nodes: [])
    for index in 0..<(options.members ?? Self.defaultMemberCount) {
      var ports = ClusterPlan.defaultPorts(index)
      if !isFree(ports.client) || !isFree(ports.peer) { ports = try findFreePortPair(beside: plan) }
      plan.members.append(
        .init(
          name: ClusterPlan.memberName(index), clientPort: ports.client, peerPort: ports.peer))
    }
    plan.reduceToStoreOnly()
    return plan
  }

  private func printRuntime(_ runtime: RuntimeClass) {
    if runtime == .process {
      steps.printStep("runtime", "process: pods run directly on the host, without containers")
    } else if let failure = NodeDirectory(directory.path).containerSupportError() {
      steps.printStep("runtime", "containers, but containers cannot start: \(failure.message)")
    } else {
      steps.printStep("runtime", "containers")
    }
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

  /// Assigns each member its port for nodes. Stored format: `cluster.json` may lack the ports. They
  /// are added only after the cluster has been stopped.
  private func addNodePorts(to plan: inout ClusterPlan) throws {
    let processes = try ClusterProcesses(directory: directory)
    guard !plan.hasNodePorts, !plan.hasSingleCA, try !processes.isSupervised(),
      try plan.members.allSatisfy({ try processes.process($0.name) == nil })
    else { return }
    for index in plan.members.indices {
      let preferred = plan.members[index].peerPort &+ 1
      let isTaken = plan.ports.contains(preferred) || !isFree(preferred)
      plan.members[index].nodePort = isTaken ? try findFreePortPair(beside: plan).0 : preferred
    }
  }

  /// Adds the missing replicas of each component, and keeps the existing ones.
  private func addComponents(to plan: inout ClusterPlan) throws {
    for role in ClusterComponent.Role.allCases {
      for number in 1...ClusterComponent.replicaCount
      where !plan.components.contains(where: { $0.role == role && $0.number == number }) {
        let preferred = ClusterComponent.defaultPort(role, number)
        let port = isFree(preferred) ? preferred : try findFreePortPair(beside: plan).0
        plan.components.append(ClusterComponent(role: role, number: number, metricsPort: port))
      }
    }
  }

  /// Adds API servers up to the requested number, at least one, and keeps the existing ones.
  private func addAPIServers(to plan: inout ClusterPlan) throws {
    for number in 1...max(1, options.apiServers ?? 1)
    where !plan.apiServers.contains(where: { $0.number == number }) {
      let preferred = ClusterAPIServer.defaultPort(number)
      let isTaken = plan.ports.contains(preferred) || !isFree(preferred)
      let port = isTaken ? try findFreePortPair(beside: plan).0 : preferred
      plan.apiServers.append(ClusterAPIServer(number: number, port: port))
    }
  }

  /// Finds two consecutive free ports below the node port range and the ephemeral port range.
  private func findFreePortPair(beside plan: ClusterPlan) throws -> (UInt16, UInt16) {
    let used = plan.ports
    for _ in 0..<1000 {
      let port = UInt16(20_000 + Machine.randomUInt64() % 9000)
      if !used.contains(port), !used.contains(port + 1), isFree(port), isFree(port + 1) {
        return (port, port + 1)
      }
    }
    throw CommandError(
      "cannot find two consecutive free ports for the cluster between 20000 and 29000",
      advice: "stop some of the processes that use ports in this range")
  }

  private func isFree(_ port: UInt16) -> Bool { Socket.isFree(port, at: .loopbackV4) }
}

extension ClusterDirectory {
  /// Returns the runtime of the first node beside a store. Without root, an agent that has run
  /// there as a sidecar keeps its runtime.
  func initialRuntime(of node: String) throws -> RuntimeClass {
    Machine.userID == 0 ? .containers : try NodeDirectory(nodePath(node)).readRuntimeClass()
  }
}

extension Socket {
  /// Returns whether a server could listen on the port now.
  static func isFree(_ port: UInt16, at host: SocketHost) -> Bool {
    (try? listen(on: SocketAddress(host, port: port)).rawValue >= 0) ?? false
  }
}
