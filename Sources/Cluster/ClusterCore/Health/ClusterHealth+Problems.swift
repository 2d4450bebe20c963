import Base

/// The findings for the problems that the components report themselves.
extension ClusterHealth {
  private struct ProblemReport {
    let host: ObservedHost
    let component: String
    let problem: OperationalProblem

    /// The key by which duplicate reports are merged into one finding.
    var identity: [String] {
      guard problem.subject.isEmpty else { return [problem.kind.rawValue, problem.subject] }
      return [
        problem.kind == .other ? problem.message : problem.kind.rawValue, host.name, component,
      ]
    }
  }

  /// The time that other hosts need to detect that a host's test pods are running again.
  private static let recoverySeconds: Int64 = 20

  var problemFindings: [HealthFinding] {
    let reports = snapshot.hosts.flatMap { host in
      (host.report?.problems ?? []).map {
        ProblemReport(host: host, component: $0.component, problem: $0.problem)
      }
    }
    // Several hosts can report the same object, or the same other host.
    var seen: Set<[String]> = []
    let distinct = reports.filter { $0.problem.kind != .peerNetwork && isCurrent($0) }.filter {
      seen.insert($0.identity).inserted
    }
    let broken = Set(distinct.filter { $0.problem.kind == .podNetwork }.map(\.host.name))
    return distinct.map(finding(of:))
      + peerFindings(reports.filter { $0.problem.kind == .peerNetwork && isCurrent($0) })
      .filter { !broken.contains($0.host) }
  }

  private func finding(of report: ProblemReport) -> HealthFinding {
    let problem = report.problem
    let host = problem.kind == .peerIngress ? host(ofNode: problem.subject) : report.host
    let isAboutComponent = problem.subject.isEmpty
    let name = report.component == report.host.name ? "the node agent" : report.component
    let source = name + (isSingleHost ? "" : " on \(report.host.name)")
    let isCheck = report.component == ProcessTable.supervisorName && problem.kind != .other
    return HealthFinding(
      problem.kind.finding, host: host?.name ?? "",
      subject: isAboutComponent ? report.component : problem.subject,
      (isAboutComponent && !isCheck ? source + ": " : "") + problem.message, fix: problem.fix)
  }

  /// Returns whether a report is still relevant. A failed connection to another host is ignored if
  /// that host has no test pods, or has only just started.
  private func isCurrent(_ report: ProblemReport) -> Bool {
    guard [.peerNetwork, .peerIngress].contains(report.problem.kind) else { return true }
    guard let peer = host(ofNode: report.problem.subject) else { return false }
    switch peer.response {
    case .report(let peerReport):
      return peerReport.hasTestPods && peerReport.uptimeSeconds ?? 0 >= Self.recoverySeconds
    case .refused: return false
    case .failed, .unreachable: return true
    }
  }

  /// In a single-host cluster, all nodes are on the one host.
  private func host(ofNode name: String) -> ObservedHost? {
    isSingleHost ? local : snapshot.hosts.first { $0.name == name }
  }

  /// Groups the failed connections by the host that they have in common, and returns one finding
  /// for each such host.
  private func peerFindings(_ reports: [ProblemReport]) -> [HealthFinding] {
    var (remaining, findings) = (reports, [HealthFinding]())
    func endpointHosts(_ report: ProblemReport) -> [String] {
      [report.host.name, host(ofNode: report.problem.subject)?.name ?? ""]
    }
    func faultScore(_ host: ObservedHost) -> [Int] {
      let related = remaining.filter { endpointHosts($0).contains(host.name) }
      let isBroken = host.report?.problems.contains { $0.problem.kind == .podNetwork } ?? true
      return [
        related.isEmpty || !isBroken ? 0 : 1, Set(related.flatMap(endpointHosts)).count,
        related.count { endpointHosts($0)[1] == host.name },
      ]
    }
    while !remaining.isEmpty,
      let worst = snapshot.hosts.sorted(by: { $0.name < $1.name })
        .max(by: { faultScore($0).lexicographicallyPrecedes(faultScore($1)) })
    {
      let related = remaining.filter { endpointHosts($0).contains(worst.name) }
      remaining.removeAll { endpointHosts($0).contains(worst.name) }
      let others = Set(related.flatMap(endpointHosts)).subtracting([worst.name]).sorted()
      let summary =
        others.isEmpty
        ? "" : "pod traffic between \(worst.name) and \(others.joined(separator: ", ")) fails: "
      findings.append(
        HealthFinding(
          .podNetworkDown, host: worst.name, summary + related[0].problem.message,
          fix: related[0].problem.fix))
    }
    return findings
  }
}

extension OperationalProblem.Kind {
  fileprivate var finding: HealthFinding.ID {
    switch self {
    case .podNetwork, .peerNetwork: .podNetworkDown
    case .clusterDNS: .clusterDNSDown
    case .service: .servicesDown
    case .ingress, .peerIngress: .ingressDown
    case .servedCertificateInvalid: .servedCertificateInvalid
    case .servedCertificateExpiring: .servedCertificateExpiring
    case .certificateOrder: .certificateOrderFailed
    case .notification: .notificationsFailing
    case .ingressBackend: .backendUnreachable
    case .volumeFull: .volumeFull
    case .other: .componentProblem
    }
  }
}
