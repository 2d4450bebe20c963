import Base

/// The health checks of one host.
struct HostHealthCheck {
  let host: ObservedHost
  let cluster: ClusterHealth

  /// The maximum clock skew. It is below the one minute by which a clock can be set back without
  /// affecting certificates.
  private static let clockSkewSecondsMax: UInt64 = 30

  var findings: [HealthFinding] {
    var result = host.nodes.flatMap(findings(of:))
    if host.isJoining {
      result.append(
        makeFinding(
          .hostJoining, severity: .info, "\(host.name) has not finished joining the cluster",
          fix: "if 'keelson join' was interrupted, run 'keelson up' on \(host.name)\n"
            + "after a restore, run 'keelson up --server ADDRESS' there, with the address of the "
            + "restored host"))
    }
    guard let report = host.report else { return [findingWithoutReport] + result }
    result += membershipFindings(report) + clockFindings + report.disks.compactMap(finding(of:))
    result += certificateFindings(report) + report.components.flatMap { findings(of: $0, report) }
    result += report.degradations.map {
      makeFinding(
        .componentDegraded, severity: $0.isFault ? .warning : .info, $0.message + onHost,
        fix: $0.fix)
    }
    if report.isHistoryFailing {
      result.append(
        makeFinding(
          .historyFailing, "the cluster history is not being recorded\(onHost)",
          fix: "fix the error that 'keelson history' or the API server's log shows"))
    }
    if report.unreadableKeys > 0 {
      result.append(
        makeFinding(
          .unreadableKeys,
          "Unreadable keys in the store: \(report.unreadableKeys). The API server's log on "
            + "\(host.name) lists them", fix: "restore or delete them: 'keelson help apiserver'"))
    }
    return result
  }

  private func makeFinding(
    _ id: HealthFinding.ID, severity: HealthFinding.Severity = .warning, subject: String = "",
    _ message: String, fix: String
  ) -> HealthFinding {
    HealthFinding(id, severity: severity, host: host.name, subject: subject, message, fix: fix)
  }

  /// " on NAME", unless the cluster has only one host.
  private var onHost: String { cluster.isSingleHost ? "" : " on \(host.name)" }
  private var startFix: String { "run '\(cluster.snapshot.startCommand)'\(onHost)" }

  func restartAdvice(_ process: String) -> String {
    let log = (host.report.map { $0.directory + "/" } ?? "") + "logs/\(process).log"
    return "fix the error in \(log)\(onHost), then run '\(cluster.snapshot.startCommand)'"
      + (onHost.isEmpty ? "" : " there")
  }

  // MARK: - Host checks

  /// Evaluates a host whose agent did not report, from its store member and its node's heartbeat.
  private var findingWithoutReport: HealthFinding {
    let member = cluster.store.members.first { $0.host == host.name }
    let heartbeat = host.nodes.first.map { $0.hasHeartbeat && !$0.isShuttingDown }
    // A node's heartbeat key remains for a few seconds after its host fails, so the member's state
    // takes precedence.
    let isAlive = member.map { $0.failure == nil } ?? heartbeat
    let isControlPlane = host.roles.contains(.controlPlane)
    let title = "\(host.name) (\(host.address))"
    let tolerance = member?.isVoter == true ? cluster.toleranceText : ""
    switch host.response {
    case .refused
    where isAlive != true && heartbeat != true && (isAlive == false || isControlPlane):
      return makeFinding(
        .hostStopped, "Keelson is not running on \(title)" + tolerance,
        fix: "\(startFix)\nif the host was reinstalled, join it with a token from 'keelson token "
          + "create --replace \(host.name)'")
    case .refused, .report:
      if isControlPlane || host.version != nil { return hostAgentDownFinding("is not running") }
      return notCheckedFinding("its host agent is not running", fix: "")
    case .failed(let reason): return hostAgentDownFinding("does not respond: \(reason)")
    case .unreachable(let reason) where isAlive == false || isAlive == nil && isControlPlane:
      return makeFinding(
        .hostUnreachable, "host \(title) is unreachable: \(reason)" + tolerance,
        fix: "start the host and check its network; if it is running, run 'keelson status' there\n"
          + lostHostFix)
    case .unreachable(let reason) where host.isKubeletPortUnreachable && heartbeat == true:
      return makeFinding(
        .hostUnreachable, "host \(title) is unreachable: \(reason)",
        fix: "its node sent a heartbeat recently, so the host's address may have changed; run "
          + "'keelson status' there\notherwise, check that the host is running, and open its TCP "
          + "ports 6444 and 10250")
    case .unreachable(let reason):
      let fix = "check that the host is running, and that its TCP port 6444 is open to this host"
      guard isControlPlane else { return notCheckedFinding(reason, fix: fix) }
      return makeFinding(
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

  private func hostAgentDownFinding(_ state: String) -> HealthFinding {
    makeFinding(
      .hostAgentDown, subject: "keeper",
      "the host agent\(onHost) \(state); the host's other components were not checked",
      fix: restartAdvice("keeper"))
  }

  private func notCheckedFinding(_ reason: String, fix: String) -> HealthFinding {
    let node = host.roles.contains(.node) && host.nodes.isEmpty ? "node, " : ""
    return makeFinding(
      .notChecked, severity: .info,
      "could not check the \(node)components, disk, clock and certificates of \(host.name): "
        + reason, fix: fix.isEmpty ? "run 'keelson status' on \(host.name)" : fix)
  }

  private func membershipFindings(_ report: HostHealth) -> [HealthFinding] {
    var result: [HealthFinding] = []
    if report.uptimeSeconds == nil {
      result.append(
        makeFinding(
          .hostStopped,
          severity: cluster.isSingleHost && cluster.store.hasQuorum != true ? .critical : .warning,
          "the cluster supervisor is not running\(onHost)", fix: startFix))
    }
    if let pid = report.hungSupervisorPID {
      result.append(
        makeFinding(
          .supervisorHung,
          "the cluster supervisor\(onHost) does not respond, so it restarts no processes, renews "
            + "no certificates and takes no backups",
          fix: "run 'kill -KILL \(pid)'\(onHost), then '\(cluster.snapshot.startCommand)'; the "
            + "other processes keep running"))
    }
    if !report.hasAddress {
      result.append(
        makeFinding(
          .addressChanged, "\(host.name) no longer has its address \(host.address)",
          fix: "restore the address, or run 'keelson up --address NEW_ADDRESS' on that host"))
    }
    if report.registration == .removed {
      result.append(
        makeFinding(
          .hostRemoved, "\(host.name) was removed from the cluster",
          fix: "run 'keelson reset --force'\(onHost), then join again"))
    } else if report.registration == .missing {
      result.append(
        makeFinding(.hostNotRegistered, "\(host.name) is missing from the host list", fix: startFix)
      )
    }
    if !report.reachesStore, !cluster.isSingleHost {
      result.append(
        makeFinding(
          .storeUnreachable, "\(host.name) cannot reach the store",
          fix: "check that a majority of the members is running, and that \(host.name) can connect "
            + "to TCP port \(host.roles.isServer ? 2379 : 2381) of the store hosts"))
    }
    return result
  }

  private var clockFindings: [HealthFinding] {
    let offset = host.clockOffsetSeconds - cluster.medianClockOffset
    guard offset.magnitude > Self.clockSkewSecondsMax else { return [] }
    return [
      makeFinding(
        .clockSkew,
        "the clock of \(host.name) is \(UnitFormatter.formatDuration(seconds: abs(offset))) "
          + "\(offset > 0 ? "ahead of" : "behind") the other hosts",
        fix: "synchronize the clocks, for example with systemd-timesyncd or chrony")
    ]
  }

  private func finding(of disk: HostHealth.Disk) -> HealthFinding? {
    let title = "the disk of \(disk.path)\(onHost)"
    if let failure = disk.failure {
      return makeFinding(
        .diskReadOnly, subject: disk.path, "\(title) is not writable: \(failure)",
        fix: "look for disk errors with 'dmesg'\(onHost), repair the file system, and reboot")
    }
    if disk.lacksInodes {
      return makeFinding(
        .diskFull, subject: disk.path, "\(title) has no free inodes",
        fix: "delete files\(onHost); 'df -i' shows the inodes; the components recover automatically"
      )
    }
    guard disk.isAlmostFull else { return nil }
    return makeFinding(
      disk.isFull ? .diskFull : .diskAlmostFull, subject: disk.path,
      "\(title) is \(disk.isFull ? "full" : "almost full"): "
        + "\(UnitFormatter.formatBytes(disk.availableBytes)) of \(UnitFormatter.formatBytes(disk.totalBytes)) free",
      fix: "free up disk space\(onHost); the components recover automatically")
  }

  // MARK: - Certificates

  /// Returns one finding for each kind of problem, because certificates usually expire together.
  private func certificateFindings(_ report: HostHealth) -> [HealthFinding] {
    let now = report.time
    let invalid = report.certificates.filter { $0.lifetime?.state(at: now).isUsable != true }
    let overdue = report.certificates.filter { $0.lifetime?.state(at: now) == .expiring }
    return [(HealthFinding.ID.certificateInvalid, invalid), (.certificateExpiring, overdue)]
      .compactMap { id, group in
        guard id == .certificateInvalid || invalid.isEmpty,
          let first = group.min(by: { $0.lifetime?.end ?? now < $1.lifetime?.end ?? now })
        else { return nil }
        let state: String =
          switch first.lifetime {
          case nil: "is missing or damaged"
          case let lifetime? where lifetime.startsInFuture(at: now): "is not valid yet"
          case let lifetime? where lifetime.end <= now: "expired at \(lifetime.end.rfc3339)"
          case let lifetime?:
            "expires in \(UnitFormatter.formatDuration(seconds: (lifetime.end.milliseconds - now.milliseconds) / 1000))"
              + " and was not renewed"
          }
        let more = group.count > 1 ? "; 'keelson certs' lists \(group.count - 1) more" : ""
        return makeFinding(
          id, subject: first.name,
          "the \(first.isCA ? "CA" : "certificate") \(first.name)\(onHost) \(state)\(more)",
          fix: "check the clock, then run 'keelson certs renew'\(onHost)"
            + (first.isCA ? "\nif the CA is not replaced, see 'keelson help pki'" : ""))
      }
  }

  // MARK: - Components and nodes

  private func findings(of component: HostHealth.Component, _ report: HostHealth) -> [HealthFinding]
  {
    var result = component.problems.map {
      makeFinding(
        .networkProblem, subject: component.name, "\(component.name)\(onHost): \($0)",
        fix: "see \(report.directory)/logs/\(component.name).log and 'keelson help networking'")
    }
    // `ClusterHealth` evaluates the members.
    guard let (id, title) = component.kind.finding else { return result }
    let lacksHeartbeat = host.nodes.contains { $0.name == component.name && !$0.hasHeartbeat }
    let state =
      component.state != .ready
      ? component.stateText
      : id == .nodeAgentDown && lacksHeartbeat ? "is running, but sends no heartbeats" : nil
    if let state {
      result.append(
        makeFinding(
          id, subject: component.name, "\(title) \(component.name)\(onHost) \(state)",
          fix: (component.state == .crashLooping ? "" : "unless it is only starting, ")
            + restartAdvice(component.name)))
    }
    return result
  }

  private func findings(of node: NodeHealth) -> [HealthFinding] {
    guard node.hasHeartbeat else {
      return [
        makeFinding(
          .nodeNotReady, subject: node.name, "node \(node.name) sends no heartbeats",
          fix: restartAdvice(node.name))
      ]
    }
    let notReady = node.notReady.map {
      makeFinding(
        .nodeNotReady, subject: node.name, "node \(node.name) is not ready: \($0)",
        fix: node.isShuttingDown
          ? "if 'keelson down' was interrupted, \(startFix)\notherwise, see 'keelson help nodes'"
          : "run 'keelson why node/\(node.name)', and see 'keelson help nodes'")
    }
    let containers = node.containerFailure.map {
      makeFinding(
        .containersUnavailable, subject: node.name,
        "node \(node.name) cannot start containers: \($0)",
        fix: "fix this\(onHost), then run 'keelson up'")
    }
    return [notReady, containers].compactMap(\.self)
      + node.pressures.map { pressure in
        let resource =
          ["DiskPressure": "disk space or inodes", "MemoryPressure": "memory"][pressure]
          ?? "process IDs"
        return makeFinding(
          .nodePressure, subject: "\(node.name)/\(pressure)",
          "node \(node.name) has the condition \(pressure), so it evicts pods and rejects new ones",
          fix: "free up \(resource)\(onHost); by default, the condition clears 5 minutes later")
      }
  }
}

extension HostHealth.Component {
  /// The state as text that follows the component's name in a message.
  var stateText: String {
    let text =
      switch state {
      case .ready: "is ready"
      case .notReady: "is not ready"
      case .notResponding: "does not respond"
      case .notRunning: "is not running"
      case .crashLooping: "is crash looping"
      }
    return detail.isEmpty ? text : "\(text): \(detail)"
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
