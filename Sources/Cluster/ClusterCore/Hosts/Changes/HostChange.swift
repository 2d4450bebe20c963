import AddOnBundles
public import Base
import JSON

/// A change of a host's addresses or roles. Its steps run at the beginning of `keelson up`, which
/// then issues the certificates, adds the store member and starts the components.
///
/// The host's record in the store changes before its local settings, so a rejected request changes
/// nothing. Repeating the command finishes an interrupted change.
public struct HostChange: Sendable {
  public var address: IPv4Address?
  public var roles: HostRoles?
  public var token: JoinToken?
  /// The new API virtual IP. The outer nil means no change, and the inner nil removes the address.
  public var apiAddress: IPv4Address??
  /// Whether this host's store member continues as the only member.
  public var forcesNewCluster = false
  /// The control plane host of `keelson up --server`.
  public var server: IPv4Address?

  public init() {}

  public var steps: HostStep {
    .decide { host in
      guard let plan = host.files.plan, let membership = plan.membership else {
        guard address != nil || roles != nil || apiAddress != nil else { return [] }
        throw CommandError(
          "--address, --api-address and --roles require a host of a multi-host cluster",
          advice: "see 'keelson help host-changes'")
      }
      if apiAddress != nil, server == nil { try plan.requireControlPlane() }
      let peer = membership.servers.hosts.first { $0.name != membership.host.name }
      let memberData = host.directory.dataPath(of: ClusterPlan.Member(of: membership.host).name)
      let observe: HostStep = [
        .network(.readAddresses(peer: peer?.address)), .file(.checkExistence(memberData)),
      ]
      return observe.then { try reconfigure(plan, membership, $0) }
    }
  }

  private func reconfigure(_ plan: ClusterPlan, _ membership: HostMembership, _ host: HostState)
    throws -> HostStep
  {
    let old = membership.host
    var new = old
    (new.address, new.roles) = (address ?? old.address, roles ?? old.roles)
    try requireLocal(new.address, in: plan, host)
    let hosts = host.files.history.includingUnregisteredHosts(membership.servers)
    let record = hosts[old.name].flatMap { $0.uid == old.uid ? $0 : nil } ?? old
    if roles == nil, old.mismatch(with: record) == .rolesChanging {
      throw HostChangeError.rolesChanging(record.roles)
    }
    // These files are deleted last, so they remain after an interrupted change.
    let rolesWithFiles: HostRoles = [
      host.contents == nil ? [] : .store, host.files.clusterKey == nil ? [] : .controlPlane,
    ]
    let cleanUp = Self.deleteFiles(
      of: old.generation > 0 ? rolesWithFiles.subtracting(old.roles) : [])
    var update: HostStep = []
    if roles != nil {
      update = try updateRoles(from: old, to: new, plan, host)
    } else if new.address != old.address {
      if let step = try updateAddress(to: new, among: hosts, plan, host) {
        update = step
      } else {
        // The store is down until this host starts, so the host agent updates the `Host` record in
        // the store after the start.
        new.generation = max(old.generation, record.generation) + 1
      }
    } else if apiAddress == nil || apiAddress == .some(membership.apiAddress) {
      return cleanUp
    }
    return HostStep.network(.detectMembership(new, plan)).then { [update] host in
      guard var detected = host.network.membership else { return [] }
      detected.apiAddress = apiAddress ?? membership.apiAddress
      (detected.apiNames, detected.servers) = (membership.apiNames, membership.servers)
      var changed = plan
      changed.setMembership(detected)
      host.storedHost = nil
      let dropped = plan.roles.subtracting(changed.roles)
      return [
        preflight(changed, from: plan), cleanUp, update, stopComponents(of: plan, for: changed),
        .when(dropped.contains(.node), HostStop(plan).node), save(changed, replacing: plan),
        Self.deleteFiles(of: dropped.subtracting(.node)),
      ]
    }
  }

  private func requireLocal(_ desired: IPv4Address, in plan: ClusterPlan, _ host: HostState)
    throws(HostChangeError)
  {
    let all = host.network.addresses.filter {
      !$0.isLoopback && $0.bits >> 16 != 0xA9FE || $0 == plan.membership?.host.address
    }
    guard !all.contains(desired) else { return }
    // The source address of the route to another host is the most likely new address.
    let preferred = host.network.sourceAddress
    let usable = (all.filter { $0 == preferred } + all.filter { $0 != preferred })
      .filter { !plan.reservedAddresses.covers($0) }
    throw address == nil
      ? .addressLost(desired, usable: usable) : .notLocal(desired, usable: usable)
  }

  // MARK: - The record in the store

  private func updateRoles(from old: Host, to new: Host, _ plan: ClusterPlan, _ host: HostState)
    throws(HostChangeError) -> HostStep
  {
    guard new.address == old.address else { throw .addressAndRoles }
    // A worker node gets certificates only while its Node exists.
    if new.roles == .node, !old.roles.contains(.node) { throw .nodeRoleFirst(old.roles) }
    let addOns = host.files.environment.enabledAddOns(of: plan).map(\.files.addOn.name)
    if !new.roles.contains(.controlPlane), !addOns.isEmpty { throw .addOnsEnabled(addOns) }
    if old.roles.contains(.controlPlane) { return updateDirectly(to: new, plan) }
    guard token != nil else { throw .tokenRequired(new.roles) }
    return requestUpdate(to: new, plan)
  }

  /// Returns the step that stores the new address, or nil if this host has the only store member.
  private func updateAddress(
    to new: Host, among hosts: HostList, _ plan: ClusterPlan, _ host: HostState
  )
    throws(HostChangeError) -> HostStep?
  {
    try hosts.checkAddress(of: new, reserved: plan.reservedAddresses)
    let isControlPlane = new.roles.contains(.controlPlane)
    if new.roles.contains(.store) {
      let others = forcesNewCluster ? [] : hosts.servers.hosts(with: .store, excluding: new.name)
      // A member without data has yet to be added again, so the quorum does not need it.
      if others.count == 1, host.files.hasMemberData { throw .twoMembers }
      if others.isEmpty, !isControlPlane { throw .onlyMemberWithoutControlPlane }
      if others.isEmpty { return nil }
    }
    // Prefer a request to another control plane host, because a firewall opens only the bootstrap
    // port to an address that is not yet in the host list.
    let others = hosts.servers.hosts(with: .controlPlane, excluding: new.name)
    return isControlPlane && others.isEmpty
      ? updateDirectly(to: new, plan) : requestUpdate(to: new, plan)
  }

  /// Prefers the other members, because this host's member exits when it is removed.
  private func updateDirectly(to record: Host, _ plan: ClusterPlan) -> HostStep {
    .withStore(of: plan, at: plan.otherEndpoints, .changeHost(to: record, in: plan))
  }

  private func requestUpdate(to record: Host, _ plan: ClusterPlan) -> HostStep {
    let request = BootstrapClient(plan).requestChange(to: record, token: token).recovering {
      error in
      guard (error as? CommandError)?.cause == .connectionFailed, roles == nil else { throw error }
      throw CommandError(
        error.messageWithoutAdvice,
        advice: "if the control plane hosts have a firewall, run 'keelson token create' on one of "
          + "them to open port \(HostMembership.hostAgentPort) to new addresses, then try again")
    }
    return request.then { host in
      guard let stored = Host(host.response["host"]) else {
        throw CommandError(
          "cannot change this host: the control plane host sent an invalid response")
      }
      host.storedHost = stored
      return host.response["clusterKey"]?.string.map {
        .file(.write(host.directory.clusterKey, Bytes($0)))
      } ?? []
    }
  }

  // MARK: - This host

  private func preflight(_ new: ClusterPlan, from old: ClusterPlan) -> HostStep {
    let peers = forcesNewCluster ? [] : new.otherServers(with: .controlPlane).map(\.address)
    let check = HostStep.network(.preflight(new, peers: peers, changing: old))
    guard let membership = new.membership, new.roles.contains(.controlPlane),
      let address = membership.apiAddress, address != old.membership?.apiAddress
    else { return check }
    // The new virtual IP is not a conflict if another control plane host of this cluster holds it.
    let probe = HostStep.peer(.probeAPIAddress(new, address, path: "/livez", timeout: .seconds(2)))
      .then {
        guard case .unreachable = $0.readiness else { return [] }
        return HostStep.findUsed(among: [address], onLinkOf: membership.host).check {
          if !$0.network.usedAddresses.isEmpty { throw CommandError.apiAddressInUse(address) }
        }
      }
    return [check.check { _ in try new.checkAddressPool() }, probe]
  }

  /// Stops the outdated components, but not the supervisor: systemd would then stop all pods.
  private func stopComponents(of old: ClusterPlan, for new: ClusterPlan) -> HostStep {
    let stop = HostStep.decide { .process(.inspect($0.table(of: new))) }.then { host in
      let current = host.table(of: old)
      var retained = host.table(of: new)
      // Always restart the host agent, because it reads the address and the roles only at startup.
      retained.rows = retained.rows.filter { row in
        row.isPod && current[row.name] != nil
          || row.name != HostMembership.hostAgentName
            && host.processes[row.name]?.hasSameFlags(of: row) == true
      }
      let stopped = current.rows.filter { retained[$0.name] == nil }
      let manifests = stopped.filter(\.isPod).map {
        HostProcesses(old).manifestPath(of: $0, in: host.directory)
      }
      return [
        .withFilesLocked(HostProcesses(new).write(retained)),
        // SIGHUP makes the supervisor reload its table, so that it does not restart these
        // processes.
        host.supervisor.map { .process(.signal($0, .hangUp)) } ?? [],
        .file(.remove(manifests)),
        Self.terminateAll(stopped.filter { !$0.isPod }.map(\.name)),
        old.membership.map { .network(.releaseAPIAddress($0)) } ?? [],
        .network(.removePodRoutes(old)),
      ]
    }
    return [.when(old.allowsSidecars, HostStop(old).removeSidecars()), .withReplacementLock(stop)]
  }

  /// Repeats, because the supervisor may restart a process before it has reloaded its table.
  private static func terminateAll(_ names: [String]) -> HostStep {
    HostStep.process(.read(names)).then { host in
      let running = host.running(names)
      return .when(
        !running.isEmpty, [.process(.terminate(running, grace: .seconds(15))), terminateAll(names)])
    }
  }

  private func save(_ planned: ClusterPlan, replacing old: ClusterPlan) -> HostStep {
    .decide { host in
      var (new, record) = (planned, try planned.requireMembership().host)
      record.generation = max(record.generation, host.storedHost?.generation ?? 0)
      new.membership?.host = record
      let apiAddress = new.membership?.apiAddress
      let members = old.otherServers(with: .store).count + new.members.count
      return [
        .save(new),
        .report(
          "host", "\(record.name) is now at \(record.address) with the roles \(record.roles)"),
        .when(
          apiAddress != old.membership?.apiAddress,
          .report("API virtual IP", apiAddress?.description ?? "none")),
        .when(
          host.storedHost == nil && server == nil,
          .report("", "on every other host, run: keelson up --server \(record.address)")),
        .when(record.address != old.membership?.host.address, Self.adviseOnAddOns(of: old)),
        .when(
          new.members.count != old.members.count && members.isMultiple(of: 2),
          .warn(
            "the store now has \(members) members, which tolerate no more failures than \(members - 1) would"
          )),
      ]
    }
  }

  /// Tells the user to update the add-ons, whose objects may contain the host's old address.
  static func adviseOnAddOns(of plan: ClusterPlan) -> HostStep {
    .decide { host in
      .forEach(host.files.environment.enabledAddOns(of: plan).map(\.files.addOn.name)) {
        .warn(
          "to update the add-on \($0) with this host's address, run 'keelson addon enable \($0)'")
      }
    }
  }

  /// Deletes the keys and the store data of roles that the host does not have.
  private static func deleteFiles(of roles: HostRoles) -> HostStep {
    guard !roles.isEmpty else { return [] }
    return .withPlan { plan, host in
      let directory = host.directory
      var (membership, former) = (try plan.requireMembership(), plan)
      membership.host.roles.formUnion(roles)
      former.setMembership(membership)
      let needed = Set(LeafCertificateSpec.all(of: plan, in: host.files.environment).map(\.name))
      var paths = LeafCertificateSpec.all(of: former, in: host.files.environment).map(\.name)
        .filter { !needed.contains($0) }.flatMap {
          [directory.privateKeyFile($0), directory.certificateFile($0)]
        }
      if roles.contains(.controlPlane) {
        paths += SharedCAs.keyNames.map(directory.privateKeyFile)
        paths += [directory.kubeconfig, directory.clusterKey]
      }
      if roles.contains(.store) {
        paths.append(directory.dataPath(of: ClusterPlan.Member(of: membership.host).name))
      }
      return [
        .withFilesLocked(.file(.remove(paths))), .file(.readAll),
        .report("files", "deleted the keys and data of the roles \(roles)"),
      ]
    }
  }

  /// Deletes or labels the Node of a server whose roles have changed. Its components are running.
  func updateNode(of plan: ClusterPlan) -> HostStep {
    guard let record = plan.membership?.host, record.generation > 0, record.roles.isServer else {
      return []
    }
    guard record.roles.contains(.node) else {
      return .decide {
        let hasSidecars = $0.files.environment.includingSidecars(in: plan) != plan
        return .when(!hasSidecars, .withStore(of: plan, .commit([.deleteNode(name: record.name)])))
      }
    }
    return .when(
      record.roles.contains(.controlPlane) && roles != nil,
      .withStore(of: plan, ControlPlaneLabel.add(toNode: record.name)))
  }
}
