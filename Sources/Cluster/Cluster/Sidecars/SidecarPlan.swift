import Base
import ClusterCore
import CommandKit
import Linux
import NodeAgent
import NodeAgentCore

/// The plan of the cluster that consists of a `keelson store up` and its sidecars, which are
/// components that the user starts separately.
///
/// The first sidecar saves it as a separate `ClusterPlan`. All sidecars therefore get the addresses
/// and certificates that `keelson up` would give them, and `keelson store down` can find the
/// resources that they created.
struct SidecarPlan {
  /// The plan of `cluster.json`, which has only the members.
  let store: ClusterPlan
  let directory: ClusterDirectory

  private var file: String { directory.sidecarsFile }

  /// Reads `sidecars.json`. Returns nil if no sidecar has started since the store did.
  func readPlan() throws -> ClusterPlan? {
    guard store.allowsSidecars, Files.exists(file) else { return nil }
    let advice = "run 'keelson store down', then start the store and the sidecars again"
    let saved = try CommandError.withContext("cannot read \(file)", advice: advice) {
      try ClusterPlan(decoding: Files.read(file))
    }
    return store.membership == nil ? saved : store.withSidecarNode(addresses: saved)
  }

  /// Waits for the lock that a sidecar holds from `preparePlan` until it has written its PID file.
  func lock() throws -> FileDescriptor { try Files.acquireLock(file + ".lock") }

  /// Saves the plan with `node` in it, and issues its certificates. With `needsNetwork`, it also
  /// creates the cluster network if the host allows that.
  func preparePlan(node: String?, needsNetwork: Bool) throws -> ClusterPlan {
    guard store.membership == nil else { return needsNetwork ? try prepareHostNode() : store }
    let recorded = try readPlan()
    var plan = recorded ?? initialPlan
    if let node = node ?? (needsNetwork && plan.nodes.isEmpty ? ClusterPlan.nodeName(0) : nil),
      !plan.nodes.contains(node)
    {
      try removeUnusedNode(from: &plan, for: node)
      plan.nodes.append(node)
      if store.isStandaloneStore, plan.nodes.count == 1 {
        plan.nodeSettings.runtime = try directory.initialRuntime(of: node)
      }
    }
    // All nodes share the host's network namespace, because a sidecar stays in the namespace in
    // which it was started.
    plan.network.hostNodeCount = max(1, plan.nodes.count)
    let networkExists = try recorded?.activeNetwork(in: directory)?.exists() == true
    let setup = HostSetup.prepareSidecars(
      plan, earlier: networkExists ? recorded : store, needsNetwork: needsNetwork)
    return try HostShell.runWithoutLoop(setup, in: directory).files.environment.includingSidecars(
      in: store)
  }

  /// Adds the node of a host in a multi-host cluster. It has the host's name, address and pod
  /// range.
  private func prepareHostNode() throws -> ClusterPlan {
    var host = try store.requireMembership().host
    guard store.hasCAKeys else {
      throw CommandError(
        "this host cannot issue the certificates of a node",
        advice:
          "give it the role control-plane or node with 'keelson up --roles'; see 'keelson help host-changes'"
      )
    }
    host.roles.insert(.node)
    var detected = store
    detected.membership?.ipv6 = try HostPreflight.detectHostMembership(of: host, in: store).ipv6
    let plan = store.withSidecarNode(addresses: detected)
    try HostShell.runWithoutLoop(
      HostSetup.prepareSidecars(plan, earlier: store, needsNetwork: true), in: directory)
    return plan
  }

  /// Removes the default node if no agent has run it, because proxy and DNS serve the first node.
  private func removeUnusedNode(from plan: inout ClusterPlan, for node: String) throws {
    guard store.isStandaloneStore, let first = plan.nodes.first,
      !Files.exists(directory.pidFile(of: first))
    else { return }
    let processes = try ClusterProcesses(directory: directory)
    let daemons = plan.activeNetwork(in: directory)?.daemons ?? []
    guard try daemons.allSatisfy({ try processes.process($0.name) == nil }) else {
      throw CommandError(
        "the proxy or DNS sidecar already runs for the node \(first); omit --node, or stop those "
          + "sidecars and start the agent for \(node) first")
    }
    plan.nodes.removeFirst()
  }

  private var initialPlan: ClusterPlan {
    var plan = store
    plan.activateAllProcesses()
    if store.isStandaloneStore { plan.nodeSettings.runtime = .containers }
    plan.hasStaticPods = false
    plan.nodes = Array(plan.nodes.prefix(1))
    plan.apiServers = [plan.apiServers.first ?? .first]
    plan.components = ClusterComponent.Role.allCases.map(ClusterComponent.first)
    // The controller manager uses this estimate until a component tries to create the network.
    plan.network.isOn = Machine.userID == 0 && plan.nodeSettings.runtime == .containers
    return plan
  }

  /// Returns the saved plan, completed from the PID files, the node directories and the kernel,
  /// because `sidecars.json` may have been damaged or deleted. Nil if no sidecar left anything.
  func findLeftovers() -> ClusterPlan? {
    let saved = try? readPlan()
    guard store.isStoreOnly else {
      return Files.exists(file) ? saved ?? store.withSidecarNode(addresses: store) : nil
    }
    var plan = saved ?? initialPlan
    let pidFiles = ((try? Files.list(directory.run)) ?? []).compactMap { $0.removingSuffix(".pid") }
    // The proxy and the DNS server are named after the first node.
    let served = pidFiles.compactMap { $0.removingSuffix("-proxy") ?? $0.removingSuffix("-dns") }
    let started = ((try? Files.list(directory.path + "/nodes")) ?? []).filter {
      pidFiles.contains($0)
    }
    plan.nodes = saved?.nodes ?? []
    for node in served + started where !plan.nodes.contains(node) { plan.nodes.append(node) }
    if saved == nil {
      // This mount exists as long as the network does.
      plan.network.isOn = Mounts.isMountPoint(directory.hostNamespace)
      guard plan.network.isOn || !plan.nodes.isEmpty || pidFiles.contains(plan.apiServers[0].name)
      else { return nil }
      if plan.nodes.isEmpty { plan.nodes = [ClusterPlan.nodeName(0)] }
    }
    plan.network.hostNodeCount = max(1, plan.nodes.count)
    return plan
  }
}
