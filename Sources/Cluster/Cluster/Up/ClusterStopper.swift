import Base
import CommandKit
import Linux
import NodeAgent
import NodeAgentCore

/// Stops a cluster: first the processes that would restart others, then the pods, then the store.
struct ClusterStopper {
  let plan: ClusterPlan
  let directory: ClusterDirectory
  let steps: StepPrinter

  /// Pod supervisors give their processes 10 s between SIGTERM and SIGKILL.
  private static let podGrace = Duration.seconds(20)

  private var network: ClusterNetwork? { plan.activeNetwork(in: directory) }

  func run() throws {
    try stopAllButStore()
    try stopStore()
  }

  /// Stops everything except the store, so that a leaving host's member can vote for its removal.
  func stopAllButStore() throws {
    let processes = try ClusterProcesses(directory: directory)
    if let supervisor = try processes.supervisor() {
      _ = try processes.terminate([supervisor], grace: .seconds(5))
      steps.printStep("supervisor", "stopped")
    }
    guard plan.isStoreOnly else { return try stopProcesses() }
    try SidecarPlan(store: plan, directory: directory).tearDown(steps: steps)
  }

  /// Stops the pods and every process except the supervisor and the members.
  func stopProcesses() throws {
    let processes = try ClusterProcesses(directory: directory)
    func runningProcesses(_ names: [String]) throws -> [ProcessStatus] {
      try names.flatMap { [try processes.process($0), try processes.processBeingReplaced(of: $0)] }
        .compactMap(\.self)
    }
    func stop(_ label: String, _ names: [String], grace: Duration = .seconds(5)) throws {
      try terminate(label, try runningProcesses(names), grace: grace, processes)
    }
    let addOns = try runningProcesses(AddOnProcesses(plan: plan, directory: directory).names)
    if !addOns.isEmpty { try terminate("add-ons", addOns, grace: AddOnProcesses.grace, processes) }
    if let membership = plan.membership {
      try stop("keeper", [HostMembership.hostAgentName])
      try APIVirtualIP(membership)?.release()
    }
    if !plan.hasStaticPods {
      // The grace period is longer than the time that API servers allow for requests in flight.
      try stop("API servers", plan.apiServers.map(\.name), grace: .seconds(15))
      // Stop the controllers before the agents, so that they do not treat a silent node as failed.
      try stop("components", plan.components.map(\.name))
    }
    try stop("agents", plan.nodes)
    let pods = try plan.nodes.flatMap { try processes.podSupervisors(of: $0) }
    try terminate("pods", pods, grace: Self.podGrace, processes)
    if let network { try stop("proxies and DNS", network.daemons.map(\.name)) }
  }

  func stopStore() throws {
    let processes = try ClusterProcesses(directory: directory)
    let members = try plan.members.compactMap { try processes.process($0.name) }
    if !plan.members.isEmpty { try terminate("members", members, grace: .seconds(10), processes) }
    for row in try ClusterCommandLines(plan, directory: directory).table.rows {
      try Files.removeTree(directory.pidFile(of: row.name))
      try Files.removeTree(directory.predecessorPIDFile(of: row.name))
    }
    if !plan.isStoreOnly { try releaseHostResources(processes) }
    if let network {
      try PodNetworkCheck.removeLeftovers(in: directory)
      try PodRoutes(plan)?.remove()
      try network.remove()
      steps.printStep("network", "removed all network namespaces, links, routes and rules")
    }
    try CommandError.withContext(
      "cannot remove the cluster's rules from the host firewall",
      advice: "fix the error, then run 'keelson down' again to finish the cleanup"
    ) { try HostFirewall(plan: plan, directory: directory).removeRules(steps: steps) }
  }

  /// Stops the pods of a host that gives up the node role. Its node components must have exited.
  func stopNode() throws {
    try releaseHostResources(try ClusterProcesses(directory: directory))
    try network?.remove()
  }

  private func releaseHostResources(_ processes: ClusterProcesses) throws {
    // Look for pod supervisors again. One that started just before its agent stopped may have been
    // missed, because it did not hold its lock yet.
    let latePodSupervisors = try plan.nodes.flatMap { try processes.podSupervisors(of: $0) }
    _ = try processes.terminate(latePodSupervisors, grace: Self.podGrace)
    let leftovers = try plan.nodes.map(releaseResources)
    for failure in leftovers.flatMap(\.networkFailures) {
      printError(
        "Warning: cannot clean up the network configuration of a pod on this host: "
          + failure.message)
    }
    let failures = leftovers.flatMap(\.failures)
    guard failures.isEmpty else {
      throw CommandError(
        failures.map(\.message).joined(separator: "\n"),
        advice: "fix the error, then run 'keelson down' again to finish the cleanup")
    }
    steps.printStep("host", "removed all pod processes, mounts, links and cgroups")
  }

  private func releaseResources(node: String) throws -> NodeDirectory.HostCleanupResult {
    let nodeDirectory = NodeDirectory(try resolvedDirectory(directory.nodePath(node)))
    let namespace = directory.networkNamespaceFile(of: node)
    guard Mounts.isMountPoint(namespace) else { return nodeDirectory.releaseHostResources() }
    return try Namespaces.withNamespace(network: namespace) { nodeDirectory.releaseHostResources() }
  }

  private func terminate(
    _ label: String, _ targets: [ProcessStatus], grace: Duration, _ processes: ClusterProcesses
  ) throws {
    let killed = try processes.terminate(targets, grace: grace)
    steps.printStep(
      label, "\(targets.count) stopped" + (killed == 0 ? "" : ", \(killed) with SIGKILL"))
  }
}
