public import Base

/// A policy routing rule, which makes matching packets try another routing table first; see
/// ip-rule(8).
public struct RoutingRule: Hashable, Sendable {
  public let selector: Selector
  public let table: UInt8
  /// Rules are tried in ascending order of priority. The main table's rule has 32766.
  public let priority: UInt32

  public enum Selector: Hashable, Sendable {
    case from(IPRange)
    case toRange(IPRange)
    case to(IPEndpoint, IPProtocol)
  }

  private enum MessageType {
    static let new: UInt16 = 32
    static let delete: UInt16 = 33
    static let get: UInt16 = 34
  }

  /// The kernel's `FRA_` numbers.
  private enum AttributeType {
    static let destination: UInt16 = 1
    static let source: UInt16 = 2
    static let priority: UInt16 = 6
    static let transport: UInt16 = 22
    static let destinationPorts: UInt16 = 24
  }

  private static let headerBytes = 12
  private static let lookUpAction: UInt8 = 1

  public init(_ selector: Selector, table: UInt8, priority: UInt32) {
    self.selector = selector
    self.table = table
    self.priority = priority
  }

  /// Decodes a reply to `listRequest`. Returns nil for a rule with an unsupported selector.
  public init?(_ message: NetlinkMessage) throws(NetlinkError) {
    let fields = try message.attributes(after: Self.headerBytes)
    let header = message.payload
    if let source = try fields[type: AttributeType.source]?.address() {
      guard header[2] <= source.family.addressBits else { throw .malformed }
      selector = .from(IPRange(source, prefixLength: header[2]))
    } else if let address = try fields[type: AttributeType.destination]?.address(),
      let port = try fields[type: AttributeType.destinationPorts]?.number(UInt16.self),
      let number = try fields[type: AttributeType.transport]?.number(UInt8.self),
      let transport = IPProtocol(rawValue: number)
    {
      selector = .to(IPEndpoint(address, port: port), transport)
    } else if let address = try fields[type: AttributeType.destination]?.address() {
      guard header[1] <= address.family.addressBits else { throw .malformed }
      selector = .toRange(IPRange(address, prefixLength: header[1]))
    } else {
      return nil
    }
    table = header[4]
    priority = try fields[type: AttributeType.priority]?.number(UInt32.self) ?? 0
  }

  public static func listRequest(_ family: IPFamily) -> NetlinkMessage {
    let header = [family.number] + [UInt8](repeating: 0, count: headerBytes - 1)
    return NetlinkMessage(type: MessageType.get, flags: .dump, header: Bytes(header))
  }

  public var addition: NetlinkMessage { makeRequest(MessageType.new, [.create, .exclusive]) }

  /// The request fails with `Errno.notFound` if the rule does not exist.
  public var deletion: NetlinkMessage { makeRequest(MessageType.delete, []) }

  private var family: IPFamily {
    switch selector {
    case .from(let range), .toRange(let range): range.family
    case .to(let endpoint, _): endpoint.address.family
    }
  }

  private func makeRequest(_ type: UInt16, _ flags: NetlinkMessage.Flags) -> NetlinkMessage {
    let prefixLengths: (destination: UInt8, source: UInt8)
    let fields: [NetlinkAttribute]
    switch selector {
    case .from(let senders):
      prefixLengths = (0, senders.prefixLength)
      fields = [.init(AttributeType.source, address: senders.first)]
    case .toRange(let range):
      prefixLengths = (range.prefixLength, 0)
      fields = [.init(AttributeType.destination, address: range.first)]
    case .to(let endpoint, let transport):
      prefixLengths = (family.addressBits, 0)
      fields = [
        .init(AttributeType.destination, address: endpoint.address),
        .init(AttributeType.transport, number: transport.rawValue),
        .init(
          AttributeType.destinationPorts,
          number: UInt32(endpoint.port) << 16 | UInt32(endpoint.port)),
      ]
    }
    // struct fib_rule_hdr
    let header: [UInt8] = [
      family.number, prefixLengths.destination, prefixLengths.source, 0, table, 0, 0,
      Self.lookUpAction, 0, 0, 0, 0,
    ]
    return NetlinkMessage(
      type: type, flags: flags, header: Bytes(header),
      fields + [.init(AttributeType.priority, number: priority)])
  }
}
