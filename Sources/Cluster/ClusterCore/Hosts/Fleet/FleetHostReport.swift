public import JSON

/// What a host that has joined says of itself.
public struct FleetHostReport: Hashable, Sendable {
  public var host: Host
  /// All hosts of one cluster have the same.
  public var cluster: String
  /// These processes do not run.
  public var stopped: [String] = []
  /// These run another program, or with other flags, than they would if they started now.
  public var outdated: [String] = []
  /// These certificates are missing or damaged, or have ended.
  public var invalidCertificates: [String] = []

  public init(host: Host, cluster: String) {
    self.host = host
    self.cluster = cluster
  }

  /// Fails if the value is not one that `json` gives.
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
