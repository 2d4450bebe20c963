import Base

/// One result of the cluster health checks.
public struct HealthFinding: Hashable, Sendable {
  public let id: ID
  public internal(set) var severity: Severity
  /// The affected host, or "" if the finding is about the whole cluster.
  public let host: String
  /// The affected member, component, node, disk or certificate, or "" if there is none.
  public let subject: String
  public let message: String
  public let fix: String
  /// The ID of the finding that explains this one. Such a consequence is not printed.
  public internal(set) var cause: ID?

  public enum Severity: String, Sendable {
    /// The cluster cannot serve requests or accept writes.
    case critical
    /// The cluster works, but an administrator must act.
    case warning
    /// No action is required, or something could not be checked.
    case info

    var rank: Int { self == .critical ? 0 : self == .warning ? 1 : 2 }
  }

  /// The stable identifiers that scripts and alerts match. Causes are listed before their effects.
  public enum ID: String, CaseIterable, Sendable {
    case hostRemoved = "HostRemoved"
    case hostReplaced = "HostReplaced"
    case duplicateCluster = "DuplicateCluster"
    case addressChanged = "HostAddressChanged"
    case hostUnreachable = "HostUnreachable"
    case hostStopped = "HostStopped"
    case supervisorHung = "SupervisorHung"
    case diskReadOnly = "DiskReadOnly"
    case diskFull = "DiskFull"
    case clockSkew = "ClockSkew"
    case certificateInvalid = "CertificateInvalid"
    case corruptAlarm = "StoreCorrupt"
    case memberDown = "MemberDown"
    case memberIsolated = "MemberIsolated"
    case noQuorum = "NoQuorum"
    case noSpaceAlarm = "StoreNoSpace"
    case otherAlarm = "StoreAlarm"
    case storeUnreachable = "StoreUnreachable"
    case versionSkew = "VersionSkew"
    case apiServerDown = "APIServerDown"
    case controllerManagerDown = "ControllerManagerDown"
    case schedulerDown = "SchedulerDown"
    case hostAgentDown = "HostAgentDown"
    case nodeAgentDown = "NodeAgentDown"
    case proxyDown = "ProxyDown"
    case dnsDown = "DNSDown"
    case addOnDown = "AddOnDown"
    case apiAddressDown = "VirtualIPDown"
    case apiAddressConflict = "VirtualIPConflict"
    case nodeNotReady = "NodeNotReady"
    case containersUnavailable = "ContainersUnavailable"
    case nodePressure = "NodePressure"
    case diskAlmostFull = "DiskAlmostFull"
    case networkProblem = "NetworkProblem"
    case podNetworkDown = "PodNetworkDown"
    case clusterDNSDown = "ClusterDNSDown"
    case servicesDown = "ServicesDown"
    case ingressDown = "IngressDown"
    case backendUnreachable = "IngressBackendUnreachable"
    case servedCertificateInvalid = "ServedCertificateInvalid"
    case servedCertificateExpiring = "ServedCertificateExpiring"
    case certificateOrderFailed = "CertificateOrderFailed"
    case notificationsFailing = "NotificationsFailing"
    case claimWithoutHost = "ClaimWithoutHost"
    case claimWithoutData = "ClaimWithoutData"
    case claimMoving = "ClaimMoving"
    case hostRetiring = "HostRetiring"
    case dataWithoutClaim = "DataWithoutClaim"
    case componentDegraded = "ComponentDegraded"
    case singleCAHolder = "SingleCAHolder"
    case volumeFull = "VolumeFull"
    case reconcilerDown = "ReconcilerDown"
    case reconcilerFailing = "ReconcilerFailing"
    case componentProblem = "ComponentProblem"
    case unreadableKeys = "UnreadableKeys"
    case historyFailing = "HistoryFailing"
    case storeAlmostFull = "StoreAlmostFull"
    case certificateExpiring = "CertificateExpiring"
    case backupFailed = "BackupFailed"
    case backupTooOld = "BackupTooOld"
    case backupIncomplete = "BackupIncomplete"
    case backupNotEncrypted = "BackupNotEncrypted"
    case backupsPaused = "BackupsPaused"
    case rehearsalFailed = "BackupRehearsalFailed"
    case hostNotRegistered = "HostNotRegistered"
    case hostJoining = "HostJoining"
    case versionsDiffer = "VersionsDiffer"
    case notChecked = "NotChecked"
    case podNetworkNotTested = "PodNetworkNotTested"

    private static let ranks = Dictionary(uniqueKeysWithValues: zip(allCases, 0...))
    var rank: Int { Self.ranks[self, default: 0] }
  }

  init(
    _ id: ID, severity: Severity = .warning, host: String = "", subject: String = "",
    _ message: String, fix: String
  ) {
    self.id = id
    self.severity = severity
    self.host = host
    self.subject = subject
    self.message = message.printable
    self.fix = fix.split(byte: "\n").map { String($0).printable }.joined(separator: "\n")
  }

  /// The message and its fix, each line of which is one step or alternative.
  public var text: String {
    let steps = fix.split(byte: "\n").map { "    -> \($0)\n" }
    return "  \(severity.rawValue.uppercased()) \(id.rawValue): \(message)\n" + steps.joined()
  }
}

extension String {
  /// The string without control characters, so that another host's text is safe for a terminal.
  var printable: String {
    let scalars = unicodeScalars.map { $0.properties.generalCategory == .control ? " " : $0 }
    return String(String.UnicodeScalarView(scalars))
  }
}
