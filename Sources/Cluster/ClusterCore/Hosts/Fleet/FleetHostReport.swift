/// The state that a joined host reports to `keelson fleet`.
public struct FleetHostReport: Hashable, JSONRecord {
  public var host: Host
  /// The cluster ID, which is the same on all hosts of a cluster.
  public var cluster: String
  public var stopped: [String] = []
  /// The processes that would use a different program or different flags if they restarted now.
  public var outdated: [String] = []
  /// The certificates that are missing, corrupt or expired.
  public var invalidCertificates: [String] = []

  public init(host: Host, cluster: String) {
    self.host = host
    self.cluster = cluster
  }

  public static let jsonDefaults = FleetHostReport(host: .jsonDefaults, cluster: "")
  public static let jsonMembers: Members = [
    .required("host", \.host), .required("cluster", \.cluster), .optional("stopped", \.stopped),
    .optional("outdated", \.outdated), .optional("unsound", \.invalidCertificates),
  ]
}
