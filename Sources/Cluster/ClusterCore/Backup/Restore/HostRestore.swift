import Base
import EtcdAPI
import JSON
import NetworkModel
public import Objects
import ReconcilerKit

/// Performs the steps of `RestorePlan` for `keelson restore`.
public struct HostRestore: Sendable {
  /// The plan that this host has afterward.
  public let plan: ClusterPlan
  /// Nil for a single-host cluster.
  public let hosts: RestoredHosts?
  /// The other hosts that the cluster had.
  public let oldHosts: [Host]

  private static let probedAddressesMax = 1024

  public init(to plan: ClusterPlan, hosts: RestoredHosts?, oldHosts: [Host]) {
    self.plan = plan
    self.hosts = hosts
    self.oldHosts = oldHosts
  }

  /// Checks the host, and takes the lock that the caller must keep until `steps` have run.
  public static var prepare: HostStep { makeStart(isStoreOnly: false).prepare }

  private static func makeStart(isStoreOnly: Bool) -> HostStart {
    var start = HostStart()
    (start.origin, start.options.isStoreOnly) = (.restore, isStoreOnly)
    return start
  }

  /// Fails if another host has the API virtual IP, or if the old cluster has a load balancer IP.
  /// ARP also finds a host behind an IP firewall.
  public func checkAddresses(isForced: Bool) throws -> HostStep {
    guard let membership = plan.membership else { return [] }
    let pool = try AddressPool(parsing: plan.controllerFlags[ClusterPlan.addressPoolFlag] ?? "")
    let balancers = Array(
      (0..<(isForced ? 0 : 1 << 16)).lazy
        .compactMap { membership.hostNetwork.subnet($0, prefixLength: 32)?.first }
        .filter { pool.overlaps(IPRange(only: .v4($0))) }.prefix(Self.probedAddressesMax))
    let servers = balancers.isEmpty ? [] : oldHosts.filter(\.roles.isServer).map(\.address)
    let addresses = Set(balancers + servers + [membership.apiAddress].compactMap(\.self))
    return HostStep.findUsed(among: addresses, onLinkOf: membership.host).check { host in
      let used = host.network.usedAddresses
      if let address = membership.apiAddress, used.contains(address) {
        throw RestoreRejection.apiAddressInUse(address)
      }
      // Worker nodes keep their load balancer IPs even if all servers are lost, so this is a
      // conflict only if an old server responds.
      if servers.contains(where: used.contains), let address = balancers.first(where: used.contains)
      {
        throw RestoreRejection.balancerAddressInUse(address)
      }
    }
  }

  public func steps(_ planned: [RestoreStep], from manifest: BackupManifest) -> HostStep {
    HostStep.file(.readAll).then { host in
      let directory = host.directory
      return .forEach(planned) { step in
        switch step {
        case .confirm:
          let effect =
            "stops the pods on this host, and undoes all changes to the cluster in \(directory.path) since \(manifest.created.rfc3339)"
          return .data(.confirm("the restore", effect: effect))
        case .prepareStore: return stageStore(replacing: host.files.plan)
        case .stopCluster: return host.files.plan.map { HostStop($0).steps } ?? []
        case .writeJournal(let journal):
          return .write(journal.json, to: directory.restoreJournalFile)
        case .installFiles:
          return [
            .data(.installRestoredFiles), hosts.map(saveHosts) ?? [], .save(plan),
            .report("keys and settings", "restored to \(directory.path)"),
            .data(.installRestoredHostData),
          ]
        case .replaceStore: return .data(.installRestoredStore)
        case .updateHosts: return hosts.map(updateStore) ?? []
        case .startCluster:
          return Self.makeStart(isStoreOnly: plan.isStoreOnly).lockedSteps.then {
            .data(.resumeBackups(isNewHost: $0.files.journal?.isNewHost != false))
          }
        case .removeJournal: return .file(.removeDurably(directory.restoreJournalFile))
        }
      }
    }
  }

  /// The restored store continues above the revision of this host's running member, if any.
  private func stageStore(replacing existing: ClusterPlan?) -> HostStep {
    guard let existing, !existing.members.isEmpty else {
      return .data(.stageRestoredStore(currentRevision: nil))
    }
    return HostStep.withStore(
      of: existing, at: existing.members.map(\.clientURL), timeout: .seconds(1), .store(.readStatus)
    ).then {
      .data(.stageRestoredStore(currentRevision: $0.store.status.header?.revision))
    } orElse: { _ in
      .data(.stageRestoredStore(currentRevision: nil))
    }
  }

  private func saveHosts(_ hosts: RestoredHosts) -> HostStep {
    HostStep.file(.readAll).then { host in
      var replaced = host.files.preRestoreServers
      replaced.add(oldHosts, bug: host.bug)
      return [
        .write(replaced.json, to: host.directory.preRestoreServersFile),
        .updateConflict { ($0.restored, $0.replacedBy) = ($1, nil) },
        .save(hosts.history), .save(servers: HostList()),
      ]
    }
  }

  // MARK: - The restored store

  /// Writes the host list to the restored store. Its member listens only on loopback meanwhile,
  /// because a host that read the backup's list would switch to servers that no longer exist.
  private func updateStore(_ hosts: RestoredHosts) -> HostStep {
    guard let member = plan.members.first else { return [] }
    let urls = [
      "--listen-client-urls": member.clientURL, "--listen-node-urls": member.nodeURL(at: .loopback),
    ]
    let writeTable = HostProcesses.writeFiles { table in
      table.rows.removeAll { $0.name != member.name }
      table.rows[0].replaceFlags(urls)
    }
    func stop(_ name: String, grace: Duration) -> HostStep {
      HostStep.process(.read([name])).then {
        .process(.terminate($0.running([name]), grace: grace))
      }
    }
    return [
      HostCertificates(plan).prepare(), writeTable, HostProcesses(plan).startSupervisor(),
      HostReadiness(plan).awaitProcess(member.name),
      .withStore(of: plan, [Self.updateRecords(hosts), Self.deleteOrphanedPods, Self.updateCAs]),
      stop(ProcessTable.supervisorName, grace: .seconds(5)), stop(member.name, grace: .seconds(10)),
    ]
  }

  private static func updateRecords(_ hosts: RestoredHosts) -> HostStep {
    @Sendable func repeatRemovals() -> HostStep {
      HostStep.store(.readRecords).then { host in
        guard hosts.history.excludingRemovedHosts(host.records.hostList) != host.records.hostList
        else { return [] }
        return [
          .commit(host.records.hosts.writes(repeatingRemovalOf: hosts.history)), repeatRemovals(),
        ]
      }
    }
    return HostStep.store(.readRecords).then { host in
      let stored = host.records.hostList
      let removed = stored.hosts.filter { hosts.history.removed.contains($0.uid) }.map(\.name)
      return [
        .forEach(hosts.hostRecordsToWrite(replacing: stored)) { record in
          .updateHost { _ in record }
        }, repeatRemovals(),
        .report(
          "hosts",
          "\(hosts.localHost.name) runs the only store member"
            + (removed.isEmpty ? "" : "; removed the old hosts \(removed.commaSeparated)")),
      ]
    }
  }

  /// Deletes the pods of Nodes that no longer exist. Otherwise, they would appear to be running and
  /// stay in their Services until the pod garbage collector deletes them.
  private static var deleteOrphanedPods: HostStep {
    HostStep.store(.listObjects([.node, .pod])).then { host in
      let orphans = host.store.objects.objects(.pod).filter { pod in
        let node = pod.json["spec"]?["nodeName"]?.string ?? ""
        return !node.isEmpty && host.store.objects[ObjectKey(.node, name: node)] == nil
      }
      return [
        .forEach(orphans) { .delete(pod: $0, graceSeconds: 0) },
        .when(!orphans.isEmpty, .report("pods", "deleted \(orphans.count) on removed Nodes")),
      ]
    }
  }

  /// Stores this host's CAs if they are newer than the backup, because other hosts also use them.
  private static var updateCAs: HostStep {
    let observe: HostStep = [.store(.readRecords), .keys(.readCAs)]
    return observe.then { host in
      let stored = try host.records.requireCAs()
      var restored =
        host.certificates.authorities.flatMap { $0.generation > stored.generation ? $0 : nil }
        ?? stored
      let keepsLocal = restored != stored
      restored.generation = RestorePlan.caGeneration(after: restored.generation, at: host.now)
      return [
        .when(keepsLocal, .report("CAs", "kept this host's CAs, which are newer than the backup")),
        .store(.commit(host.records.transaction(replacingCAsWith: restored))),
      ]
    }
  }
}

extension HostStep {
  public static func delete(pod: StoredObject, graceSeconds: Int64?) -> HostStep {
    let key = ObjectKey(.pod, namespace: pod.meta.namespace, name: pod.meta.name)
    return HostStep.store(.readObjects([key])).transaction { host in
      guard let current = host.store.objects[key], current.meta.uid == pod.meta.uid else {
        return []
      }
      return .store(
        .writeObjects(
          WriteStep([.delete(current, DeleteOptions(gracePeriodSeconds: graceSeconds))])))
    }
  }
}
