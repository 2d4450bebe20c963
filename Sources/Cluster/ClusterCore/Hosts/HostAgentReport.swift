import Base

/// The status that a host agent records in the store for its host.
public struct HostAgentReport: Hashable, JSONRecord {
  public var version: String
  /// Whether all client certificates of the host contain its uid.
  public var hasHostCertificates = false
  /// The generation of the CAs that the host trusts and that issued its certificates, or 0 while
  /// the host is switching CAs. Nil if the stored report lacks it.
  public var caGeneration: Int64?
  /// The `ClusterSettings.id` that `state` refers to.
  public var settingsID = ""
  public var state = State.applied
  /// The reason for the states `waiting` and `failed`.
  public var reason = ""
  /// The settings for which the host keeps its own value.
  public var overrides: [String] = []
  /// The summary of what exists on the host, for the case that it is lost.
  public var inventory = HostInventory()

  public enum State: String, JSONRepresentable {
    case applied, waiting, failed
  }

  public init(version: String) {
    self.version = version
  }

  public static let jsonDefaults = HostAgentReport(version: "")
  public static let jsonMembers: Members = [
    .required("version", \.version) { printableFirstLine($0) },
    .optional("hasHostCertificates", \.hasHostCertificates), .optional("settingsID", \.settingsID),
    .required("state", \.state), .optional("reason", \.printableReason),
    .optional("overrides", \.overrides) { $0.map(printableFirstLine) },
    .optional("authoritiesGeneration", \.caGeneration), .optional("inventory", \.inventory),
  ]

  private var printableReason: String {
    get { Self.printableFirstLine(reason) }
    set { reason = Self.printableFirstLine(newValue) }
  }

  /// Returns the start of the first line, in printable ASCII, because a node writes these strings
  /// and a terminal shows them.
  static func printableFirstLine(_ text: String) -> String {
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
