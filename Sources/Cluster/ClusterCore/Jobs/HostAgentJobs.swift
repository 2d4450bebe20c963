import AddOnBundles
import Base
import EtcdAPI
import Objects

/// The jobs that keep one host in sync with its cluster.
///
///     watch of /cluster/ --> servers.json, authorities.json --\
///     clock ---------------------------------------------------+--> certificates, command lines
///
/// Certificates and command lines depend only on these files, so they do not need the store.
public enum HostAgentJobs {
  private static let pollInterval = Duration.seconds(10)

  public static var all: [HostJob] {
    [
      HostJob("watch the store", .withPlan { plan, host in watchRecords(plan, host) }),
      HostJob("watch the join tokens", .withPlan { plan, _ in watchJoinTokens(plan) }),
      HostJob(
        "add the control-plane label to this host's Node", .withPlan { plan, _ in labelNode(plan) }
      )
      .with { $0.isReported = true },
      // The job also rewrites the kubeconfig, which lists the API servers.
      HostJob("renew certificates", HostCertificates.whenDue(.withPlan(renewCertificates))).with {
        ($0.triggers, $0.isReported) = ([.servers, .authorities], true)
      },
      HostJob(
        "restart processes with the current store and API server addresses",
        .withPlan { plan, _ in updateProcesses(plan) }
      )
      .with { ($0.triggers, $0.isReported) = ([.servers], true) },
      HostJob("apply the cluster settings or report their status", .decide(report)).with {
        $0.triggers = [.records, .report]
      },
      // A host that was unreachable during its removal can no longer watch the store.
      HostJob(
        "check whether this host was removed", every: pollInterval,
        .withPlan { plan, _ in stopIfRemoved(plan) }),
      HostJob("finish an interrupted join", .withPlan { plan, _ in finishJoin(plan) }).with {
        ($0.firstDelay, $0.retryDelay) = (.seconds(60), .seconds(60))
      },
      HostJob(
        "follow the API virtual IP to a restored control plane",
        .withPlan(HostReconnection.followAPIAddress)),
      HostJob("notify the servers that a restore has replaced", .withPlan(RestoreNotice.send)),
      HostJob(
        "record that the cluster is serving",
        .withPlan { plan, _ in RestoreNotice.recordServing(plan) }),
      HostJob(
        "check whether the monitor needs a standby",
        HostStep.withPlan(runStandbyMonitor).recovering(checkCertificates)),
      HostJob(HostRetirement.jobName, .decide(HostRetirement.receiveData)).with {
        ($0.triggers, $0.isReported, $0.reportDelay) = ([.records], true, .seconds(10))
      },
    ]
  }

  // MARK: - The store's records

  /// Waits for the next change of the records, and applies it. The watch starts over after a
  /// failure, or when the store's members have changed.
  private static func watchRecords(_ plan: ClusterPlan, _ host: HostState) -> HostStep {
    var request = WatchCreateRequest(
      prefix: ClusterRecords.prefix, startRevision: host.records.revision + 1)
    // Progress notifications let the watch resume after a compaction.
    request.progressNotify = true
    let list: HostStep = [
      HostStep.store(.readRecords).check {
        ($0.memory.savedServers, $0.memory.savedCAs) = (nil, nil)
      },
      .withPlan(applyRecords), .file(.saveSession),
    ]
    let watch = HostStep.store(.watch(request)).then { host in
      host.store.records.apply(
        host.store.batch.events, upTo: host.store.batch.revision, at: host.now)
      return .when(!host.store.batch.events.isEmpty, .withPlan(applyRecords))
    }
    let isCurrent =
      !host.memory.isTriggered && host.memory.watchedEndpoints == plan.endpoints
      && host.records.revision > 0
    return HostStep.withStore(of: plan, isCurrent ? watch : list).check {
      ($0.memory.watchedEndpoints, $0.delay) = (plan.endpoints, .zero)
    }.recovering(checkCertificates)
  }

  /// Rethrows an error. A command may have renewed the certificates while the clock was wrong,
  /// which only a new connection to the store shows.
  @Sendable private static func checkCertificates(after error: any Error) -> HostStep {
    [.when(error is StoreError, .trigger(.authorities)), .fail(error)]
  }

  private static func applyRecords(_ plan: ClusterPlan, _ host: inout HostState) throws -> HostStep
  {
    let (records, history) = (host.records, host.files.history.adding(host.records))
    let saveHistory: HostStep = [
      .when(history != host.files.history, .save(history)), .keys(.writeDenyLists(plan)),
    ]
    let prepared = saveHistory.recovering {
      .log(
        .warning, "failed to save the cluster's host list and the revoked certificates",
        ["error": $0.messageWithoutAdvice])
    }
    // The watch event of a registration makes the job decide again.
    if let step = try HostRegistration(plan).stepWhileRunning(host, done: { .log(.warning, $0) }) {
      let register = step.recovering {
        guard let rejection = $0 as? HostList.Rejection else { throw $0 }
        return .shutDown(because: rejection.message)
      }
      return [prepared, register]
    }
    let servers = history.excludingRemovedHosts(records.hostList).servers
    // The first host has not finished `init`.
    guard !servers.hosts.isEmpty else { return prepared }
    let removal = plan.roles.isServer ? records.hosts.writes(repeatingRemovalOf: history) : []
    // The local history still enforces the removal, and the next change repeats the write.
    let repeatRemoval = HostStep.store(.commit(records.transaction(removal.flatMap(\.operations))))
      .recovering {
        .log(
          .warning, "failed to save the list of removed hosts in the store; will retry",
          ["error": "\($0)"])
      }
    let peers = servers.hosts(with: .controlPlane, excluding: plan.hostName).map(\.address)
    let saveServers: HostStep = [
      RestoreNotice.forget(servers, host),
      .save(servers: servers), .peer(.updateElectionPeers(peers)), .trigger(.servers),
      .update { $0.memory.savedServers = servers },
    ]
    let hasPendingHosts = !HostCertificates(plan).progress(in: records, history: history).pending
      .isEmpty
    if plan.hasCAKeys,
      exchange(&host.memory.hadPendingHosts, with: hasPendingHosts) != hasPendingHosts
    {
      host.triggers.insert(.authorities)
    }
    return [
      prepared, syncCAs(of: plan, with: records),
      .when(servers != host.memory.savedServers, saveServers),
      .trigger(.records), .when(!removal.isEmpty, repeatRemoval),
    ]
  }

  /// Stores this host's CAs if they are newer, and saves the store's if they have changed.
  private static func syncCAs(of plan: ClusterPlan, with records: ClusterRecords) -> HostStep {
    guard let stored = records.authorities else { return [] }
    let upload = HostStep.keys(.readCAs).then { host in
      guard let local = host.certificates.authorities, local.generation > stored.generation else {
        return []
      }
      return .store(.commit(records.transaction(replacingCAsWith: local)))
    }
    return .decide { host in
      let save: HostStep = [
        .keys(.saveCAs(stored)), .trigger(.authorities), .update { $0.memory.savedCAs = stored },
      ]
      return [.when(plan.hasCAKeys, upload), .when(stored != host.memory.savedCAs, save)]
    }
  }

  // MARK: - Other keys

  /// Waits for a change in a range after the last read of it, and then runs the job again.
  private static func awaitChange(_ range: WatchCreateRequest) -> HostStep {
    .decide { host in
      var request = range
      (request.startRevision, request.progressNotify) = (
        (host.store.range.header?.revision ?? 0) + 1, true
      )
      return [.store(.watch(request)), .runAgain(after: .zero)]
    }
  }

  private static func watchJoinTokens(_ plan: ClusterPlan) -> HostStep {
    .when(
      plan.roles.contains(.controlPlane),
      .withStore(
        of: plan,
        [JoinTokens.saveExpiry, awaitChange(WatchCreateRequest(prefix: Bytes(JoinTokens.prefix)))]))
  }

  /// Adds the label whenever this host's Node is registered again.
  private static func labelNode(_ plan: ClusterPlan) -> HostStep {
    guard plan.roles.isSuperset(of: [.controlPlane, .node]) else { return [] }
    let key = StoreKey.object(ObjectKey(.node, name: plan.hostName)).bytes
    let label = HostStep.read(key: key).then { host in
      guard let created = host.store.range.kvs.first?.createRevision,
        created != host.memory.labeledNodeRevision
      else { return [] }
      return ControlPlaneLabel.add(toNode: plan.hostName).check {
        $0.memory.labeledNodeRevision = created
      }
    }
    return .withStore(of: plan, [label, awaitChange(WatchCreateRequest(key: key))])
  }

  // MARK: - This host

  private static func renewCertificates(_ plan: ClusterPlan, _ host: inout HostState) -> HostStep {
    let certificates = HostCertificates(plan)
    return [
      certificates.renew(), HostCertificates.logOutcome, .trigger(.report),
      .when(plan.hasCAKeys, certificates.rotateIfDue(with: host.memory.records)),
    ]
  }

  private static func updateProcesses(_ plan: ClusterPlan) -> HostStep {
    HostProcesses(plan).updateServerLists {
      .log(
        .info, "restarted process with the current store and API server addresses", ["process": $0])
    }
  }

  private static func report(_ host: inout HostState) -> HostStep {
    guard let records = host.memory.records else { return [] }
    // Saving this host's report triggers the job, so a failed attempt would repeat immediately.
    if let next = host.memory.nextSettingsAttempt, host.clock.instant < next {
      return .runAgain(after: next - host.clock.instant)
    }
    // Keep polling, because a user may remove a local override at any time.
    return [
      .withPlan { plan, _ in HostSettings(plan).applyAndReport(records) },
      .runAgain(after: pollInterval),
    ]
  }

  private static func stopIfRemoved(_ plan: ClusterPlan) -> HostStep {
    HostRegistration(plan).checkRemoval { isRemoved in
      // Record the removal, so that `keelson up` does not start the host again.
      let record = HostStep.withPlan { plan, host in
        var history = host.files.history
        history.recordHosts(HostList(), removed: [try plan.requireMembership().host.uid])
        return .save(history)
      }
      return .when(
        isRemoved,
        [record.ignoringErrors, .shutDown(because: "this host was removed from its cluster")])
    }
  }

  /// Announces a server whose `keelson join` was interrupted after it had started the processes.
  private static func finishJoin(_ plan: ClusterPlan) -> HostStep {
    guard plan.roles.isServer, plan.membership?.isAnnounced == false else { return [] }
    let names = plan.members.map(\.name) + plan.apiServers.map(\.name)
    return [
      .forEach(names, HostReadiness(plan).awaitProcess), .lockCommands(),
      .withPlan { plan, _ in HostStart.announce(plan) },
    ]
  }

  /// Runs a temporary monitor while the host of the add-on `monitoring` is down, so that alerts are
  /// still evaluated and sent. It changes no object of the add-on.
  private static func runStandbyMonitor(_ plan: ClusterPlan, _ host: inout HostState) -> HostStep {
    guard plan.roles.contains(.controlPlane),
      let addOn = AddOn.all.first(where: { $0.name == "monitoring" })
    else { return [] }
    let files = AddOnHostFiles(addOn: addOn, plan: plan, directory: host.directory)
    let isInstalled = host.files.environment.isInstalled(addOn)
    @Sendable func decide(_ record: AddOnRecord?, isStandby: Bool, _ host: inout HostState)
      -> HostStep
    {
      let owner = record?.state == .enabled || record?.state == .enabling ? record?.host : nil
      let live = record == nil ? [] : LeaderElections(host.store.range.kvs).hosts
      switch host.memory.failover.nextStep(
        localHost: plan.hostName, owner: owner, liveHosts: live, isRunning: isStandby,
        at: host.clock.instant)
      {
      case nil: return []
      case .start:
        let start: HostStep = [
          .lockCommands(),
          .log(
            .warning, "starting a standby monitor, because the monitor's host is down",
            ["host": owner ?? ""]),
          .file(.write(files.standbyMarker, Bytes())),
          .data(.installAddOn(addOn.name, choices: record?.choices ?? [:])),
          .file(.readAll), HostCertificates(plan).renew(), HostProcesses.updateAddOnRows,
        ]
        return HostStep.process(.read([files.processName])).then {
          .when($0.processes[files.processName] == nil, start)
        }
      case .stop:
        return [
          .lockCommands(), .log(.info, "stopping the standby monitor"), files.stopProcess,
          .data(.removeAddOnFiles(addOn.name)),
        ]
      case .keep: return .file(.remove([files.standbyMarker]))
      }
    }
    let check = HostStep.file(.checkExistence(files.standbyMarker)).then { host in
      let isStandby = host.contents != nil
      let observe = HostStep.readAddOnRecords.then { host in
        let record = host.addOnRecords.first { $0.name == addOn.name }
        return HostStep.when(record != nil, .store(.read(LeaderElections.request))).then {
          decide(record, isStandby: isStandby, &$0)
        }
      }
      return .when(isStandby || !isInstalled, .withStore(of: plan, observe))
    }
    return [check, .runAgain(after: pollInterval)]
  }
}

extension AddOnHostFiles {
  /// Stops the add-on's process on this host, so that it is no longer started or renewed.
  public var stopProcess: HostStep {
    [
      .withFilesLocked(.file(.remove([installationFile]))),
      HostProcesses.stopAddOn(process: processName),
    ]
  }
}
