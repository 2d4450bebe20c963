/// The parts of a cluster that one host runs.
public struct HostRoles: OptionSet, Hashable, Sendable, LosslessStringConvertible {
  public let rawValue: UInt8

  public init(rawValue: UInt8) {
    self.rawValue = rawValue
  }

  /// It runs a member of the store.
  public static let store = HostRoles(rawValue: 1)
  /// It runs an API server, a controller manager and a scheduler, and has the keys of the CAs.
  public static let controlPlane = HostRoles(rawValue: 2)
  /// It runs pods.
  public static let node = HostRoles(rawValue: 4)
  public static let all: HostRoles = [.store, .controlPlane, .node]

  /// Says what `init?(_:)` takes.
  public static let invalidValueMessage =
    "expected \"all\", or a comma-separated list of store, control-plane and node"

  private static let names: [(name: String, role: HostRoles)] = [
    ("store", .store), ("control-plane", .controlPlane), ("node", .node),
  ]

  /// Reads `all`, or one or more names with commas between them.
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

  /// Other hosts have to know where such a host is.
  public var isServer: Bool { !isDisjoint(with: [.store, .controlPlane]) }
}
