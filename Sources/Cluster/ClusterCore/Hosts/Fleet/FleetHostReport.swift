public import JSON

/// The state that a joined host reports to `keelson fleet`.
public struct FleetHostReport: Hashable, Sendable {
  public var host: Host
  /// The cluster ID, which is the same on all hosts of a cluster.
  public var cluster: String
  /// The processes that are not running.
  public var stopped: [String] = []
  /// The processes that would use a different program or different flags if they restarted now.
  public var outdated: [String] = []
  /// The certificates that are missing, corrupt or expired.
  public var invalidCertificates: [String] = []

  public init(host: Host, cluster: String) {
    self.host = host
    self.cluster = cluster
  }

  public init?(_ json: JSONValue?) {
    guard let host = Host(json?["host"]), let cluster = json?["cluster"]?.string else { return nil }
    func names(_ field: String) -> [String] { (json?[field]?.array ?? []).compactMap(\.string) }
    self.init(host: host, cluster: cluster)
    (stopped, outdated, invalidCertificates) = (
      names("stopped"), names("outdated"), names("unsound")
    )
  }

  public var json: JSONValue {
    [
      "host": host.json, "cluster": .string(cluster),
      "stopped": .array(stopped.map(JSONValue.string)),
      "outdated": .array(outdated.map(JSONValue.string)),
      "unsound": .array(invalidCertificates.map(JSONValue.string)),
    ]
  }
}
