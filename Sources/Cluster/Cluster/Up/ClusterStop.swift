import Base
import CommandKit
import Linux
import NodeAgent
import NodeAgentCore

/// Stops a cluster: first who would start things again, then the pods, then the store.
struct ClusterStop {
  let plan: ClusterPlan
  let folder: ClusterDirectory
  let steps: Steps

  /// Pods' supervisors give their processes 10 s between SIGTERM and SIGKILL.
  private static let podGrace = Duration.seconds(20)

  private var network: ClusterNetwork? { plan.activeNetwork(in: folder) }

  func run() throws {
    try stopAllButStore()
    try stopStore()
  }

  /// A host that leaves its cluster does so behind this, while its member still votes.
  func stopAllButStore() throws {
    let processes = try ClusterProcesses(folder: folder)
    let sidecars = SidecarPlan(store: plan, directory: folder)
    // A damaged record must fail before anything has been stopped.
    _ = try sidecars.read()
    if let supervisor = try processes.supervisor() {
      _ = try processes.end([supervisor], grace: .seconds(5))
      steps.done("supervisor", "stopped")
    }
    guard plan.isStoreOnly else { return try stopProcesses() }
    try sidecars.remove(steps: steps)
  }

  /// Stops the pods and every process except the supervisor and the members.
  func stopProcesses() throws {
    let processes = try ClusterProcesses(folder: folder)
    func running(_ names: [String]) throws -> [ProcessStatus] {
      try names.flatMap { [try processes.process($0), try processes.predecessor(of: $0)] }
        .compactMap(\.self)
    }
    let addOns = try running(AddOnProcesses(plan: plan, folder: folder).names)
    if !addOns.isEmpty { try end("add-ons", addOns, grace: AddOnProcesses.grace, processes) }
    if let membership = plan.membership {
      try end("keeper", try running([Membership.keeper]), grace: .seconds(5), processes)
      try HeldAddress(membership)?.release()
    }
    if !plan.hasStaticPods {
      // Longer than they give requests to be answered.
      try end(
        "API servers", try running(plan.apiServers.map(\.name)), grace: .seconds(15), processes)
      // Before the agents: nobody is there to take a silent node for a lost one.
      try end("components", try running(plan.components.map(\.name)), grace: .seconds(5), processes)
    }
    try end("agents", try running(plan.nodes), grace: .seconds(5), processes)
    let pods = try plan.nodes.flatMap { try processes.podSupervisors(of: $0) }
    try end("pods", pods, grace: Self.podGrace, processes)
    if let network {
      try end(
        "proxies and DNS", try running(network.daemons.map(\.name)), grace: .seconds(5), processes)
    }
  }

  func stopStore() throws {
    let processes = try ClusterProcesses(folder: folder)
    let members = try plan.members.compactMap { try processes.process($0.name) }
    if !plan.members.isEmpty { try end("members", members, grace: .seconds(10), processes) }
    for row in try ClusterCommands(plan, folder: folder).table.rows {
      try Files.removeTree(folder.identity(of: row.name))
      try Files.removeTree(folder.predecessor(of: row.name))
    }
    if !plan.isStoreOnly { try releaseHost(processes) }
    if let network {
      try PodNetworkCheck.removeLeftovers(in: folder)
      try PodRoutes(plan)?.remove()
      try network.remove()
      steps.done("network", "removed all network namespaces, links, routes and rules")
    }
    do {
      try HostFirewall(plan: plan, directory: folder).remove(steps: steps)
    } catch {
      throw CommandError(
        "cannot remove the cluster's rules from the host firewall: \(error)",
        advice: "fix the error, then run 'keelson down' again to finish the cleanup")
    }
  }

  /// Stops the pods of a host that gives up the node role. Its node components must have exited.
  func stopNode() throws {
    try releaseHost(try ClusterProcesses(folder: folder))
    try network?.remove()
  }

  private func releaseHost(_ processes: ClusterProcesses) throws {
    // A supervisor that its agent started last may not have held its lock at the first look.
    let late = try plan.nodes.flatMap { try processes.podSupervisors(of: $0) }
    _ = try processes.end(late, grace: Self.podGrace)
    let remains = try plan.nodes.map(release)
    for failure in remains.flatMap(\.networkFailures) {
      complain(
        "Warning: cannot clean up the network configuration of a pod on this host: "
          + failure.message)
    }
    let failures = remains.flatMap(\.failures)
    guard failures.isEmpty else {
      throw CommandError(
        failures.map(\.message).joined(separator: "\n"),
        advice: "fix the error, then run 'keelson down' again to finish the cleanup")
    }
    steps.done("host", "removed all pod processes, mounts, links and cgroups")
  }

  private func release(node: String) throws -> NodeDirectory.Remains {
    let nodeFolder = NodeDirectory(try resolvedFolder(folder.node(node)))
    let namespace = folder.namespace(of: node)
    guard Mounts.isMountPoint(namespace) else { return nodeFolder.releaseHost() }
    return try Namespaces.within(network: namespace) { nodeFolder.releaseHost() }
  }

  private func end(
    _ what: String, _ found: [ProcessStatus], grace: Duration, _ processes: ClusterProcesses
  ) throws {
    let killed = try processes.end(found, grace: grace)
    steps.done(what, "\(found.count) stopped" + (killed == 0 ? "" : ", \(killed) with SIGKILL"))
  }

  /// Removes the cluster's directory. A mount within it is detached and keeps its files. With
  /// `keepsData`, volumes and add-on data stay at their paths, which PersistentVolumes refer to.
  func purge(namedAs given: String, keepsData: Bool = false) throws {
    let data = try folder.dataDirectories()
    // With a slash at its end a link would be followed.
    let given = given.count > 1 && given.hasSuffix(bytes: "/") ? String(given.dropLast()) : given
    // The user has prepared such a place, and the next `up` needs it.
    let isPrepared =
      try Mounts.isMountPoint(folder.path) || Files.status(given, followLinks: false).kind == .link
    var kept = Set(plan.sharesFolder ? try folder.foreignPaths() : [])
    if folder.keepsBackupsInPurge(isForced: keepsData || plan.sharesFolder, steps: steps) {
      kept.insert(folder.backups)
    }
    // The nodes of sidecars are not in the plan.
    for node in Set(plan.nodes + ((try? Files.list(folder.path + "/nodes")) ?? [])) {
      do throws(HostFailure) {
        try NodeDirectory(folder.node(node)).removeContainerLogs()
      } catch {
        complain("Warning: \(error.message)")
      }
    }
    // `cluster.json` goes last, so that a purge which was cut short can be repeated.
    let paths = try Files.list(folder.path).map { "\(folder.path)/\($0)" }
      .filter { $0 != folder.clusterFile && !kept.contains($0) }
    for path in paths + [folder.clusterFile] {
      do throws(Errno) {
        try Self.remove(path, except: keepsData ? data : [])
      } catch {
        throw CommandError("cannot remove \(path): \(error)")
      }
    }
    for directory in data { steps.done(keepsData ? "data kept" : "data deleted", directory) }
    if keepsData, !data.isEmpty { return }
    guard kept.isEmpty else {
      return steps.done(
        "purge", "removed the cluster's files from \(folder.path); other files were kept")
    }
    if isPrepared { return steps.done("purge", "\(folder.path) emptied") }
    try Files.removeFolder(folder.path)
    steps.done("purge", "\(folder.path) removed")
  }

  private static func remove(_ path: String, except kept: [String]) throws(Errno) {
    if kept.contains(exactly: path) { return }
    guard kept.contains(where: { $0.hasPrefix(bytes: path + "/") }) else {
      return try Mounts.removeTree(path)
    }
    // A link or a mount may lead to files that do not belong to the cluster.
    if Mounts.isMountPoint(path) { return }
    if try Files.status(path, followLinks: false).kind == .link { return }
    for name in try Files.list(path) { try remove("\(path)/\(name)", except: kept) }
  }
}
