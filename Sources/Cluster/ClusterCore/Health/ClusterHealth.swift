import Base

/// The health checks: a pure function from a snapshot to findings, with root causes first.
///
/// `keelson status`, `doctor` and `hosts`, the dashboard and the built-in alerts all use it.
public struct ClusterHealth: Sendable {
  public let snapshot: HealthSnapshot
  public let store: StoreHealth
  /// All findings in order, including consequences.
  public private(set) var allFindings: [HealthFinding] = []
  /// The clock offset of the median host, which counts as the correct time.
  let medianClockOffset: Int64

  public init(_ snapshot: HealthSnapshot) {
    var snapshot = snapshot
    for index in snapshot.hosts.indices where snapshot.hosts[index].nodes.isEmpty {
      snapshot.hosts[index].nodes = snapshot.hosts[index].report?.nodes ?? []
    }
    self.snapshot = snapshot
    // If only the local host cannot reach a member, use the report from the member's own host. Do
    // the same for a slow member on an overloaded host, because that host waits longer for it.
    let members = snapshot.members.map { member in
      let report = snapshot.hosts.first { $0.name == member.host }?.report
      guard member.failure != nil || !member.servesReads && report?.isOverloaded == true,
        member.host != snapshot.hosts.first?.name,
        var reported = report?.members.first(where: { $0.name == member.name && $0.failure == nil })
      else { return member }
      reported.isVoter = member.isVoter
      return reported
    }
    store = StoreHealth(
      members: members, isComplete: !snapshot.omitsOtherHosts,
      isReachable: snapshot.hosts.contains { $0.report?.reachesStore == true },
      startCommand: snapshot.startCommand)
    let offsets = snapshot.hosts.filter { $0.report != nil }.map(\.clockOffsetSeconds).sorted()
    // With an even number of hosts, use the middle value that is closer to the local clock.
    let middle = offsets.dropFirst(max(0, offsets.count - 1) / 2).prefix(2 - offsets.count % 2)
    medianClockOffset = middle.min { $0.magnitude < $1.magnitude } ?? 0
    let hostFindings = snapshot.hosts.flatMap { HostHealthCheck(host: $0, cluster: self).findings }
    let sidecarFindings = snapshot.failedSidecars.map {
      HealthFinding(
        $0.finding, subject: $0.name, "the sidecar \($0.name) is \($0.state.rawValue)",
        fix: $0.state == .unknown
          ? "its keys in the store could not be read; run 'keelson status' again"
          : ($0.state == .notResponding ? "stop it, then " : "")
            + "run 'keelson \($0.command)', or remove all sidecars with 'keelson store down'")
    }
    allFindings = HealthFinding.sortedCausesFirst(
      hostFindings + memberFindings + quorumFindings + store.alarms + store.quota + versionFindings
        + apiAddressFindings + backupFindings + sidecarFindings + addOnFindings + problemFindings
        + untestedNetworkFindings + dataFindings)
    // A host that was removed and is stopped knows nothing else about the cluster's state.
    if let local, local.report?.registration == .removed, local.report?.uptimeSeconds == nil {
      allFindings = allFindings.filter { $0.id == .hostRemoved && $0.host == local.name }
    }
    if let local, let address = local.report?.replacedBy, local.report?.uptimeSeconds == nil {
      let error = LifecycleError.hostReplaced(by: address)
      allFindings = [
        HealthFinding(.hostReplaced, host: local.name, error.message, fix: error.advice)
      ]
    }
  }

  /// The findings, excluding those that are caused by another finding.
  public var findings: [HealthFinding] { allFindings.filter { $0.cause == nil } }

  public var needsAction: Bool { findings.contains { $0.severity != .info } }

  var local: ObservedHost? { snapshot.hosts.first }
  var isSingleHost: Bool { snapshot.hosts.count == 1 && !snapshot.omitsOtherHosts }

  /// The best estimate of the current time, from the hosts' clocks.
  var now: WallTime {
    WallTime(milliseconds: (local?.report?.time.milliseconds ?? 0) + medianClockOffset * 1000)
  }

  private var untestedNetworkFindings: [HealthFinding] {
    guard snapshot.usesCNIPlugins else { return [] }
    return [
      HealthFinding(
        .podNetworkNotTested, severity: .info,
        "the pod network is not tested, because CNI plugins provide it",
        fix: "use the plugin's own monitoring, or test a connection with 'keelson net check'")
    ]
  }

  // MARK: - The store

  private var memberFindings: [HealthFinding] {
    zip(snapshot.members, store.members).compactMap { direct, member in
      let host = snapshot.hosts.first { $0.name == member.host }
      guard host?.isJoining != true || member.isVoter else { return nil }
      if let failure = member.failure {
        let process = host?.report?.components.first { $0.name == member.name }
        let state = process.flatMap { $0.state == .ready ? nil : $0.stateText }
        return HealthFinding(
          .memberDown, host: member.host, subject: member.name,
          "store member \(member.name) \(state ?? "does not respond: \(failure)")" + toleranceText,
          fix: host.map { HostHealthCheck(host: $0, cluster: self).restartAdvice(member.name) }
            ?? "start the member, or remove it with 'keelson store member remove'")
      }
      if member.isDiskStalled {
        return HealthFinding(
          .memberDown, host: member.host, subject: member.name,
          "the disk of store member \(member.name) is not responding" + toleranceText,
          fix: "check the disk of \(member.host) and its kernel log; the member recovers by itself "
            + "when the disk does")
      }
      if !member.servesReads, member.isVoter, store.hasQuorum != false {
        return HealthFinding(
          .memberIsolated, host: member.host, subject: member.name,
          "store member \(member.name) is running, but has no connection to a leader"
            + toleranceText,
          fix: "check that the other members are running, and that TCP port 2380 is open between "
            + "\(member.host) and the other store hosts in both directions")
      }
      let isSlow = host?.report?.isOverloaded == true && direct.failure == MemberHealth.slowResponse
      guard direct.failure != nil, !isSlow, let local, local.report?.reachesStore == true else {
        return nil
      }
      return HealthFinding(
        .storeUnreachable, host: local.name, subject: member.name,
        "\(local.name) cannot reach store member \(member.name), which is running",
        fix: "check the network and the firewalls between \(local.name) and \(direct.url)")
    }
  }

  /// The text to append to the message about a failed member. It is empty unless one more failure
  /// would lose quorum.
  var toleranceText: String {
    store.hasQuorum == true && store.failureTolerance == 0
      ? "; the store loses quorum if one more member fails" : ""
  }

  private var quorumFindings: [HealthFinding] {
    guard store.hasQuorum == false else { return [] }
    // A stopped single-host cluster needs no further explanation.
    if isSingleHost, local?.report?.uptimeSeconds == nil { return [] }
    let responding = store.members.count { $0.isVoter && $0.failure == nil }
    let required = store.voterCount / 2 + 1
    let lostMajority =
      "if a majority is permanently lost, but one member has its data, follow 'keelson help "
      + "troubleshooting'\n"
    let lostAll =
      "if no member has its data, run 'keelson restore FILE'; see 'keelson help backups'"
    let fix =
      responding >= required
      ? "open TCP port 2380 between the store hosts, and check the members' logs and disks"
      : "start the failed members; if they are running, check this host's network\n"
        + (store.voterCount > 1 ? lostMajority : "")
        + (responding == 0 ? lostAll : "")
    return [
      HealthFinding(
        .noQuorum, severity: .critical,
        "the store has no quorum and no leader: \(responding) of \(store.voterCount) members "
          + "respond, and \(required) must be connected; running pods keep running", fix: fix)
    ]
  }

  // MARK: - Versions

  private var versionFindings: [HealthFinding] {
    let known = snapshot.hosts.compactMap { host in host.version.map { (host: host, version: $0) } }
    let versions = Set(known.map(\.version)).sorted(by: VersionSkew.isOlder)
    guard versions.count > 1 else { return [] }
    let controlPlane = Set(known.filter { $0.host.roles.contains(.controlPlane) }.map(\.version))
      .sorted(by: VersionSkew.isOlder)
    let unsupported = known.compactMap { host, version -> HealthFinding? in
      // If two servers are incompatible, report the older one, because it must be upgraded.
      let others = controlPlane.filter { !host.roles.isServer || VersionSkew.isOlder(version, $0) }
      let tooNew = host.roles.contains(.controlPlane) ? [] : controlPlane.prefix(1)
      let other = (others + tooNew).last {
        VersionSkew.skewViolation(to: version, roles: host.roles, controlPlane: $0) != nil
      }
      guard let other else { return nil }
      let fix =
        if [version, other].contains(where: VersionSkew.isTooOld) {
          VersionSkew.offlineUpgradeAdvice
        } else if VersionSkew.isOlder(version, other) {
          "install a newer version on \(host.name), and run 'keelson upgrade' there"
        } else {
          "upgrade the control plane hosts, or roll back \(host.name): 'keelson help upgrades'"
        }
      return HealthFinding(
        .versionSkew, host: host.name,
        "\(host.name) has version \(version), which is not supported with control plane version "
          + other,
        fix: fix)
    }
    guard unsupported.isEmpty else { return unsupported }
    return [
      HealthFinding(
        .versionsDiffer, severity: .info,
        "the hosts run the versions \(versions.joined(separator: ", "))",
        fix: "to finish an upgrade, run 'keelson upgrade' on the remaining hosts")
    ]
  }

  // MARK: - The API virtual IP

  var apiAddressHolders: [String] {
    snapshot.hosts.filter { $0.report?.holdsAPIAddress == true }.map(\.name)
  }

  private var apiAddressFindings: [HealthFinding] {
    guard let api = snapshot.apiAddress else { return [] }
    let holders = apiAddressHolders.joined(separator: ", ")
    if apiAddressHolders.count > 1 {
      return [
        HealthFinding(
          .apiAddressConflict, "the API virtual IP \(api.address) is on several hosts: \(holders)",
          fix: "open UDP port 6444 between the control plane hosts")
      ]
    }
    guard !api.responds else { return [] }
    // A host that has lost its own address cannot check the virtual IP.
    if local?.report?.hasAddress == false { return [] }
    return [
      HealthFinding(
        .apiAddressDown, severity: .critical,
        "the API virtual IP \(api.address) does not respond; "
          + (holders.isEmpty ? "no reachable host holds it" : "it is on \(holders)"),
        fix: holders.isEmpty
          ? "a control plane host takes the address when its host agent, its API server and the "
            + "store work; fix these first"
          : "check that the network delivers ARP and TCP port 6443 for this address, and that no "
            + "other machine uses it")
    ]
  }
}
