import Base

/// The findings for the problems that the components report themselves.
extension ClusterHealth {
  private typealias Report = (host: ObservedHost, component: String, problem: OperationalProblem)

  /// The time that other hosts need to detect that a host's test pods are running again.
  private static let recoverySeconds: Int64 = 20

  mutating func checkReportedProblems() {
    let reports = snapshot.hosts.flatMap { host in
      (host.report?.problems ?? []).map { Report(host, $0.component, $0.problem) }
    }.filter { isCurrent($0.problem) }
    var seen: Set<[String]> = []
    var broken: Set<String> = []
    for (reporter, component, problem) in reports where problem.kind != .peerNetwork {
      // Several hosts can report the same object, or the same other host.
      let topic = problem.kind == .other ? problem.message : problem.kind.rawValue
      let isAboutComponent = problem.subject.isEmpty
      let identity =
        isAboutComponent
        ? [topic, reporter.name, component] : [problem.kind.rawValue, problem.subject]
      guard seen.insert(identity).inserted else { continue }
      if problem.kind == .podNetwork { broken.insert(reporter.name) }
      let host = problem.kind == .peerIngress ? host(ofNode: problem.subject) : reporter
      let source = (component == reporter.name ? "the node agent" : component) + onHost(reporter)
      let isCheck = component == ProcessTable.supervisorName && problem.kind != .other
      add(
        problem.kind.finding, host: host?.name ?? "",
        subject: isAboutComponent ? component : problem.subject,
        (isAboutComponent && !isCheck ? source + ": " : "") + problem.message, fix: problem.fix)
    }
    checkConnections(reports.filter { $0.problem.kind == .peerNetwork }, except: broken)
    guard snapshot.usesCNIPlugins else { return }
    add(
      .podNetworkNotTested, severity: .info,
      "the pod network is not tested, because CNI plugins provide it",
      fix: "use the plugin's own monitoring, or test a connection with 'keelson net check'")
  }

  /// Returns whether a report is still relevant. A failed connection to another host is ignored if
  /// that host has no test pods, or has only just started.
  private func isCurrent(_ problem: OperationalProblem) -> Bool {
    guard [.peerNetwork, .peerIngress].contains(problem.kind) else { return true }
    guard let peer = host(ofNode: problem.subject) else { return false }
    switch peer.response {
    case .report(let report):
      return report.hasTestPods && report.uptimeSeconds ?? 0 >= Self.recoverySeconds
    case .refused: return false
    case .failed, .unreachable: return true
    }
  }

  /// In a single-host cluster, all nodes are on the one host.
  private func host(ofNode name: String) -> ObservedHost? {
    isSingleHost ? local : host(named: name)
  }

  /// Groups the failed connections by the host that they have in common, and adds one finding for
  /// each such host, unless it has `reported` the failure of its pod network itself.
  private mutating func checkConnections(_ reports: [Report], except reported: Set<String>) {
    var remaining = reports.map {
      (hosts: [$0.host.name, host(ofNode: $0.problem.subject)?.name ?? ""], problem: $0.problem)
    }
    func faultScore(_ host: ObservedHost) -> [Int] {
      let related = remaining.map(\.hosts).filter { $0.contains(host.name) }
      let isBroken = host.report?.problems.contains { $0.problem.kind == .podNetwork } ?? true
      return [
        related.isEmpty || !isBroken ? 0 : 1, Set(related.joined()).count,
        related.count { $0[1] == host.name },
      ]
    }
    while !remaining.isEmpty,
      let worst = snapshot.hosts.sorted(by: { $0.name < $1.name })
        .max(by: { faultScore($0).lexicographicallyPrecedes(faultScore($1)) })?.name
    {
      let related = remaining.filter { $0.hosts.contains(worst) }
      remaining.removeAll { $0.hosts.contains(worst) }
      guard !reported.contains(worst), let problem = related.first?.problem else { continue }
      let others = Set(related.flatMap(\.hosts)).subtracting([worst]).sorted()
      let summary = "pod traffic between \(worst) and \(others.joined(separator: ", ")) fails: "
      let message = (others.isEmpty ? "" : summary) + problem.message
      add(.podNetworkDown, host: worst, message, fix: problem.fix)
    }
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
