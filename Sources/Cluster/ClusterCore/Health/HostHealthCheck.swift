import Base

/// The health checks of one host.
struct HostHealthCheck {
  private(set) var findings: [HealthFinding] = []
  private let host: ObservedHost
  private let cluster: ClusterHealth

  /// The maximum clock skew. It is below the one minute by which a clock can be set back without
  /// affecting certificates.
  private static let clockSkewSecondsMax: UInt64 = 30

  init(of host: ObservedHost, in cluster: ClusterHealth) {
    self.host = host
    self.cluster = cluster
    for node in host.nodes { check(node) }
    if host.isJoining {
      add(
        .hostJoining, severity: .info, "\(host.name) has not finished joining the cluster",
        fix: "if 'keelson join' was interrupted, run 'keelson up' on \(host.name)\n"
          + "after a restore, run 'keelson up --server ADDRESS' there, with the address of the "
          + "restored host")
    }
    if let report = host.report { check(report) } else { checkWithoutReport() }
  }

  private var onHost: String { cluster.onHost(host) }
  private var startFix: String { "run '\(cluster.snapshot.startCommand)'\(onHost)" }

  private mutating func add(
    _ id: HealthFinding.ID, severity: HealthFinding.Severity = .warning, subject: String = "",
    _ message: String, fix: String
  ) {
    findings.append(
      HealthFinding(id, severity: severity, host: host.name, subject: subject, message, fix: fix))
  }

  // MARK: - A host without a report

  /// Evaluates a host whose agent did not report, from its store member and its node's heartbeat.
  private mutating func checkWithoutReport() {
    let member = cluster.store.members.first { $0.host == host.name }
    let heartbeat = host.nodes.first.map { $0.hasHeartbeat && !$0.isShuttingDown }
    // A node's heartbeat key remains for a few seconds after its host fails, so the member's state
    // takes precedence.
    let isAlive = member.map { $0.failure == nil } ?? heartbeat
    let isControlPlane = host.roles.contains(.controlPlane)
    let isDown = isAlive == false || isAlive == nil && isControlPlane
    let title = "\(host.name) (\(host.address))"
    let tolerance = member?.isVoter == true ? cluster.store.toleranceText : ""
    switch host.response {
    case .refused where isDown && heartbeat != true:
      add(
        .hostStopped, "Keelson is not running on \(title)" + tolerance,
        fix: "\(startFix)\nif the host was reinstalled, join it with a token from 'keelson token "
          + "create --replace \(host.name)'")
    case .refused, .report:
      if isControlPlane || host.version != nil { return addHostAgentDown("is not running") }
      addNotChecked("its host agent is not running", fix: "run 'keelson status' on \(host.name)")
    case .failed(let reason): addHostAgentDown("does not respond: \(reason)")
    case .unreachable(let reason) where isDown:
      add(
        .hostUnreachable, "host \(title) is unreachable: \(reason)" + tolerance,
        fix: "start the host and check its network; if it is running, run 'keelson status' there\n"
          + lostHostFix)
    case .unreachable(let reason) where host.isKubeletPortUnreachable && heartbeat == true:
      add(
        .hostUnreachable, "host \(title) is unreachable: \(reason)",
        fix: "its node sent a heartbeat recently, so the host's address may have changed; run "
          + "'keelson status' there\notherwise, check that the host is running, and open its TCP "
          + "ports 6444 and 10250")
    case .unreachable(let reason):
      let fix = "check that the host is running, and that its TCP port 6444 is open to this host"
      guard isControlPlane else { return addNotChecked(reason, fix: fix) }
      add(
        .hostAgentDown, subject: "keeper", "the host agent on \(title) is unreachable: \(reason)",
        fix: fix)
    }
  }

  /// The advice for a permanently lost host. Removing a host requires a control plane host and a
  /// quorum.
  private var lostHostFix: String {
    let controlPlane = cluster.snapshot.hosts.first { other in
      if case .unreachable = other.response { false } else { other.roles.contains(.controlPlane) }
    }
    guard let controlPlane else {
      return "if every control plane host is permanently lost, run 'keelson restore FILE' on a new "
        + "host; see 'keelson help backups'"
    }
    let first = cluster.store.hasQuorum == false ? "first recover the quorum, then " : ""
    return "if it is permanently lost, \(first)run 'keelson hosts remove \(host.name)'"
      + (controlPlane.name == cluster.local?.name ? "" : " on \(controlPlane.name)")
  }

  private mutating func addHostAgentDown(_ state: String) {
    add(
      .hostAgentDown, subject: "keeper",
      "the host agent\(onHost) \(state); the host's other components were not checked",
      fix: cluster.restartAdvice("keeper", on: host))
  }

  private mutating func addNotChecked(_ reason: String, fix: String) {
    let node = host.roles.contains(.node) && host.nodes.isEmpty ? "node, " : ""
    let items = "the \(node)components, disk, clock and certificates of \(host.name)"
    add(.notChecked, severity: .info, "could not check \(items): \(reason)", fix: fix)
  }

  // MARK: - A host's report

  private mutating func check(_ report: HostHealth) {
    checkMembership(report)
    checkCertificates(report)
    for disk in report.disks { check(disk) }
    for component in report.components { check(component, in: report.directory) }
    for item in report.degradations {
      let severity: HealthFinding.Severity = item.isFault ? .warning : .info
      add(.componentDegraded, severity: severity, item.message + onHost, fix: item.fix)
    }
    let skew = cluster.clockSkew(of: host)
    if skew.magnitude > Self.clockSkewSecondsMax {
      add(
        .clockSkew,
        "the clock of \(host.name) is \(UnitFormatter.formatDuration(seconds: abs(skew))) "
          + "\(skew > 0 ? "ahead of" : "behind") the other hosts",
        fix: "synchronize the clocks, for example with systemd-timesyncd or chrony")
    }
    if report.isHistoryFailing {
      add(
        .historyFailing, "the cluster history is not being recorded\(onHost)",
        fix: "fix the error that 'keelson history' or the API server's log shows")
    }
    if report.unreadableKeys > 0 {
      add(
        .unreadableKeys,
        "Unreadable keys in the store: \(report.unreadableKeys). The API server's log on "
          + "\(host.name) lists them", fix: "restore or delete them: 'keelson help apiserver'")
    }
  }

  private mutating func checkMembership(_ report: HostHealth) {
    if report.uptimeSeconds == nil {
      let isOutage = cluster.isSingleHost && cluster.store.hasQuorum != true
      add(
        .hostStopped, severity: isOutage ? .critical : .warning,
        "the cluster supervisor is not running\(onHost)", fix: startFix)
    }
    if let pid = report.hungSupervisorPID {
      add(
        .supervisorHung,
        "the cluster supervisor\(onHost) does not respond, so it restarts no processes, renews "
          + "no certificates and takes no backups",
        fix: "run 'kill -KILL \(pid)'\(onHost), then '\(cluster.snapshot.startCommand)'; the "
          + "other processes keep running")
    }
    if !report.hasAddress {
      add(
        .addressChanged, "\(host.name) no longer has its address \(host.address)",
        fix: "restore the address, or run 'keelson up --address NEW_ADDRESS' on that host")
    }
    if report.registration == .removed {
      add(
        .hostRemoved, "\(host.name) was removed from the cluster",
        fix: "run 'keelson reset --force'\(onHost), then join again")
    } else if report.registration == .missing {
      add(.hostNotRegistered, "\(host.name) is missing from the host list", fix: startFix)
    }
    if !report.reachesStore, !cluster.isSingleHost {
      add(
        .storeUnreachable, "\(host.name) cannot reach the store",
        fix: "check that a majority of the members is running, and that \(host.name) can connect "
          + "to TCP port \(host.roles.isServer ? 2379 : 2381) of the store hosts")
    }
  }

  private mutating func check(_ disk: HostHealth.Disk) {
    let title = "the disk of \(disk.path)\(onHost)"
    let recovery = "the components recover automatically"
    if let failure = disk.failure {
      add(
        .diskReadOnly, subject: disk.path, "\(title) is not writable: \(failure)",
        fix: "look for disk errors with 'dmesg'\(onHost), repair the file system, and reboot")
    } else if disk.lacksInodes {
      add(
        .diskFull, subject: disk.path, "\(title) has no free inodes",
        fix: "delete files\(onHost); 'df -i' shows the inodes; \(recovery)")
    } else if disk.isAlmostFull {
      let free = UnitFormatter.formatUsage(disk.availableBytes, of: disk.totalBytes)
      add(
        disk.isFull ? .diskFull : .diskAlmostFull, subject: disk.path,
        "\(title) is \(disk.isFull ? "full" : "almost full"): \(free) free",
        fix: "free up disk space\(onHost); \(recovery)")
    }
  }

  /// Adds at most one finding, because certificates usually expire together.
  private mutating func checkCertificates(_ report: HostHealth) {
    let now = report.time
    let invalid = report.certificates.filter { $0.lifetime?.state(at: now).isUsable != true }
    let overdue = report.certificates.filter { $0.lifetime?.state(at: now) == .expiring }
    let group = invalid.isEmpty ? overdue : invalid
    let first = group.min { $0.lifetime?.end ?? now < $1.lifetime?.end ?? now }
    guard let first else { return }
    let state = first.lifetime.map {
      switch $0.state(at: now) {
      case .notYetValid: "is not valid yet"
      case .expired: "expired at \($0.end.rfc3339)"
      case .valid, .expiring: "expires in \($0.end.timeText(since: now)) and was not renewed"
      }
    }
    let title = "the \(first.isCA ? "CA" : "certificate") \(first.name)\(onHost)"
    let more = group.count > 1 ? "; 'keelson certs' lists \(group.count - 1) more" : ""
    add(
      invalid.isEmpty ? .certificateExpiring : .certificateInvalid, subject: first.name,
      "\(title) \(state ?? "is missing or damaged")\(more)",
      fix: "check the clock, then run 'keelson certs renew'\(onHost)"
        + (first.isCA ? "\nif the CA is not replaced, see 'keelson help pki'" : ""))
  }

  // MARK: - Components and nodes

  private mutating func check(_ component: HostHealth.Component, in directory: String) {
    let name = component.name
    for problem in component.problems {
      add(
        .networkProblem, subject: name, "\(name)\(onHost): \(problem)",
        fix: "see \(directory)/logs/\(name).log and 'keelson help networking'")
    }
    // `ClusterHealth` evaluates the members.
    guard let (id, title) = component.kind.finding else { return }
    let isSilent =
      id == .nodeAgentDown && host.nodes.contains { $0.name == name && !$0.hasHeartbeat }
    let silence = isSilent ? "is running, but sends no heartbeats" : nil
    guard let state = component.problemText ?? silence else { return }
    add(
      id, subject: name, "\(title) \(name)\(onHost) \(state)",
      fix: (component.state == .crashLooping ? "" : "unless it is only starting, ")
        + cluster.restartAdvice(name, on: host))
  }

  private mutating func check(_ node: NodeHealth) {
    let name = node.name
    guard node.hasHeartbeat else {
      let fix = cluster.restartAdvice(name, on: host)
      return add(.nodeNotReady, subject: name, "node \(name) sends no heartbeats", fix: fix)
    }
    if let reason = node.notReady {
      add(
        .nodeNotReady, subject: name, "node \(name) is not ready: \(reason)",
        fix: node.isShuttingDown
          ? "if 'keelson down' was interrupted, \(startFix)\notherwise, see 'keelson help nodes'"
          : "run 'keelson why node/\(name)', and see 'keelson help nodes'")
    }
    if let reason = node.containerFailure {
      add(
        .containersUnavailable, subject: name, "node \(name) cannot start containers: \(reason)",
        fix: "fix this\(onHost), then run 'keelson up'")
    }
    let resources = ["DiskPressure": "disk space or inodes", "MemoryPressure": "memory"]
    for pressure in node.pressures {
      add(
        .nodePressure, subject: "\(name)/\(pressure)",
        "node \(name) has the condition \(pressure), so it evicts pods and rejects new ones",
        fix: "free up \(resources[pressure] ?? "process IDs")\(onHost); by default, the condition "
          + "clears 5 minutes later")
    }
  }
}

extension HostHealth.Component {
  /// The state as text that follows the component's name in a message, or nil if it is ready.
  var problemText: String? {
    let detail = detail.isEmpty ? "" : ": \(detail)"
    return switch state {
    case .ready: nil
    case .notReady: "is not ready" + detail
    case .notResponding: "does not respond" + detail
    case .notRunning: "is not running" + detail
    case .crashLooping: "is crash looping" + detail
    }
  }
}

extension HostHealth.Component.Kind {
  fileprivate var finding: (id: HealthFinding.ID, title: String)? {
    switch self {
    case .member: nil
    case .hostAgent: (.hostAgentDown, "the host agent")
    case .apiServer: (.apiServerDown, "the API server")
    case .controllerManager: (.controllerManagerDown, "the controller manager")
    case .scheduler: (.schedulerDown, "the scheduler")
    case .nodeAgent: (.nodeAgentDown, "the node agent")
    case .proxy: (.proxyDown, "the proxy")
    case .dns: (.dnsDown, "the DNS server")
    case .addOn: (.addOnDown, "the add-on process")
    }
  }
}
