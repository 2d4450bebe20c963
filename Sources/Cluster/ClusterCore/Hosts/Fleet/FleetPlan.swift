import Base

/// Compares a host's desired and observed state, and decides which changes it needs.
struct FleetPlan: Sendable {
  /// The observed state of one host. Files are represented by their digests.
  struct HostState: Sendable {
    var program: String?
    /// The digests of the inventory's files that exist on the host.
    var files: [String: String] = [:]
    var hasCluster = false
    /// Nil if the host is not in a multi-host cluster, or if its binary cannot report its state.
    var report: FleetHostReport?
    /// Nil on a host without systemd. `unit` is the digest of the file that `keelson fleet` has
    /// installed.
    var service: (unit: String?, isEnabledAndActive: Bool)?
  }

  enum Change: Hashable, Sendable, CustomStringConvertible {
    case installProgram(isMissing: Bool)
    case copy(file: String, isMissing: Bool)
    case initialize
    case join
    /// Drift that `keelson up` fixes.
    case start(drift: String)
    case upgrade(processes: [String])
    case enableService

    var description: String {
      switch self {
      case .installProgram(let isMissing):
        "the keelson binary \(Self.differenceText(isMissing)): install it"
      case .copy(let file, let isMissing): "\(file) \(Self.differenceText(isMissing)): copy it"
      case .initialize: "no cluster exists: run keelson init"
      case .join: "not in the cluster: run keelson join"
      case .start(let drift): "\(drift): run keelson up"
      case .upgrade(let processes):
        "outdated \(processes.joined(separator: ", ")): run keelson upgrade apply"
      case .enableService: "does not start at boot with the current unit: enable keelson.service"
      }
    }

    private static func differenceText(_ isMissing: Bool) -> String {
      isMissing ? "is missing" : "differs"
    }
  }

  /// The digests that every host must have.
  let program: String
  let files: [String: String]
  let unit: String

  /// Returns the changes in order. Applying one may reveal further changes. `cluster` is the ID of
  /// the cluster that the host must belong to, or nil if none exists yet.
  ///
  /// Throws for a conflict that an administrator must resolve, because data would be lost.
  func changes(for host: Host, observed: HostState, in cluster: String?) throws -> [Change] {
    if let reason = conflictReason(host, observed, cluster) { throw CommandError(reason) }
    var changes: [Change] = []
    if observed.program != program {
      changes.append(.installProgram(isMissing: observed.program == nil))
    }
    for name in files.keys.sorted() where observed.files[name] != files[name] {
      changes.append(.copy(file: name, isMissing: observed.files[name] == nil))
    }
    // Enable the systemd unit last, because it would create a single-host cluster on a host that
    // has no cluster yet.
    let isEnabled = observed.service.map { $0.unit == unit && $0.isEnabledAndActive } ?? true
    let service: [Change] = isEnabled ? [] : [.enableService]
    guard observed.hasCluster else {
      return changes + [cluster == nil ? .initialize : .join] + service
    }
    guard let report = observed.report else { return changes }
    var drift = [
      ("not running", report.stopped), ("no valid certificate", report.invalidCertificates),
    ].filter { !$1.isEmpty }.map { "\($0) (\($1.joined(separator: ", ")))" }
    if host.roles.isServer, !report.host.isServing { drift.append("join was interrupted") }
    if !drift.isEmpty { changes.append(.start(drift: drift.joined(separator: "; "))) }
    if !report.outdated.isEmpty { changes.append(.upgrade(processes: report.outdated)) }
    return changes + service
  }

  private func conflictReason(_ desired: Host, _ observed: HostState, _ cluster: String?) -> String?
  {
    guard let report = observed.report else {
      guard observed.hasCluster, observed.program == program else { return nil }
      return "the host has a single-host cluster or a damaged cluster: run keelson status on it"
    }
    let (host, advice) = (report.host, "; run keelson reset on it, then apply again")
    if let cluster, report.cluster != cluster {
      return "the host belongs to another cluster" + advice
    }
    if (host.name, host.address, host.roles) == (desired.name, desired.address, desired.roles) {
      return nil
    }
    let change = "; change it with keelson up --address or --roles, then apply again"
    return "the host already joined as \(host.name) at \(host.address) with the roles "
      + "\(host.roles)" + (host.name == desired.name ? change : advice)
  }
}
