/// A transport protocol that has ports. The raw value is its number in the IP header.
public enum IPProtocol: UInt8, CaseIterable, Sendable, LosslessStringConvertible {
  case tcp = 6
  case udp = 17
  case sctp = 132

  /// Reads the name as Kubernetes spells it, in capitals.
  public init?(_ name: String) {
    guard let match = Self.allCases.first(where: { $0.description == name }) else { return nil }
    self = match
  }

  public var description: String {
    switch self {
    case .tcp: "TCP"
    case .udp: "UDP"
    case .sctp: "SCTP"
    }
  }
}
