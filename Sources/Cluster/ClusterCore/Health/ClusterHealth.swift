import Base

/// The health checks: a pure function from a snapshot to findings, with root causes first.
///
/// `keelson status`, `doctor` and `hosts`, the dashboard and the built-in alerts all use it.
public struct ClusterHealth: Sendable {
  public let snapshot: HealthSnapshot
  public let store: StoreHealth
  /// All findings in order, including consequences.
  public internal(set) var allFindings: [HealthFinding] = []
  /// The clock offset of the median host, which counts as the correct time.
  private let medianClockOffset: Int64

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

    allFindings = snapshot.hosts.flatMap { HostHealthCheck(of: $0, in: self).findings }
    checkStore()
    checkVersions()
    checkAPIAddress()
    checkBackups()
    checkSidecars()
    checkReconcilers()
    checkAddOns()
    checkReportedProblems()
    checkData()
    checkNodeObjects()
    allFindings = HealthFinding.sortedCausesFirst(allFindings)
    // A stopped host that was removed or replaced knows nothing else about the cluster's state.
    guard let local, let report = local.report, report.uptimeSeconds == nil else { return }
    if let error = report.replacedBy.map({ LifecycleError.hostReplaced(by: $0) }) {
      allFindings = []
      add(.hostReplaced, host: local.name, error.message, fix: error.advice)
    } else if report.registration == .removed {
      allFindings.removeAll { $0.id != .hostRemoved || $0.host != local.name }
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

  func host(named name: String) -> ObservedHost? { snapshot.hosts.first { $0.name == name } }

  /// The seconds by which a host's clock is ahead of the correct time.
  func clockSkew(of host: ObservedHost) -> Int64 { host.clockOffsetSeconds - medianClockOffset }

  /// Returns " on NAME", unless the cluster has only one host.
  func onHost(_ host: ObservedHost) -> String { isSingleHost ? "" : " on \(host.name)" }

  func restartAdvice(_ process: String, on host: ObservedHost) -> String {
    let log = (host.report.map { $0.directory + "/" } ?? "") + "logs/\(process).log"
    return "fix the error in \(log)\(onHost(host)), then run '\(snapshot.startCommand)'"
      + (isSingleHost ? "" : " there")
  }

  mutating func add(
    _ id: HealthFinding.ID, severity: HealthFinding.Severity = .warning, host: String = "",
    subject: String = "", _ message: String, fix: String
  ) {
    allFindings.append(
      HealthFinding(id, severity: severity, host: host, subject: subject, message, fix: fix))
  }

  // MARK: - The store

  private mutating func checkStore() {
    for (direct, member) in zip(snapshot.members, store.members) { check(member, seenAs: direct) }
    allFindings += store.alarms + store.quota
    // A stopped single-host cluster needs no further explanation.
    guard store.hasQuorum == false, !isSingleHost || local?.report?.uptimeSeconds != nil else {
      return
    }
    let responding = store.members.count { $0.isVoter && $0.failure == nil }
    let lostMajority =
      "if a majority is permanently lost, but one member has its data, follow 'keelson help "
      + "troubleshooting'\n"
    let lostAll =
      "if no member has its data, run 'keelson restore FILE'; see 'keelson help backups'"
    add(
      .noQuorum, severity: .critical,
      "the store has no quorum and no leader: \(responding) of \(store.voterCount) members "
        + "respond, and \(store.majority) must be connected; running pods keep running",
      fix: responding >= store.majority
        ? "open TCP port 2380 between the store hosts, and check the members' logs and disks"
        : "start the failed members; if they are running, check this host's network\n"
          + (store.voterCount > 1 ? lostMajority : "") + (responding == 0 ? lostAll : ""))
  }

  /// `direct` is the result of the local host's own query.
  private mutating func check(_ member: MemberHealth, seenAs direct: MemberHealth) {
    let host = host(named: member.host)
    guard host?.isJoining != true || member.isVoter else { return }
    let isSlow = host?.report?.isOverloaded == true && direct.failure == MemberHealth.slowResponse
    if let failure = member.failure {
      let process = host?.report?.components.first { $0.name == member.name }
      let state = process?.problemText ?? "does not respond: \(failure)"
      add(
        .memberDown, host: member.host, subject: member.name,
        "store member \(member.name) \(state)" + store.toleranceText,
        fix: host.map { restartAdvice(member.name, on: $0) }
          ?? "start the member, or remove it with 'keelson store member remove'")
    } else if member.isDiskStalled {
      add(
        .memberDown, severity: store.isBlockedByDisks ? .critical : .warning, host: member.host,
        subject: member.name,
        "the disk of store member \(member.name) is not responding" + store.toleranceText,
        fix: "check the disk of \(member.host) and its kernel log; the member recovers by itself "
          + "when the disk does")
    } else if !member.servesReads, member.isVoter, store.hasQuorum != false {
      add(
        .memberIsolated, host: member.host, subject: member.name,
        "store member \(member.name) is running, but has no connection to a leader"
          + store.toleranceText,
        fix: "check that the other members are running, and that TCP port 2380 is open between "
          + "\(member.host) and the other store hosts in both directions")
    } else if direct.failure != nil, !isSlow, let local, local.report?.reachesStore == true {
      add(
        .storeUnreachable, host: local.name, subject: member.name,
        "\(local.name) cannot reach store member \(member.name), which is running",
        fix: "check the network and the firewalls between \(local.name) and \(direct.url)")
    }
  }

  // MARK: - Versions

  private mutating func checkVersions() {
    let versions = Set(snapshot.hosts.compactMap(\.version)).sorted(by: VersionSkew.isOlder)
    guard versions.count > 1 else { return }
    let controlPlane = versions.filter { version in
      snapshot.hosts.contains { $0.roles.contains(.controlPlane) && $0.version == version }
    }
    for host in snapshot.hosts {
      guard let version = host.version else { continue }
      // If two servers are incompatible, report the older one, because it must be upgraded.
      let others = controlPlane.filter { !host.roles.isServer || VersionSkew.isOlder(version, $0) }
      let tooNew = host.roles.contains(.controlPlane) ? [] : controlPlane.prefix(1)
      let other = (others + tooNew).last {
        VersionSkew.skewViolation(to: version, roles: host.roles, controlPlane: $0) != nil
      }
      guard let other else { continue }
      let upgrade =
        VersionSkew.isOlder(version, other)
        ? "install a newer version on \(host.name), and run 'keelson upgrade' there"
        : "upgrade the control plane hosts, or roll back \(host.name): 'keelson help upgrades'"
      add(
        .versionSkew, host: host.name,
        "\(host.name) has version \(version), which is not supported with control plane version "
          + other,
        fix: [version, other].contains(where: VersionSkew.isTooOld)
          ? VersionSkew.offlineUpgradeAdvice : upgrade)
    }
    guard !allFindings.contains(where: { $0.id == .versionSkew }) else { return }
    add(
      .versionsDiffer, severity: .info,
      "the hosts run the versions \(versions.joined(separator: ", "))",
      fix: "to finish an upgrade, run 'keelson upgrade' on the remaining hosts")
  }

  // MARK: - The API virtual IP

  var apiAddressHolders: [String] {
    snapshot.hosts.filter { $0.report?.holdsAPIAddress == true }.map(\.name)
  }

  private mutating func checkAPIAddress() {
    guard let (address, responds) = snapshot.apiAddress else { return }
    let holders = apiAddressHolders.joined(separator: ", ")
    if apiAddressHolders.count > 1 {
      return add(
        .apiAddressConflict, "the API virtual IP \(address) is on several hosts: \(holders)",
        fix: "open UDP port 6444 between the control plane hosts")
    }
    // A host that has lost its own address cannot check the virtual IP.
    guard !responds, local?.report?.hasAddress != false else { return }
    add(
      .apiAddressDown, severity: .critical,
      "the API virtual IP \(address) does not respond; "
        + (holders.isEmpty ? "no reachable host holds it" : "it is on \(holders)"),
      fix: holders.isEmpty
        ? "a control plane host takes the address when its host agent, its API server and the "
          + "store work; fix these first"
        : "check that the network delivers ARP and TCP port 6443 for this address, and that no "
          + "other machine uses it")
  }
}
