import AddOnBundles
import Base
import ClusterCore
import CommandKit
import Daemons
import EtcdAPI
import EventLoop
import JSON
import Linux
import Netlink
import NodeNetwork
import StoreClient

/// Performs the steps of a `HostReconfigurationPlan` at the beginning of `keelson up`, which then
/// issues the certificates, adds the store member and starts the components.
struct HostChangeRunner {
  let starter: ClusterStarter

  private var directory: ClusterDirectory { starter.directory }
  private var loop: EventLoop { starter.loop }

  func run() async throws {
    var request = HostReconfigurationPlan.Request(
      address: starter.change.address, roles: starter.change.roles)
    guard let plan = try ClusterPlan.read(directory), let membership = plan.membership else {
      guard request != HostReconfigurationPlan.Request() || starter.change.apiAddress != nil else {
        return
      }
      throw CommandError(
        "--address, --api-address and --roles require a host of a multi-host cluster",
        advice: "see 'keelson help host-changes'")
    }
    if starter.change.apiAddress != nil, starter.server == nil { try plan.requireControlPlane() }
    request.hasToken = starter.change.token != nil
    request.forcesNewCluster = starter.forcesNewCluster
    request.changesAPIAddress =
      starter.change.apiAddress.map { $0 != membership.apiAddress } == true
    do {
      try await perform(
        HostReconfigurationPlan.steps(for: request, observeHost(plan, membership)), on: plan)
    } catch let error as HostChangeError {
      throw CommandError(error)
    }
  }

  private func observeHost(_ plan: ClusterPlan, _ membership: HostMembership) throws
    -> HostReconfigurationPlan.ObservedState
  {
    var kernel = try NetlinkSocket(.route)
    let preferredAddress =
      membership.servers.hosts.lazy.filter { $0.name != membership.host.name }.first
      .flatMap { kernel.route(to: .v4($0.address))?.source?.ipv4 } ?? kernel.defaultSourceAddress()
    let all = try kernel.addresses(.v4).compactMap(\.address.ipv4).filter {
      !$0.isLoopback && $0.bits >> 16 != 0xA9FE || $0 == membership.host.address
    }
    var observed = HostReconfigurationPlan.ObservedState(
      host: membership.host,
      hosts: try HostMembershipHistory(in: directory).includingUnregisteredHosts(
        membership.servers),
      addresses: all.filter { $0 == preferredAddress } + all.filter { $0 != preferredAddress })
    observed.reserved = plan.reservedAddresses
    observed.hasMemberData = plan.hasMemberData(in: directory)
    observed.addOns = AddOnHostFiles.enabledAddOns(plan, in: directory).map(\.host.addOn.name)
    for role in [HostRoles.store, .controlPlane]
    where Files.exists(Self.fileDeletedLast(of: role, membership.host, in: directory)) {
      observed.rolesWithFiles.insert(role)
    }
    return observed
  }

  private func perform(_ steps: [HostReconfigurationPlan.Step], on plan: ClusterPlan) async throws {
    var record: Host?
    for case .save(let host) in steps {
      try await preflight(try updatedPlan(plan, to: host), from: plan)
    }
    for step in steps {
      switch step {
      case .requestUpdate(let host): record = try await requestHostUpdate(to: host, plan)
      case .update(let host): record = try await updateHostRecord(to: host, plan)
      case .stopComponents(let host):
        try await stopComponents(of: plan, for: try updatedPlan(plan, to: host))
      case .stopNode:
        try ClusterStopper(plan: plan, directory: directory, steps: starter.steps).stopNode()
      case .save(var host):
        host.generation = max(host.generation, record?.generation ?? 0)
        try Files.replace(directory.clusterFile, with: try updatedPlan(plan, to: host).encoded)
        try printHostChange(host, after: plan, isRegistered: record != nil)
      case .deleteFiles(let roles): try deleteFiles(of: roles)
      }
    }
  }

  private func updatedPlan(_ plan: ClusterPlan, to host: Host) throws -> ClusterPlan {
    var membership = try HostPreflight.detectHostMembership(of: host, in: plan)
    membership.updateAPISettings(api: plan.membership?.api)
    if let address = starter.change.apiAddress { membership.apiAddress = address }
    membership.servers = plan.membership?.servers ?? HostList()
    var changed = plan
    changed.setMembership(membership)
    return changed
  }

  private func preflight(_ new: ClusterPlan, from old: ClusterPlan) async throws {
    let preflight = HostPreflight(plan: new, directory: directory)
    // Prefer a peer that is reachable without a router. While the hosts move to another subnet,
    // some are still listed with their old addresses.
    let peers = starter.forcesNewCluster ? [] : new.otherServers(with: .controlPlane).map(\.address)
    let peer = try peers.first { try preflight.nonLocalPeerProblems($0).isEmpty } ?? peers.first
    try preflight.run(towards: peer, changing: old)
    guard let membership = new.membership, let address = APIVirtualIP(membership)?.address,
      address != old.membership?.apiAddress
    else { return }
    try BalancerFlags.checkPool(of: new)
    // The new virtual IP is not a conflict if another control plane host of this cluster already
    // holds it.
    let probe = APIAddressProbe(plan: new, directory: directory, loop: loop)
    guard await probe.status(of: "/livez", at: address, timeout: .seconds(2)) == nil,
      try !AddressConflictDetector.addressesInUse(
        among: [address], onLinkOf: membership.host.address
      ).isEmpty
    else { return }
    throw CommandError(
      "the address \(address) is already in use", advice: "set --api-address to an unused address")
  }

  private func printHostChange(_ host: Host, after old: ClusterPlan, isRegistered: Bool) throws {
    starter.steps.printStep(
      "host", "\(host.name) is now at \(host.address) with the roles \(host.roles)")
    if let address = starter.change.apiAddress, address != old.membership?.apiAddress {
      starter.steps.printStep("API virtual IP", address.map { "\($0)" } ?? "none")
    }
    if !isRegistered, starter.server == nil {
      starter.steps.printStep("", "on every other host, run: keelson up --server \(host.address)")
    }
    if host.address != old.membership?.host.address { printAddOnAdvice(of: old) }
    let members = old.otherServers(with: .store).count + (host.roles.contains(.store) ? 1 : 0)
    if host.roles.contains(.store) != old.roles.contains(.store), members.isMultiple(of: 2) {
      printError(
        "Warning: the store now has \(members) members, which tolerate no more failures than "
          + "\(members - 1) would")
    }
  }

  /// Tells the user to update the add-ons, whose objects may contain the host's old address.
  func printAddOnAdvice(of plan: ClusterPlan) {
    for (host, _) in AddOnHostFiles.enabledAddOns(plan, in: directory) {
      printError(
        "Warning: to update the add-on \(host.addOn.name) with this host's address, run "
          + "'keelson addon enable \(host.addOn.name)'")
    }
  }

  // MARK: - The host's record in the store

  private func requestHostUpdate(to host: Host, _ plan: ClusterPlan) async throws -> Host {
    let response: JSONValue
    do {
      response = try await BootstrapClient(directory: directory, loop: loop)
        .requestHostChange(to: host, token: starter.change.token, plan)
    } catch let error as CommandError
      where error.cause == .connectionFailed && starter.change.roles == nil
    {
      throw CommandError(
        error.message,
        advice: "if the control plane hosts have a firewall, run 'keelson token create' on one of "
          + "them to open port \(HostMembership.hostAgentPort) to new addresses, then try again")
    }
    guard let record = Host(response["host"]) else {
      throw CommandError("cannot change this host: the control plane host sent an invalid response")
    }
    if let key = response["clusterKey"]?.string {
      try Files.update(directory.clusterKey, to: Bytes(key))
    }
    return record
  }

  private func updateHostRecord(to host: Host, _ plan: ClusterPlan) async throws -> Host {
    // Prefer the other members, because this host's member exits when it is removed.
    let endpoints = plan.otherEndpoints.isEmpty ? nil : plan.otherEndpoints
    return try await StoreClientFactory(plan: plan, directory: directory, loop: loop).withStore(
      endpoints
    ) {
      try await $0.changeHost(to: host, in: plan, historyIn: directory, loop: loop)
    }
  }

  /// Deletes or labels the Node of a server whose roles have changed. Its components are running.
  func updateNode(of plan: ClusterPlan) async throws {
    guard let host = plan.membership?.host, host.generation > 0, host.roles.isServer else { return }
    try await StoreClientFactory(plan: plan, directory: directory, loop: loop).withStore { store in
      if !host.roles.contains(.node) {
        try await store.commit([.deleteNode(name: host.name)])
      } else if host.roles.contains(.controlPlane), starter.change.roles != nil {
        try await ControlPlaneLabel(loop: loop).add(toNode: host.name, store.objects)
      }
    }
  }

  // MARK: - This host

  /// Stops the outdated components, but not the supervisor: systemd would then stop all pods.
  private func stopComponents(of old: ClusterPlan, for new: ClusterPlan) async throws {
    let files = DerivedClusterFiles(directory: directory)
    let processes = try ClusterProcesses(directory: directory)
    let lock = try await ProcessReplacement(plan: old, directory: directory, loop: loop)
      .acquireLock()
    let currentTable = try ClusterCommandLines(old, directory: directory).table
    var retainedTable = try ClusterCommandLines(new, directory: directory).table
    // Always restart the host agent, because it reads the address and the roles only at startup.
    retainedTable.rows = try retainedTable.rows.filter { row in
      try row.isPod && currentTable[row.name] != nil
        || row.name != HostMembership.hostAgentName
          && ProcessCommandLine(processes.process(row.name))?.hasSameFlags(of: row) == true
    }
    try directory.withFilesLocked { try files.write(retainedTable, of: new) }
    // SIGHUP makes the supervisor reload its table, so that it does not restart removed processes.
    if let supervisor = try processes.supervisor() { try processes.signal(supervisor, .hangUp) }
    let stopped = currentTable.rows.filter { retainedTable[$0.name] == nil }
    for row in stopped where row.isPod {
      try Files.removeTree("\(directory.nodePath(old.nodes[0]))/manifests/\(row.name).yaml")
    }
    while case let running = try stopped.filter({ !$0.isPod })
      .compactMap({ try processes.process($0.name) }), !running.isEmpty
    {
      _ = try processes.terminate(running, grace: .seconds(15))
    }
    try old.membership.flatMap(APIVirtualIP.init)?.release()
    try PodRoutes(old)?.remove()
    try lock.unlock()
  }

  private func deleteFiles(of roles: HostRoles) throws {
    let plan = try ClusterPlan.readExisting(in: directory)
    var membership = try plan.requireMembership()
    let host = membership.host
    membership.host.roles.formUnion(roles)
    var former = plan
    former.setMembership(membership)
    let needed = Set(LeafCertificateSpec.all(of: plan, in: directory).map(\.name))
    var paths = LeafCertificateSpec.all(of: former, in: directory).map(\.name).filter {
      !needed.contains($0)
    }.flatMap { [directory.privateKeyFile($0), directory.certificateFile($0)] }
    if roles.contains(.controlPlane) {
      paths += SharedCAs.keyNames.map(directory.privateKeyFile)
      paths += [directory.kubeconfig, Self.fileDeletedLast(of: .controlPlane, host, in: directory)]
    }
    if roles.contains(.store) {
      paths.append(Self.fileDeletedLast(of: .store, host, in: directory))
    }
    try directory.withFilesLocked { for path in paths { try Files.removeTree(path) } }
    starter.steps.printStep("files", "deleted the keys and data of the roles \(roles)")
  }

  /// Returns the file that is deleted last when a role is removed. If it still exists, the next
  /// start completes the interrupted deletion.
  private static func fileDeletedLast(
    of role: HostRoles, _ host: Host, in directory: ClusterDirectory
  )
    -> String
  {
    role == .store
      ? directory.dataPath(of: ClusterPlan.Member(of: host).name) : directory.clusterKey
  }
}
