import Base
import EtcdAPI
import JSON

/// The part of a start that adds this host's member and control plane to a multi-host cluster.
extension HostStart {
  func membershipSteps(of plan: ClusterPlan, _ files: HostFiles) throws -> HostStep {
    let missingData = LifecycleError.memberDataMissing(
      directory: plan.members.first.map { files.directory.dataPath(of: $0.name) } ?? "")
    guard let membership = plan.membership else {
      if files.hadMemberData, !files.hasMemberData { throw missingData }
      return []
    }
    let host = membership.host
    if let address = files.conflict.replacedBy { throw LifecycleError.hostReplaced(by: address) }
    if files.history.removed.contains(host.uid) { throw LifecycleError.hostRemoved(host.name) }
    let needsData = host.roles.contains(.store) && !files.hasMemberData
    guard !plan.otherEndpoints.isEmpty else {
      // Without data, the member would create an empty store, and the nodes would stop their pods.
      if needsData, membership.isAnnounced { throw missingData }
      // Skip the check on a restored host. If the original cluster is running again, this host must
      // start in order to notify it.
      let isRestored = origin == .restore || !files.preRestoreServers.addresses.isEmpty
      return membership.apiAddress.map {
        .when(files.hasMemberData && !isRestored, checkAPIAddress($0, of: plan))
      } ?? []
    }
    return [checkRegistration(of: host, in: plan), .when(needsData, addMember(of: host, in: plan))]
  }

  /// Fails if this host was removed, and registers it again if the store has lost its record. If
  /// the cluster does not respond promptly, the host agent does both later.
  private func checkRegistration(of record: Host, in plan: ClusterPlan) -> HostStep {
    let registration = HostRegistration(plan)
    // Two unlisted members could form a quorum, and continue the cluster from before a restore.
    let requireMember = HostStep.store(.readMembers).check { host in
      guard host.member(of: record) == nil else { return }
      let servers = host.records.hostList.servers.hosts(with: .controlPlane, excluding: record.name)
      throw LifecycleError.memberOutdated(
        ClusterPlan.Member(of: record).name, server: servers.first?.address)
    }
    let check = HostStep.store(.readRecords).then { host in
      [
        try registration.stepAtStart(host) { .report("cluster", $0) },
        .when(host.files.hasMemberData, requireMember),
      ]
    }
    let endpoints = plan.roles.isServer ? plan.otherEndpoints : []
    return HostStep.withStore(of: plan, at: endpoints, timeout: .seconds(2), check).recovering {
      error in
      guard error is StoreError else { throw error }
      return registration.checkRemoval { isRemoved in
        if isRemoved { throw LifecycleError.hostRemoved(record.name) }
        return .report(
          "cluster", "not responding yet; a majority of the store members must be running")
      }
    }
  }

  private func addMember(of record: Host, in plan: ClusterPlan) -> HostStep {
    let name = ClusterPlan.Member(of: record).name
    // A member that an interrupted command has added may start meanwhile. It has data before it has
    // a name, so the files are read last.
    let observe: HostStep = [.store(.readMembers), .file(.readAll)]
    let add = observe.then { host in
      let add = HostStep.store(
        .addMember(peerURL: ClusterPlan.Member(of: record).peerURL(at: record.address)))
      guard let member = host.member(of: record) else { return add }
      // A member that has lost its data is replaced, because it has lost its Raft votes.
      return .when(
        !member.name.isEmpty && !host.files.hasMemberData, [.store(.removeMember(member.id)), add])
    }
    // The store accepts one new member at a time, and another host may be joining.
    let retried = add.retrying(within: .seconds(20), every: .milliseconds(250)).withContext(
      "cannot add \(name) as a store (etcd) member",
      advice:
        "start or remove failed hosts (see 'keelson hosts'), then run 'keelson up' on this host to continue"
    )
    return [
      .withStore(of: plan, at: plan.otherEndpoints, timeout: .seconds(10), retried),
      .report("store", "added member \(name)"),
    ]
  }

  /// Fails if a working API server on another host has the API virtual IP, and its store does not
  /// list this host's member. Such a server belongs to a restored copy of the cluster.
  private func checkAPIAddress(_ address: IPv4Address, of plan: ClusterPlan) -> HostStep {
    let names = plan.members.map(\.name)
    // Other store hosts may have joined just before this host stopped.
    let requireMember = BootstrapClient.findControlPlaneHost(at: "\(address)") { server in
      BootstrapClient(plan.withOnlyServer(at: server)).callAnyServer(
        .registration, ["checksMember": true])
    }.check { host in
      if host.response["hasMember"] != true { throw LifecycleError.apiAddressServed(address) }
    }.recovering { _ in throw LifecycleError.apiAddressServed(address) }
    return HostStep.process(.read(names)).then { host in
      // Only while this host's member is stopped must a ready API server be using other members.
      guard !host.isSupervised, host.running(names).isEmpty else { return [] }
      return HostStep.peer(
        .probeAPIAddress(plan, address, path: "/readyz", timeout: .milliseconds(500))
      ).then {
        .when($0.readiness == .ready, requireMember)
      }
    }
  }

  /// Marks a new server as serving. Only after it has saved the resulting list does the host
  /// consider itself announced, so an interruption repeats these steps.
  public static func announce(_ plan: ClusterPlan) -> HostStep {
    guard let membership = plan.membership, plan.roles.isServer, !membership.isAnnounced else {
      return []
    }
    let uploadCAs = HostStep.keys(.readCAs).then { host in
      host.certificates.authorities.map {
        .store(.commit(ClusterRecords().transaction(replacingCAsWith: $0)))
      } ?? []
    }
    let steps: HostStep = [
      .when(plan.roles.contains(.controlPlane), uploadCAs),
      .when(
        plan.roles.isSuperset(of: [.controlPlane, .node]),
        ControlPlaneLabel.add(toNode: membership.host.name)),
      .announce(membership.host),
      HostStep.store(.readRecords).then { .save(servers: $0.records.hostList.servers) },
    ]
    return [
      .withStore(of: plan, steps),
      .report("announced", "the other hosts can now use the servers on this host"),
    ]
  }
}
