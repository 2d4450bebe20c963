public import Base

public struct EthernetFrame: Hashable, Sendable {
  public let kind: Kind
  let destination: [UInt8]
  let source: [UInt8]
  let payload: [UInt8]

  /// The raw value is the EtherType.
  public enum Kind: UInt16, Sendable {
    case arp = 0x0806
    case ipv6 = 0x86DD
    /// An EtherType that IEEE 802 reserves for local use.
    case heartbeat = 0x88B5

    public static func neighborDiscovery(for family: IPFamily) -> Kind {
      family == .v4 ? .arp : .ipv6
    }
  }

  public var bytes: Bytes { Bytes(destination + source + kind.rawValue.octets + payload) }
}

extension EthernetFrame {
  /// Returns nil for a frame that is too short, or of another kind.
  public init?(_ bytes: Bytes) {
    let all = bytes.array
    guard all.count >= 14, let kind = Kind(rawValue: UInt16(all[12]) << 8 | UInt16(all[13])) else {
      return nil
    }
    self.init(
      kind: kind, destination: Array(all[..<6]), source: Array(all[6..<12]),
      payload: Array(all[14...]))
  }
}

extension UInt16 {
  /// The two bytes in network order.
  var octets: [UInt8] { [UInt8(self >> 8), UInt8(self & 255)] }
}
