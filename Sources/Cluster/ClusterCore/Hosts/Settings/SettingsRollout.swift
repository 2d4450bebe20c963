/// The progress of one update of the cluster settings. Hosts apply it one at a time, and none
/// starts after one has failed.
struct SettingsRollout: Hashable, Sendable {
  let id: String
  let hosts: HostList
  /// The hosts' reports by uid.
  let reports: [String: HostAgentReport]
  /// The uid of the host that is applying the settings.
  let lockHolder: String?

  enum State: Hashable, Sendable {
    case applied(overrides: [String])
    case applying
    /// The host is off, or is waiting for other hosts.
    case pending
    case waiting(String)
    case failed(String)
  }

  func state(of host: Host) -> State {
    if lockHolder == host.uid { return .applying }
    guard let report = reports[host.uid], report.settingsID == id else { return .pending }
    switch report.state {
    case .applied: return .applied(overrides: report.overrides)
    case .waiting: return .waiting(report.reason)
    case .failed: return .failed(report.reason)
    }
  }

  var failedHost: Host? {
    hosts.hosts.first { if case .failed = state(of: $0) { true } else { false } }
  }

  /// Whether a host is applying the settings now. A removed host's lock does not count.
  var isLocked: Bool { hosts.hosts.contains { $0.uid == lockHolder } }

  func mayStart(_ host: Host) -> Bool {
    failedHost == nil && (!isLocked || lockHolder == host.uid)
  }
}
