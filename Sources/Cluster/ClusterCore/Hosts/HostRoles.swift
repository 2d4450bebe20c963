/// The parts of a cluster that one host runs.
public struct HostRoles: OptionSet, Hashable, Sendable, LosslessStringConvertible {
  public let rawValue: UInt8

  public init(rawValue: UInt8) {
    self.rawValue = rawValue
  }

  public static let store = HostRoles(rawValue: 1)
  /// The host runs an API server, a controller manager and a scheduler, and has the CA keys.
  public static let controlPlane = HostRoles(rawValue: 2)
  public static let node = HostRoles(rawValue: 4)
  public static let all: HostRoles = [.store, .controlPlane, .node]

  public static let invalidValueMessage =
    "expected \"all\", or a comma-separated list of store, control-plane and node"

  private static let names: [(name: String, role: HostRoles)] = [
    ("store", .store), ("control-plane", .controlPlane), ("node", .node),
  ]

  /// Parses `all`, or a comma-separated list of role names.
  public init?(_ text: String) {
    self = []
    for word in text.split(whereSeparator: { $0 == "," || $0 == " " }) {
      guard let role = word == "all" ? .all : Self.names.first(where: { $0.name == word })?.role
      else { return nil }
      insert(role)
    }
    if isEmpty { return nil }
  }

  public var description: String {
    Self.names.filter { contains($0.role) }.map(\.name).joined(separator: ",")
  }

  /// Whether the host has the store or control plane role, so that other hosts need its address.
  public var isServer: Bool { !isDisjoint(with: [.store, .controlPlane]) }
}
