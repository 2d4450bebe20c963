public import Base

/// A conntrack entry. The flow keeps the address translation of its first packet.
public struct TrackedFlow: Equatable, Sendable {
  /// The number of its IP protocol, such as 17 for UDP.
  public let transport: UInt8
  /// The destination of its first packet, before any translation.
  public let destination: IPEndpoint
  /// The source of reply packets, which is the destination after translation.
  public let replySource: IPEndpoint
  private let key: [NetlinkAttribute]

  private enum Request {
    static let get: UInt16 = 0x0101
    static let delete: UInt16 = 0x0102
  }

  /// The kernel's `CTA_` numbers.
  private enum Field {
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
      let parts = try tuple.nested()
      guard let addresses = try parts[type: Field.tupleAddresses]?.nested(),
        let ports = try parts[type: Field.tupleTransport]?.nested(),
        let number = try ports[type: Field.transportNumber]?.number(UInt8.self),
        let sender = addresses[type: Field.sourceAddress] ?? addresses[type: Field.ipv6Source],
        let sourcePort = try ports[type: Field.sourcePort]?.number(UInt16.self),
        let receiver = addresses[type: Field.destinationAddress]
          ?? addresses[type: Field.ipv6Destination],
        let port = try ports[type: Field.destinationPort]?.number(UInt16.self)
      else { return nil }
      transport = number
      source = IPEndpoint(try sender.address(), port: UInt16(bigEndian: sourcePort))
      destination = IPEndpoint(try receiver.address(), port: UInt16(bigEndian: port))
    }
  }

  /// The kernel's `CTA_FILTER_F_CTA_PROTO_NUM`.
  private static let comparesTransport: UInt32 = 8

  /// Decodes a reply to `list`. Returns nil for a flow without ports.
  public init?(_ message: NetlinkMessage) throws(NetlinkError) {
    let fields = try message.attributes(after: Netfilter.headerBytes)
    guard let original = fields[type: Field.originalTuple],
      let reply = fields[type: Field.replyTuple]
    else { throw .malformed }
    guard let originalDirection = try Tuple(original), let replyDirection = try Tuple(reply) else {
      return nil
    }
    transport = originalDirection.transport
    destination = originalDirection.destination
    replySource = replyDirection.source
    key = [original, fields[type: Field.zone]].compactMap { $0 }
  }

  /// Returns a request for the flows of one protocol. Kernels before 5.8 return all flows.
  public static func list(of transport: IPProtocol, family: IPFamily) -> NetlinkMessage {
    let number = NetlinkAttribute(Field.transportNumber, number: transport.rawValue)
    let flags = NetlinkAttribute(Field.filterOriginalFlags, number: comparesTransport)
    return NetlinkMessage(
      type: Request.get, flags: .dump, header: Netfilter.header(family),
      [
        .init(Field.originalTuple, nesting: [.init(Field.tupleTransport, nesting: [number])]),
        .init(Field.filter, nesting: [flags]),
      ])
  }

  public static var list: NetlinkMessage {
    NetlinkMessage(type: Request.get, flags: .dump, header: Netfilter.header(nil))
  }

  /// The request that deletes the flow. It fails with `Errno.notFound` if the flow has expired.
  public var deletion: NetlinkMessage {
    NetlinkMessage(type: Request.delete, header: Netfilter.header(destination.address.family), key)
  }
}
