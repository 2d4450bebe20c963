public import Base

/// The settings of a VXLAN device (RFC 7348) that forwards only according to static `Neighbour`
/// entries.
public struct VXLANSettings: Equatable, Sendable {
  /// The VNI, which keeps tunnels on one port apart. It has 24 bits.
  public let identifier: UInt32
  /// The source address of the encapsulating packets.
  public let local: IPv4Address
  public let port: UInt16

  /// The kernel's `IFLA_VXLAN_` numbers.
  private enum AttributeType {
    static let identifier: UInt16 = 1
    static let local: UInt16 = 4
    static let learning: UInt16 = 7
    static let port: UInt16 = 15
  }

  public init(identifier: UInt32, local: IPv4Address, port: UInt16) {
    self.identifier = identifier
    self.local = local
    self.port = port
  }

  init(_ fields: [NetlinkAttribute]) throws(NetlinkError) {
    identifier = try fields[type: AttributeType.identifier]?.number(UInt32.self) ?? 0
    local = try fields[type: AttributeType.local]?.address().ipv4 ?? IPv4Address(bits: 0)
    port = UInt16(bigEndian: try fields[type: AttributeType.port]?.number(UInt16.self) ?? 0)
  }

  var fields: [NetlinkAttribute] {
    [
      .init(AttributeType.identifier, number: identifier),
      .init(AttributeType.local, address: .v4(local)),
      .init(AttributeType.learning, number: UInt8(0)),
      .init(AttributeType.port, number: port.bigEndian),
    ]
  }
}
