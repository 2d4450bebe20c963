public import Base

/// A conntrack entry. The flow keeps the address translation of its first packet.
public struct ConntrackEntry: Equatable, Sendable {
  /// The flow's IP protocol number, such as 17 for UDP.
  public let transport: UInt8
  /// The destination of the flow's first packet, before any translation.
  public let destination: IPEndpoint
  /// The source of reply packets, which is the destination after translation.
  public let replySource: IPEndpoint
  private let key: [NetlinkAttribute]

  private enum MessageType {
    static let get: UInt16 = 0x0101
    static let delete: UInt16 = 0x0102
  }

  /// The kernel's `CTA_` numbers.
  private enum AttributeType {
    static let originalTuple: UInt16 = 1
    static let replyTuple: UInt16 = 2
    static let zone: UInt16 = 18
    static let filter: UInt16 = 25
    static let filterOriginalFlags: UInt16 = 1
    static let tupleAddresses: UInt16 = 1
    static let tupleTransport: UInt16 = 2
    static let sourceAddress: UInt16 = 1
    static let destinationAddress: UInt16 = 2
    static let ipv6Source: UInt16 = 3
    static let ipv6Destination: UInt16 = 4
    static let transportNumber: UInt16 = 1
    static let sourcePort: UInt16 = 2
    static let destinationPort: UInt16 = 3
  }

  /// One direction of a flow.
  private struct Tuple {
    let transport: UInt8
    let source: IPEndpoint
    let destination: IPEndpoint

    init?(_ tuple: NetlinkAttribute) throws(NetlinkError) {
      let parts = try tuple.nestedAttributes()
      guard let addresses = try parts[type: AttributeType.tupleAddresses]?.nestedAttributes(),
        let ports = try parts[type: AttributeType.tupleTransport]?.nestedAttributes(),
        let number = try ports[type: AttributeType.transportNumber]?.number(UInt8.self),
        let sender = addresses[type: AttributeType.sourceAddress]
          ?? addresses[type: AttributeType.ipv6Source],
        let sourcePort = try ports[type: AttributeType.sourcePort]?.number(UInt16.self),
        let receiver = addresses[type: AttributeType.destinationAddress]
          ?? addresses[type: AttributeType.ipv6Destination],
        let port = try ports[type: AttributeType.destinationPort]?.number(UInt16.self)
      else { return nil }
      transport = number
      source = IPEndpoint(try sender.address(), port: UInt16(bigEndian: sourcePort))
      destination = IPEndpoint(try receiver.address(), port: UInt16(bigEndian: port))
    }
  }

  /// The kernel's `CTA_FILTER_F_CTA_PROTO_NUM`.
  private static let comparesTransport: UInt32 = 8

  /// Decodes a reply to `listRequest`. Returns nil for a flow without ports.
  public init?(_ message: NetlinkMessage) throws(NetlinkError) {
    let fields = try message.attributes(after: Netfilter.headerBytes)
    guard let original = fields[type: AttributeType.originalTuple],
      let reply = fields[type: AttributeType.replyTuple]
    else { throw .malformed }
    guard let originalDirection = try Tuple(original), let replyDirection = try Tuple(reply) else {
      return nil
    }
    transport = originalDirection.transport
    destination = originalDirection.destination
    replySource = replyDirection.source
    key = [original, fields[type: AttributeType.zone]].compactMap { $0 }
  }

  /// Returns the request that dumps one protocol's flows. Kernels before 5.8 ignore the filter.
  public static func listRequest(of transport: IPProtocol, family: IPFamily) -> NetlinkMessage {
    let number = NetlinkAttribute(AttributeType.transportNumber, number: transport.rawValue)
    let flags = NetlinkAttribute(AttributeType.filterOriginalFlags, number: comparesTransport)
    return NetlinkMessage(
      type: MessageType.get, flags: .dump, header: Netfilter.encodeHeader(family),
      [
        .init(
          AttributeType.originalTuple,
          nesting: [.init(AttributeType.tupleTransport, nesting: [number])]),
        .init(AttributeType.filter, nesting: [flags]),
      ])
  }

  public static var list: NetlinkMessage {
    NetlinkMessage(type: MessageType.get, flags: .dump, header: Netfilter.encodeHeader(nil))
  }

  /// The request that deletes the flow. It fails with `Errno.notFound` if the flow has expired.
  public var deletion: NetlinkMessage {
    NetlinkMessage(
      type: MessageType.delete, header: Netfilter.encodeHeader(destination.address.family), key)
  }
}
