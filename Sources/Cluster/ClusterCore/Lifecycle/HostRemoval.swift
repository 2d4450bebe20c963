import AddOnBundles
import Base
import EtcdAPI
import JSON
import Objects

/// The steps of `keelson reset` and `keelson hosts remove`.
public struct HostRemoval: Sendable {
  public let plan: ClusterPlan
  public var isForced = false

  public init(_ plan: ClusterPlan) {
    self.plan = plan
  }

  // MARK: - Another host

  /// Removes a host that is down.
  public func remove(_ name: String) -> HostStep {
    let remove = HostStep.store(.readRecords).then { host in
      let (hosts, reports) = (host.allHosts, host.records.reports)
      let record = try hosts.requireRemovableHost(of: name)
      let observe: HostStep = [.when(!isForced, requireDown(record)), .listClaims]
      return observe.then { host in
        let data = UniqueData(
          claims: host.store.objects.claims(onNode: name),
          inventory: reports[record.uid]?.inventory ?? HostInventory(),
          others: hosts.hosts.filter { $0.name != name }.compactMap { reports[$0.uid]?.inventory })
        return [Self.remove(record), .warn(data.removalWarning(for: name))]
      }
    }
    return HostStep.file(.readAll).then { _ in
      guard name != (try plan.requireMembership().host.name) else {
        throw CommandError(
          "cannot remove \(name): it is the local host",
          advice: "run 'keelson reset' to remove this host")
      }
      try plan.requireControlPlane()
      return .withStore(of: plan, remove)
    }
  }

  /// A host without the node role sends no heartbeats, so it is asked for its health instead.
  private func requireDown(_ record: Host) -> HostStep {
    let isNode = record.roles.contains(.node)
    let observe: HostStep =
      isNode ? .checkHeartbeats(of: record.name) : .peer(.fetchHealth(plan, [record]))
    return observe.check { host in
      guard isNode ? host.isAlive : host.reports[record.name] != nil else { return }
      throw CommandError(
        "cannot remove the host \(record.name): "
          + (isNode ? "it sent a heartbeat in the last few seconds" : "it still responds"),
        advice: "if the host is running, run 'keelson reset' on it, after 'keelson hosts retire "
          + "\(record.name)' if it has data; otherwise, wait or use --force")
    }
  }

  /// Removes a host, and describes the access that it has lost and the access that it retains.
  public static func remove(_ record: Host) -> HostStep {
    let notice = HostStep.store(.readRecords).then { host in
      var lines = [
        "host \(record.name) removed",
        "Its certificates are revoked, and its open connections are closed.",
      ]
      let servers = host.allHosts.serversWithoutHostCertificates(host.records.reports).map(\.name)
      if record.roles.isServer, !servers.isEmpty {
        lines.append(
          "Warning: store and control plane certificates without a host uid stay valid until these "
            + "hosts have renewed theirs: \(servers.commaSeparated).")
      }
      if record.roles.contains(.controlPlane) {
        lines += [
          "The administrator's kubeconfig from \(record.name) is not revoked, because users may have copies of it.",
          "\(record.name) has the CA private keys, so an attacker who controls it can issue new "
            + "certificates. Only a CA rotation protects against that, and only if the host is "
            + "disconnected from the network first. See 'keelson help host-changes'.",
        ]
      }
      return .output(lines.map { $0 + "\n" }.joined())
    }
    // A host that has removed itself can no longer read the store.
    return [
      removeIfStillAllowed(record),
      notice.recovering { _ in .output("host \(record.name) removed\n") },
      warnOfFewerMembers(without: record),
    ]
  }

  /// Warns if the store tolerates fewer failures than with the members that the removal has read.
  private static func warnOfFewerMembers(without record: Host) -> HostStep {
    .decide { host in
      let remaining = host.store.members.count { !$0.isLearner } - 1
      guard host.member(of: record)?.isLearner == false, remaining > 0, remaining.isMultiple(of: 2)
      else { return [] }
      let tolerated = remaining == 2 ? "no failure" : "the failure of only \(remaining / 2 - 1)"
      return .warn(
        "the store now has \(remaining) members, and tolerates \(tolerated). "
          + "Add a host with the store role.")
    }
  }

  /// Checks the host list again, because it may have changed while the command was waiting.
  private static func removeIfStillAllowed(_ record: Host) -> HostStep {
    HostStep.store(.readRecords).then { host in
      guard let stored = host.records.hostList[record.name] else { return .remove(record) }
      guard stored.uid == record.uid else {
        throw CommandError("\(record.name) was replaced meanwhile", advice: "see 'keelson hosts'")
      }
      return .remove(try host.allHosts.requireRemovableHost(of: record.name))
    }
  }

  // MARK: - This host

  /// Removes this host from its cluster, and deletes its files. Unless forced, nothing is stopped
  /// if the cluster cannot run without the host. `acceptsDataLoss` is whether the user accepts that
  /// the cluster loses data that only this host has.
  public func reset(stoppingPods pods: HostStep, acceptsDataLoss: Bool) -> HostStep {
    @Sendable func stop(removing record: Host?) -> HostStep {
      let removal: HostStep? = record.map { record in
        let removed = HostStep.report("cluster", "removed \(record.name)")
        guard plan.roles.isServer else {
          return [BootstrapClient(plan).callAnyServer(.leave, [:]), removed]
        }
        return [
          withOtherMembers(Self.removeIfStillAllowed(record)), removed,
          Self.warnOfFewerMembers(without: record),
        ]
      }
      // The member stops last, because the removal may need its vote.
      // Otherwise, the other hosts have not confirmed that they have this host's images.
      let deletesImages = acceptsDataLoss || record != nil && !isForced
      return [
        .data(.confirmPurge(plan, keepsImages: !deletesImages)),
        .when(plan.membership != nil, .setClusterCreatedMarker(true)),
        pods, HostStop(plan).allButStore,
        removal?.recovering(ignoreIfForced) ?? [], HostStop(plan).store, .data(.purge),
      ]
    }
    let observe = readHosts.check {
      let (local, list) = (try plan.requireMembership().host, $0.records.hostList)
      $0.storedHost = list.contains(local) ? try list.requireRemovableHost(of: local.name) : nil
    }
    return observe.then { host in
      let checksData = host.storedHost != nil && !isForced && !acceptsDataLoss
      return [
        .when(checksData, requireNoUniqueData(among: host.records.hostList)),
        stop(removing: host.storedHost),
      ]
    } orElse: {
      [try ignoreIfForced($0), stop(removing: nil)]
    }
  }

  /// Reads the records. They are empty if the cluster has removed this host already.
  private var readHosts: HostStep {
    let (registration, forget) = (
      HostRegistration(plan), HostStep.update { $0.store.records = ClusterRecords() }
    )
    // If a restore has dropped this host from the store, it registers again first. The control
    // plane hosts reserve its name until it leaves the cluster.
    let read = HostStep.store(.readRecords).then { host in
      let register = try registration.stepIfMissing(host) { _ in .store(.readRecords) }
      return (register ?? []).recovering {
        guard $0 is HostList.Rejection else { throw $0 }
        return forget
      }
    }
    return HostStep.file(.readAll).then { _ in
      guard plan.membership != nil else {
        throw CommandError(
          "this host runs a single-host cluster, so a reset would delete the cluster")
      }
      return registration.checkRemoval { $0 ? forget : withOtherMembers(read) }
    }
  }

  private func requireNoUniqueData(among hosts: HostList) -> HostStep {
    let name = plan.hostName
    // A worker node cannot list the volumes.
    let readClaims: HostStep =
      plan.roles.isServer
      ? withOtherMembers(.listClaims).check {
        $0.response = ["claims": $0.store.objects.claims(onNode: name).json]
      }
      : BootstrapClient(plan).callAnyServer(.registration, ["listsClaims": true])
    let observe: HostStep = [
      .data(.readInventory(plan)),
      .peer(.fetchHealth(plan, hosts.hosts.filter { $0.name != name })), readClaims,
      .when(plan.roles.contains(.controlPlane), withOtherMembers(.readAddOnRecords)),
    ]
    return observe.check { host in
      // A retirement may have stopped an add-on whose data it has not copied yet.
      let addOns = host.addOnRecords.filter { $0.host == name && $0.state == .enabled }.map {
        HostInventory.Item(.addOn, $0.name)
      }
      let inventory = HostInventory(
        host.inventory.items + addOns.filter { !host.inventory.contains($0) })
      let lines = UniqueData(
        claims: host.response["claims"].flatMap([String].decode) ?? [], inventory: inventory,
        others: host.reports.values.compactMap(\.inventory)
      ).linesForDataInUse
      guard !lines.isEmpty, !host.bug.is(.resetIgnoresData) else { return }
      throw LifecycleError.onlyCopy(host: name, lines)
    }
  }

  /// Prefers the other members, because this host's member exits when it is removed.
  private func withOtherMembers(_ step: HostStep) -> HostStep {
    .withStore(of: plan, at: plan.roles.isServer ? plan.otherEndpoints : [], step)
  }

  @Sendable private func ignoreIfForced(_ error: any Error) throws -> HostStep {
    let reason = (error as? any AdvisingError)?.message ?? "the store is not responding: \(error)"
    guard !isForced else {
      return .report("cluster", "not notified of this host's removal: \(reason)")
    }
    let risk =
      plan.roles.contains(.store)
      ? " (this deletes the store data on this host, which may be the only copy)" : ""
    throw CommandError(
      reason, advice: "nothing was removed; to reset this host anyway, use --force" + risk)
  }
}
