public import Base

/// A route, with the netlink requests that manage routes; see rtnetlink(7).
public struct NetworkRoute: Hashable, Sendable {
  public var destination: IPAddress
  public var prefixLength: UInt8
  public var kind = Kind.unicast
  public var gateway: IPAddress?
  public var linkIndex: UInt32?
  /// Whether the gateway is treated as on the link, even if it is in none of the link's subnets.
  public var isOnLink = false
  /// The preferred source address for locally generated packets.
  public var source: IPAddress?
  /// The kernel reports all tables beyond 255 as 252.
  public var table = Self.mainTable
  /// The number that identifies the program that created the route. `ip route` calls it `proto`.
  public var origin = Self.staticOrigin
  /// The priority among routes to the same destination. The lowest value is used.
  public var metric: UInt32?
  public private(set) var mtu: UInt32?

  public enum Kind: UInt8, Sendable {
    case unicast = 1
    case local = 2
    case unreachable = 7
  }

  /// The scope of an address, or the distance to a route's destination.
  public enum Scope: UInt8, Sendable {
    case global = 0
    case link = 253
    case host = 254
  }

  private enum MessageType {
    static let new: UInt16 = 24
    static let delete: UInt16 = 25
    static let get: UInt16 = 26
  }

  /// The kernel's `RTA_` numbers, and those nested within them.
  private enum AttributeType {
    static let destination: UInt16 = 1
    static let link: UInt16 = 4
    static let gateway: UInt16 = 5
    static let priority: UInt16 = 6
    static let source: UInt16 = 7
    static let metrics: UInt16 = 8
    static let metricsMTU: UInt16 = 2
  }

  /// The table of the host's own addresses, which the kernel consults first.
  public static let localTable: UInt8 = 255
  private static let headerBytes = 12
  private static let onLinkFlag: UInt8 = 4
  public static let mainTable: UInt8 = 254
  private static let kernelOrigin: UInt8 = 2
  private static let staticOrigin: UInt8 = 4

  public init(
    to destination: IPAddress, prefixLength: UInt8, via gateway: IPAddress? = nil,
    linkIndex: UInt32? = nil
  ) {
    self.destination = destination
    self.prefixLength = prefixLength
    self.gateway = gateway
    self.linkIndex = linkIndex
  }

  public init(to range: IPRange, via gateway: IPAddress? = nil, linkIndex: UInt32? = nil) {
    self.init(to: range.first, prefixLength: range.prefixLength, via: gateway, linkIndex: linkIndex)
  }

  /// Decodes a reply to `lookupRequest` or `listRequest`. Returns nil for an unsupported kind of
  /// route.
  public init?(_ message: NetlinkMessage) throws(NetlinkError) {
    let fields = try message.attributes(after: Self.headerBytes)
    let header = message.payload
    guard let family = IPFamily(number: header[0]), let kind = Kind(rawValue: header[7]) else {
      return nil
    }
    self.kind = kind
    prefixLength = header[1]
    table = header[4]
    origin = header[5]
    isOnLink = header[8] & Self.onLinkFlag != 0
    source = try fields[type: AttributeType.source]?.address()
    destination =
      try fields[type: AttributeType.destination]?.address() ?? IPAddress(family, bits: 0)
    guard prefixLength <= destination.family.addressBits else { throw .malformed }
    gateway = try fields[type: AttributeType.gateway]?.address()
    // IPv6 reports `lo` as the link of an unreachable route.
    linkIndex =
      kind == .unreachable ? nil : try fields[type: AttributeType.link]?.number(UInt32.self)
    metric = try fields[type: AttributeType.priority]?.number(UInt32.self)
    mtu = try fields[type: AttributeType.metrics]?.nestedAttributes()[
      type: AttributeType.metricsMTU]?.number(UInt32.self)
  }

  public var range: IPRange { IPRange(destination, prefixLength: prefixLength) }

  /// Whether the kernel created the route automatically for a local address.
  public var isAutomatic: Bool { origin == Self.kernelOrigin }

  /// Returns a request for the route to an address. No packet is sent to the address.
  public static func lookupRequest(to address: IPAddress) -> NetlinkMessage {
    NetlinkMessage(
      type: MessageType.get,
      header: paddedHeader([address.family.number, address.family.addressBits]),
      [.init(AttributeType.destination, address: address)])
  }

  /// Dumps the routes of all tables.
  public static func listRequest(_ family: IPFamily) -> NetlinkMessage {
    NetlinkMessage(type: MessageType.get, flags: .dump, header: paddedHeader([family.number]))
  }

  /// The request fails with `Errno.exists` if a route has the same destination and metric.
  public var addition: NetlinkMessage { makeRequest(MessageType.new, [.create, .exclusive]) }

  /// The request that adds the route, and replaces any route with the same destination and metric.
  public var replacement: NetlinkMessage { makeRequest(MessageType.new, [.create, .replace]) }

  /// The request fails with `Errno.noProcess` if the route does not exist.
  public var deletion: NetlinkMessage { makeRequest(MessageType.delete, []) }

  private var scope: Scope {
    switch kind {
    case .unicast: gateway == nil ? .link : .global
    case .local: .host
    case .unreachable: .global
    }
  }

  private func makeRequest(_ type: UInt16, _ flags: NetlinkMessage.Flags) -> NetlinkMessage {
    var fields = [NetlinkAttribute(AttributeType.destination, address: destination)]
    if let gateway { fields.append(.init(AttributeType.gateway, address: gateway)) }
    if let source { fields.append(.init(AttributeType.source, address: source)) }
    if let metric { fields.append(.init(AttributeType.priority, number: metric)) }
    if let linkIndex { fields.append(.init(AttributeType.link, number: linkIndex)) }
    let header = Self.paddedHeader([
      destination.family.number, prefixLength, 0, 0, table, origin, scope.rawValue, kind.rawValue,
      isOnLink ? Self.onLinkFlag : 0,
    ])
    return NetlinkMessage(type: type, flags: flags, header: header, fields)
  }

  /// Pads the given prefix of a struct rtmsg with zeros.
  private static func paddedHeader(_ start: [UInt8]) -> Bytes {
    Bytes(start + [UInt8](repeating: 0, count: headerBytes - start.count))
  }
}
