import Base
import ClusterCore

/// Simulates `keelson backup`, `keelson restore` and `keelson up --server`.
extension ModelCluster {
  mutating func createBackup(on host: Int) throws {
    let manifest = BackupManifest(
      version: "", created: now, cluster: "cluster", host: hosts[host].name,
      directory: "", revision: 0)
    backup = ModelBackup(
      manifest: manifest, files: hosts[host].files, store: stores[try storeIndex(for: host)])
  }

  mutating func restore(on host: Int) throws -> [ModelAtomicAction] {
    guard let backup else { return [] }
    let files = hosts[host].files
    var observed = RestoreObservedState(manifest: backup.manifest, now: time(on: host))
    (observed.isMultiHost, observed.isConfirmed, observed.bug) = (true, true, bug)
    observed.existingCluster = files.plan.map { _ in backup.manifest.cluster }
    observed.journal = files.journal
    var history = backup.files.history
    history.addUnknownHosts(backup.files.servers.hosts + [backup.files.plan].compactMap(\.self))
    let restored: RestoredHosts
    if let own = files.plan {
      let older = history
      history = files.history
      history.addUnknownHosts(files.servers.hosts + [own], backup: older)
      restored = try RestoredHosts(
        existing: own, history: history, removesServers: observed.isNewHost)
    } else {
      restored = try RestoredHosts(
        new: newRecord(for: host, roles: .all), history: history, podRange: Self.podRange)
    }
    let old = history.includingUnregisteredHosts(HostList()).hosts.filter {
      $0.uid != restored.localHost.uid
    }
    observed.respondingHosts = old.filter { record in
      (record.roles.contains(.store) || observed.isNewHost && record.roles.isServer)
        && self.host(at: record.address).map { canReach(host, $0) } == true
    }.map(\.name)
    return try RestorePlan.steps(for: observed).mapToEffects {
      try $0.perform($1, on: host, from: backup, as: restored, replacing: old)
    }
  }

  private mutating func perform(
    _ step: RestoreStep, on host: Int, from backup: ModelBackup, as restored: RestoredHosts,
    replacing old: [HostRecord]
  ) throws -> [ModelAtomicAction] {
    switch step {
    case .confirm: break
    case .prepareStore:
      let draft = addStore(backup.store, on: restored.localHost)
      hosts[host].files.memberDraft = draft
    case .stopCluster: hosts[host].processes = nil
    case .writeJournal(let journal): hosts[host].files.journal = journal
    case .installFiles:
      let bug = bug
      let caBundle =
        hosts[host].files.plan == nil ? backup.files.caBundle : hosts[host].files.caBundle
      return [
        .withoutFollowUps("save the CAs") { $0.hosts[host].files.caBundle = caBundle },
        .withoutFollowUps("save the old servers") {
          $0.hosts[host].files.preRestoreServers.add(old, bug: bug)
        },
        .withoutFollowUps("save the time") { cluster in
          let now = cluster.time(on: host)
          cluster.hosts[host].files.conflict.restored = now
        },
        .withoutFollowUps("save the history") { $0.hosts[host].files.history = restored.history },
        .withoutFollowUps("clear the servers") { $0.hosts[host].files.servers = HostList() },
        .withoutFollowUps("save the plan") { $0.hosts[host].files.plan = restored.localHost },
      ]
    case .replaceStore:
      let draft = hosts[host].files.memberDraft
      hosts[host].files.member = nil
      return [.withoutFollowUps("install the draft") { $0.hosts[host].files.member = draft }]
    case .updateHosts: return Self.updateHosts(on: host, to: restored)
    case .startCluster: return [Self.startHostEffect(host, isRestoring: true)]
    case .removeJournal: hosts[host].files.journal = nil
    }
    return []
  }

  private static func updateHosts(on host: Int, to restored: RestoredHosts) -> [ModelAtomicAction] {
    let records = ModelAtomicAction("update the records") { cluster in
      let store = try cluster.storeIndex(for: host)
      return restored.hostRecordsToWrite(replacing: cluster.stores[store].records.list).map {
        record in
        .withoutFollowUps("store a record") { $0.put(record, in: store) }
      }
    }
    func repeatRemovalsEffect() -> ModelAtomicAction {
      ModelAtomicAction("repeat a removal") { cluster in
        let store = try cluster.storeIndex(for: host)
        let records = cluster.stores[store].records
        guard restored.history.excludingRemovedHosts(records.list) != records.list else {
          return []
        }
        cluster.stores[store].commit(records.writes(repeatingRemovalOf: restored.history))
        return [repeatRemovalsEffect()]
      }
    }
    let caBundle = ModelAtomicAction.withoutFollowUps("store the CAs") { cluster in
      let store = try cluster.storeIndex(for: host)
      var newest = [cluster.stores[store].caBundle, cluster.hosts[host].files.caBundle]
        .compactMap(\.self).max { $0.generation < $1.generation }
      let generation = RestorePlan.caGeneration(
        after: newest?.generation ?? 0, at: cluster.time(on: host))
      newest?.generation = generation
      cluster.stores[store].caBundle = newest
    }
    let member = ModelHost.Processes(versions: [:], isMemberOnly: true, isLoopbackOnly: true)
    return [
      ModelAtomicAction("renew") { try $0.renewCertificates(on: host) },
      .withoutFollowUps("start the member") { $0.hosts[host].processes = member },
      records, repeatRemovalsEffect(), caBundle,
      .withoutFollowUps("stop the member") { $0.hosts[host].processes = nil },
    ]
  }

  mutating func reconnect(_ host: Int, to address: IPv4Address) throws -> [ModelAtomicAction] {
    let decision = ModelAtomicAction("check the member") { cluster in
      var member: StoreMemberJoinPlan?
      if cluster.hosts[host].roles.contains(.store) {
        let store = try cluster.storeIndex(for: host, includesOwn: false)
        member = cluster.stores[store].memberPlan(for: try cluster.localHostRecord(of: host))
      }
      return HostReconnectionPlan.steps(member: member).mapToEffects { cluster, step in
        switch step {
        case .stopHost: cluster.hosts[host].processes = nil
        case .fetchServers: return try cluster.requestCertificates(for: host, from: address)
        case .moveMemberDataAside: cluster.hosts[host].files.member = nil
        case .restartComponents: cluster.restartAgent(on: host)
        case .checkServers:
          guard
            cluster.hosts[host].otherHosts(with: .controlPlane).contains(where: {
              $0.address == address
            })
          else { throw LifecycleError.oldServersRunning }
        }
        return []
      }
    }
    return try requestCertificates(for: host, from: address) + [
      decision, Self.startHostEffect(host),
    ]
  }
}
