import Base
import ClusterCore

/// Simulates `keelson up`.
extension ModelCluster {
  /// Returns the effect that starts a host. `waits` is whether it waits for the processes to be
  /// ready. A host with an unfinished restore starts only if `isRestoring` is set.
  static func startHostEffect(_ host: Int, waits: Bool = true, isRestoring: Bool = false)
    -> ModelAtomicAction
  {
    ModelAtomicAction("up") { cluster in
      let (own, files) = (try cluster.localHostRecord(of: host), cluster.hosts[host].files)
      guard isRestoring || files.journal == nil else {
        throw LifecycleError.restoreUnfinished(directory: own.name)
      }
      var plan = HostStartPlan(host: own)
      (plan.servers, plan.isRemoved) = (files.servers, files.history.removed.contains(own.uid))
      (plan.hasMemberData, plan.waits) = (files.member != nil, waits)
      plan.replacedBy = files.conflict.replacedBy
      plan.hasPreRestoreServers = !files.preRestoreServers.addresses.isEmpty
      return try plan.steps().filter { !isRestoring || $0 != .checkAPIAddress }.mapToEffects {
        try $0.perform($1, own, on: host)
      }
    }
  }

  private mutating func perform(_ step: HostStartPlan.Step, _ own: HostRecord, on host: Int) throws
    -> [ModelAtomicAction]
  {
    switch step {
    case .renewCertificates:
      if own.roles.contains(.controlPlane) { return try renewCertificates(on: host) }
      // Ignore a failure, because the host agent retries the request.
      return (try? renewCertificates(on: host)) ?? []
    case .updateProcesses:
      let version = hosts[host].installedVersion
      if hosts[host].files.tableVersion != version { hosts[host].files.tableVersion = version }
    case .checkRegistration: return try checkRegistration(of: own, on: host)
    case .addMember:
      return stores[try storeIndex(for: host, includesOwn: false)].memberPlan(for: own)
        .additionSteps.mapToEffects { try $0.perform($1, on: host) }
    case .startSupervisor: startProcesses(on: host)
    case .awaitProcesses:
      startMember(on: host)
      guard hosts[host].runsAgent, !own.roles.contains(.store) || servingStore(on: host) != nil
      else { throw UnavailableError(operation: "wait for the member") }
      _ = try storeIndex(for: host)
    case .uploadCAs:
      let store = try storeIndex(for: host)
      if stores[store].caBundle == nil {
        stores[store].caBundle = hosts[host].files.caBundle
      }
    case .announce:
      let store = try storeIndex(for: host)
      put(
        try HostRegistrationPlan.recordMarkedServing(of: own, in: stores[store].records.list),
        in: store)
    case .saveServers:
      let servers = stores[try storeIndex(for: host)].records.list.servers
      hosts[host].files.servers = servers
    case .checkAPIAddress:
      let isServed = hosts.indices.contains {
        hosts[$0].runsAgent && hosts[$0].roles.contains(.controlPlane) && !hosts[$0].isTrial
          && canReach(host, $0) && acceptsCertificate(host, $0, checksDates: false)
          && (try? stores[storeIndex(for: $0)].memberPlan(for: own).entry == nil) == true
      }
      if hasAPIAddress, !hosts[host].isTrial, hosts[host].processes == nil, isServed {
        throw LifecycleError.apiAddressServed(own.address)
      }
    case .updateFirewall, .restartComponents, .labelNode, .updateNode, .checkPodNetwork: break
    }
    return []
  }

  mutating func startProcesses(on host: Int) {
    guard !hosts[host].runsAgent else { return }
    let version = hosts[host].files.tableVersion
    let versions = Dictionary(uniqueKeysWithValues: hosts[host].components.map { ($0, version) })
    hosts[host].processes = ModelHost.Processes(versions: versions, started: now)
    startMember(on: host)
  }

  private mutating func perform(_ step: StoreMemberJoinPlan.Step, on host: Int) throws
    -> [ModelAtomicAction]
  {
    switch step {
    case .remove(let id):
      try removeMember(id, through: try endpointHost(for: host, includesOwn: false))
    case .add(let url):
      let entry = StoreMemberJoinPlan.MemberEntry(id: UInt64(nextID()), name: "", peerURLs: [url])
      let store = try storeIndex(for: host, includesOwn: false)
      stores[store].members.append(entry)
    }
    return []
  }

  private func checkRegistration(of own: HostRecord, on host: Int) throws -> [ModelAtomicAction] {
    guard let store = try? storeIndex(for: host, includesOwn: false) else {
      if isRemoved(host) { throw LifecycleError.hostRemoved(own.name) }
      return []
    }
    let step = try registrationPlan(of: own, on: host, store).stepAtStart()
    let check = ModelAtomicAction.withoutFollowUps("check the member") { cluster in
      guard cluster.hosts[host].files.member != nil else { return }
      let store = cluster.stores[store]
      try store.memberPlan(for: own).requireMemberListed(
        servers: store.records.list.servers.hosts(with: .controlPlane, excluding: own.name))
    }
    return (step.map { [$0] } ?? []).mapToEffects { try $0.perform($1, on: host, store) } + [check]
  }

  // MARK: - Registration

  func registrationPlan(of own: HostRecord, on host: Int, _ store: Int) -> HostRegistrationPlan {
    HostRegistrationPlan(
      host: own, servers: hosts[host].files.servers, list: stores[store].records.list,
      history: updatedHostHistory(of: host, adding: store))
  }

  /// Performs a step of the host's registration. Throws `HostList.Rejection` if it must not run.
  mutating func perform(_ step: HostRegistrationPlan.Step, on host: Int, _ store: Int) throws
    -> [ModelAtomicAction]
  {
    switch step {
    case .register(let record): try register(record, on: host, in: store)
    case .requestRegistration(let conflict):
      do {
        return try requestCertificates(for: host)
      } catch {
        throw conflict ?? error
      }
    case .announce:
      let list = stores[store].records.list
      put(
        try HostRegistrationPlan.recordMarkedServing(of: try localHostRecord(of: host), in: list),
        in: store
      )
    case .update, .requestUpdate: checkInvariant(false, "the record of \(hosts[host].name) changed")
    case .reject(let rejection): throw rejection
    }
    return []
  }

  mutating func register(_ record: HostRecord, on host: Int, in store: Int) throws {
    let list = stores[store].records.list
    put(
      try updatedHostHistory(of: host, adding: store).hostRecord(registering: record, in: list),
      in: store)
  }

  /// Returns true if the host's removal is recorded on the host itself, or on the first control
  /// plane host that responds.
  func isRemoved(_ host: Int) -> Bool {
    let uid = hosts[host].files.plan?.uid ?? ""
    return ([host] + bootstrapServers(of: host).prefix(1)).contains {
      hosts[$0].files.history.removed.contains(uid)
        && !hosts[$0].files.preRestoreServers.contains(uid: uid)
    }
  }
}
