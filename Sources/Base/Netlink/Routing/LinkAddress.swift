public import Base

/// An address that is assigned to a network device; see rtnetlink(7).
public struct LinkAddress: Equatable, Sendable {
  public let address: IPAddress
  public let prefixLength: UInt8
  public let linkIndex: UInt32
  /// Whether the address is valid beyond its link.
  public let isGlobal: Bool
  /// Whether an IPv6 address is deprecated, or is a temporary privacy address (RFC 8981).
  public let isTemporaryOrDeprecated: Bool

  static let localField: UInt16 = 2
  /// For IPv6, this field holds the local address unless the link is point-to-point.
  private static let addressField: UInt16 = 1
  private static let getRequest: UInt16 = 22
  private static let headerBytes = 8
  /// The kernel's `IFA_F_TEMPORARY` and `IFA_F_DEPRECATED`.
  private static let temporaryOrDeprecatedFlags: UInt8 = 0x21

  /// Decodes a reply to `listRequest`.
  public init(_ message: NetlinkMessage) throws(NetlinkError) {
    let fields = try message.attributes(after: Self.headerBytes)
    guard let local = fields[type: Self.localField] ?? fields[type: Self.addressField] else {
      throw .malformed
    }
    address = try local.address()
    prefixLength = message.payload[1]
    guard prefixLength <= address.family.addressBits else { throw .malformed }
    isTemporaryOrDeprecated =
      address.family == .v6 && message.payload[2] & Self.temporaryOrDeprecatedFlags != 0
    isGlobal = message.payload[3] < NetworkRoute.Scope.link.rawValue
    linkIndex = try message.payload.number(at: 4)
  }

  public var network: IPRange { IPRange(address, prefixLength: prefixLength) }

  /// Returns the notification group for address changes, such as `RTNLGRP_IPV4_IFADDR`.
  public static func notificationGroup(_ family: IPFamily) -> UInt32 { family == .v4 ? 5 : 9 }

  public static func listRequest(_ family: IPFamily) -> NetlinkMessage {
    // struct ifaddrmsg
    let header = [family.number] + [UInt8](repeating: 0, count: headerBytes - 1)
    return NetlinkMessage(type: getRequest, flags: .dump, header: Bytes(header))
  }
}
