/// The rules by which one finding is the cause of another.
extension HealthFinding {
  /// Marks the consequences, and sorts by severity and then with causes first. The cause of a
  /// critical finding is critical too.
  static func sortedCausesFirst(_ findings: [HealthFinding]) -> [HealthFinding] {
    var findings = findings.sorted { $0.id.rank < $1.id.rank }
    for index in findings.indices.reversed() where findings[index].severity == .critical {
      for cause in 0..<index where findings[cause].isCauseOf(findings[index]) {
        findings[cause].severity = .critical
      }
    }
    var roots: [HealthFinding] = []
    for (index, effect) in findings.enumerated() {
      if !effect.isOutage { findings[index].cause = roots.first { $0.isCauseOf(effect) }?.id }
      if findings[index].cause == nil { roots.append(effect) }
    }
    return findings.sorted { $0.severity.rank < $1.severity.rank }
  }

  /// Whether the finding is an outage. An outage is printed even if another finding causes it,
  /// because the cause alone does not show the severity.
  private var isOutage: Bool { id == .noQuorum || id == .apiAddressDown }

  /// The findings that follow when a host's processes cannot use the store.
  private static let processFindingIDs: Set<ID> = [
    .storeUnreachable, .apiServerDown, .controllerManagerDown, .schedulerDown, .hostAgentDown,
    .nodeAgentDown, .proxyDown, .dnsDown, .addOnDown, .nodeNotReady, .networkProblem,
    .backupFailed, .hostJoining, .servicesDown, .componentProblem,
  ]

  private func isCauseOf(_ effect: HealthFinding) -> Bool {
    let isSameHost = !host.isEmpty && host == effect.host
    let isProcess = Self.processFindingIDs.contains(effect.id)
    let isProcessOrMember = isProcess || [.memberDown, .memberIsolated].contains(effect.id)
    let isTraffic = [.podNetworkDown, .clusterDNSDown, .servicesDown, .ingressDown].contains(
      effect.id)
    if effect.id == .backendUnreachable {
      return [.hostUnreachable, .hostStopped, .podNetworkDown].contains(id)
    }
    switch id {
    case .hostRemoved, .addressChanged, .hostUnreachable, .hostStopped:
      // A host that is down also causes other nodes to report missing routes to it and to its API
      // server.
      return isSameHost && (isProcessOrMember || isTraffic)
        || [.networkProblem, .servicesDown].contains(effect.id)
    // While the supervisor is hung, failed processes are not restarted.
    case .supervisorHung, .certificateInvalid: return isSameHost && isProcessOrMember
    case .diskReadOnly: return isSameHost && (isProcessOrMember || effect.id == .diskFull)
    case .diskFull:
      let isDiskPressure = effect.id == .nodePressure && effect.subject.hasSuffix("/DiskPressure")
      return isSameHost && (isProcessOrMember || isDiskPressure)
    case .clockSkew:
      let isCertificate = [.certificateInvalid, .certificateExpiring].contains(effect.id)
      return isSameHost && (isProcessOrMember || isCertificate)
    case .memberDown, .memberIsolated:
      return effect.id == .noQuorum || isSameHost && effect.id == .storeUnreachable
    case .noQuorum: return isProcess || effect.id == .apiAddressDown
    case .corruptAlarm: return isProcess
    // A backup status cannot be saved and a reconciler cannot start while the store is full.
    case .noSpaceAlarm:
      return [.storeAlmostFull, .backupTooOld, .reconcilerDown].contains(effect.id)
    case .storeUnreachable: return isSameHost && isProcess && subject.isEmpty && effect.id != id
    case .apiServerDown: return effect.id == .apiAddressDown || effect.id == .servicesDown
    case .proxyDown: return isSameHost && isTraffic
    case .dnsDown: return isSameHost && effect.id == .clusterDNSDown
    case .podNetworkDown: return isSameHost && [.clusterDNSDown, .servicesDown].contains(effect.id)
    case .nodeNotReady: return isSameHost && isTraffic
    case .nodeAgentDown: return effect.id == .nodeNotReady && effect.subject == subject
    case .nodePressure:
      return isSameHost && effect.id == .diskAlmostFull && subject.hasSuffix("/DiskPressure")
    case .backupFailed: return effect.id == .backupTooOld
    default: return false
    }
  }
}
