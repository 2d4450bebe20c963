import AddOnBundles
public import Base
import JSON

/// A change of a host's addresses or roles. Its steps run at the beginning of `keelson up`, which
/// then issues the certificates, adds the store member and starts the components.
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
      return observe.then { perform(try planChange(of: plan, membership, $0), on: plan) }
    }
  }

  private func planChange(of plan: ClusterPlan, _ membership: HostMembership, _ host: HostState)
    throws
    -> [HostReconfigurationPlan.Step]
  {
    var request = HostReconfigurationPlan.Request(address: address, roles: roles)
    (request.hasToken, request.forcesNewCluster) = (token != nil, forcesNewCluster)
    request.changesAPIAddress = apiAddress.map { $0 != membership.apiAddress } == true
    let preferred = host.network.sourceAddress
    let all = host.network.addresses.filter {
      !$0.isLoopback && $0.bits >> 16 != 0xA9FE || $0 == membership.host.address
    }
    var observed = HostReconfigurationPlan.ObservedState(
      host: membership.host,
      hosts: host.files.history.includingUnregisteredHosts(membership.servers),
      addresses: all.filter { $0 == preferred } + all.filter { $0 != preferred })
    (observed.reserved, observed.hasMemberData) = (plan.reservedAddresses, host.files.hasMemberData)
    observed.addOns = host.files.environment.enabledAddOns(of: plan).map(\.files.addOn.name)
    // These files are deleted last, so the next start completes an interrupted deletion.
    if host.contents != nil { observed.rolesWithFiles.insert(.store) }
    if host.files.clusterKey != nil { observed.rolesWithFiles.insert(.controlPlane) }
    return try HostReconfigurationPlan.steps(for: request, observed)
  }

  private func perform(_ steps: [HostReconfigurationPlan.Step], on plan: ClusterPlan) -> HostStep {
    var checks: HostStep = []
    for case .save(let record) in steps {
      checks = withUpdated(plan, to: record) { preflight($0, from: plan) }
    }
    let changes = HostStep.forEach(steps) { step in
      switch step {
      case .requestUpdate(let record): requestUpdate(to: record, plan)
      // Prefer the other members, because this host's member exits when it is removed.
      case .update(let record):
        .withStore(of: plan, at: plan.otherEndpoints, .changeHost(to: record, in: plan))
      case .stopComponents(let record):
        withUpdated(plan, to: record) { stopComponents(of: plan, for: $0) }
      case .stopNode: HostStop(plan).node
      case .save(let record): save(record, replacing: plan)
      case .deleteFiles(let roles): Self.deleteFiles(of: roles)
      }
    }
    return [.update { $0.storedHost = nil }, checks, changes]
  }

  private func withUpdated(
    _ plan: ClusterPlan, to record: Host, _ decide: @escaping @Sendable (ClusterPlan) -> HostStep
  ) -> HostStep {
    HostStep.network(.detectMembership(record, plan)).then { host in
      guard var membership = host.network.membership else { return [] }
      membership.updateAPISettings(api: plan.membership?.api)
      if let apiAddress { membership.apiAddress = apiAddress }
      membership.servers = plan.membership?.servers ?? HostList()
      var changed = plan
      changed.setMembership(membership)
      return decide(changed)
    }
  }

  private func preflight(_ new: ClusterPlan, from old: ClusterPlan) -> HostStep {
    let peers = forcesNewCluster ? [] : new.otherServers(with: .controlPlane).map(\.address)
    let check = HostStep.network(.preflight(new, peers: peers, changing: old))
    guard let membership = new.membership, new.roles.contains(.controlPlane),
      let address = membership.apiAddress,
      address != old.membership?.apiAddress
    else { return check }
    // The new virtual IP is not a conflict if another control plane host of this cluster holds it.
    let probe = HostStep.peer(.probeAPIAddress(new, address, path: "/livez", timeout: .seconds(2)))
      .then {
        guard case .unreachable = $0.readiness else { return [] }
        return .network(.checkAddressUnused(membership))
      }
    return [check.check { _ in try new.checkAddressPool() }, probe]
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
      return [
        .withFilesLocked(HostProcesses(new).write(retained)),
        // SIGHUP makes the supervisor reload its table, so that it does not restart these
        // processes.
        host.supervisor.map { .process(.signal($0, .hangUp)) } ?? [],
        .file(
          .remove(
            stopped.filter(\.isPod).map {
              HostProcesses(old).manifestPath(of: $0, in: host.directory)
            })),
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

  private func save(_ planned: Host, replacing old: ClusterPlan) -> HostStep {
    .decide { host in
      var record = planned
      record.generation = max(record.generation, host.storedHost?.generation ?? 0)
      let members = old.otherServers(with: .store).count + (record.roles.contains(.store) ? 1 : 0)
      return [
        withUpdated(old, to: record) { .save($0) },
        .report(
          "host", "\(record.name) is now at \(record.address) with the roles \(record.roles)"),
        apiAddress.map {
          .when(
            $0 != old.membership?.apiAddress, .report("API virtual IP", $0?.description ?? "none"))
        } ?? [],
        .when(
          host.storedHost == nil && server == nil,
          .report("", "on every other host, run: keelson up --server \(record.address)")),
        .when(record.address != old.membership?.host.address, Self.adviseOnAddOns(of: old)),
        .when(
          record.roles.contains(.store) != old.roles.contains(.store) && members.isMultiple(of: 2),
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

  private static func deleteFiles(of roles: HostRoles) -> HostStep {
    .withPlan { plan, host in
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
        paths +=
          SharedCAs.keyNames.map(directory.privateKeyFile) + [
            directory.kubeconfig, directory.clusterKey,
          ]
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
