import Base
public import JSON

/// The status that a host agent records in the store for its host. Earlier releases record nothing.
public struct HostAgentReport: Hashable, Sendable {
  public var version: String
  /// Whether all client certificates of the host contain its uid.
  public var hasHostCertificates = false
  /// The generation of the CAs that the host trusts and has its certificates from, or 0 while it
  /// is changing them. Nil for a version that does not report it.
  public var caGeneration: Int64?
  /// The `ClusterSettings.id` that `state` refers to.
  public var settingsID = ""
  public var state = State.applied
  /// The reason for the states `waiting` and `failed`.
  public var reason = ""
  /// The settings for which the host keeps its own value.
  public var overrides: [String] = []

  public enum State: String, Sendable {
    case applied, waiting, failed
  }

  public init(version: String) {
    self.version = version
  }

  /// Decodes the format of `json`, and fails if it is malformed. Strings are reduced to printable
  /// characters, because a node writes them and a terminal shows them.
  public init?(_ json: JSONValue?) {
    guard let version = json?["version"]?.string,
      let state = json?["state"]?.string.flatMap(State.init(rawValue:))
    else { return nil }
    (self.version, self.state) = (Self.printable(version), state)
    hasHostCertificates = json?["hasHostCertificates"]?.bool == true
    caGeneration = json?["authoritiesGeneration"]?.int64
    settingsID = json?["settingsID"]?.string ?? ""
    reason = Self.printable(json?["reason"]?.string ?? "")
    overrides = (json?["overrides"]?.array ?? []).compactMap(\.string).map(Self.printable)
  }

  public var json: JSONValue {
    [
      "version": .string(version), "hasHostCertificates": .bool(hasHostCertificates),
      "settingsID": .string(settingsID), "state": .string(state.rawValue),
      "reason": .string(Self.printable(reason)), "overrides": .array(overrides.map { .string($0) }),
      "authoritiesGeneration": caGeneration.map { .number(JSONNumber($0)) } ?? .null,
    ]
  }

  /// Returns the start of the first line, in printable ASCII.
  private static func printable(_ text: String) -> String {
    let line = text.utf8.prefix { $0 != 10 }.prefix(400)
    return String(decoding: line.map { (32..<127).contains($0) ? $0 : 63 }, as: UTF8.self)
  }
}

extension HostList {
  /// Returns the store and control plane hosts that may still use certificates without their uid.
  /// `reports` are by uid.
  public func serversWithoutHostCertificates(_ reports: [String: HostAgentReport]) -> [Host] {
    hosts.filter { $0.roles.isServer && reports[$0.uid]?.hasHostCertificates != true }
  }
}
