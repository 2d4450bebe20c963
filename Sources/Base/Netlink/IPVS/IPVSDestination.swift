public import Base

/// A real server behind a virtual service of IPVS.
public struct IPVSDestination: Hashable, Sendable {
  public var endpoint: IPEndpoint
  /// A destination of weight 0 keeps its connections and gets no new ones.
  public var weight: UInt32
  /// Whether packets are forwarded by NAT, the only forwarding method that this code configures.
  public var isTranslated: Bool
  /// The number of connections that are open, opening or recently closed.
  public var connections: Int

  /// The kernel's `IPVS_DEST_ATTR_` numbers.
  private enum AttributeType {
    static let address: UInt16 = 1
    static let port: UInt16 = 2
    static let method: UInt16 = 3
    static let weight: UInt16 = 4
    static let upperThreshold: UInt16 = 5
    static let lowerThreshold: UInt16 = 6
    static let activeConnections: UInt16 = 7
    static let inactiveConnections: UInt16 = 8
    static let family: UInt16 = 11
  }

  private static let attribute: UInt16 = 2
  private static let translationMethod: UInt32 = 0

  public init(
    _ endpoint: IPEndpoint, weight: UInt32, isTranslated: Bool = true, connections: Int = 0
  ) {
    self.endpoint = endpoint
    self.weight = weight
    self.isTranslated = isTranslated
    self.connections = connections
  }

  /// Decodes a reply to `IPVSRequestBuilder.listDestinationsRequest`.
  public init(_ message: NetlinkMessage) throws(NetlinkError) {
    let fields = try IPVSRequestBuilder.fields(of: message).requiredAttribute(Self.attribute)
      .nestedAttributes()
    func requiredNumber(_ field: UInt16) throws(NetlinkError) -> UInt32 {
      try fields.requiredAttribute(field).number()
    }
    let familyNumber = try fields.requiredAttribute(AttributeType.family).number(UInt16.self)
    guard let family = IPFamily(number: familyNumber) else { throw .malformed }
    endpoint = try fields.endpoint(family, address: AttributeType.address, port: AttributeType.port)
    weight = try requiredNumber(AttributeType.weight)
    isTranslated = try requiredNumber(AttributeType.method) == Self.translationMethod
    connections =
      try Int(requiredNumber(AttributeType.activeConnections))
      + Int(requiredNumber(AttributeType.inactiveConnections))
  }

  /// Encodes a destination. Without a weight, encodes only the fields that identify it.
  static func write(_ endpoint: IPEndpoint, weight: UInt32?, into writer: inout NetlinkWriter) {
    writer.writeNested(attribute) { writer in
      writer.writeAttribute(AttributeType.address, address: endpoint.address)
      writer.writeAttribute(AttributeType.port, bigEndian: endpoint.port)
      guard let weight else { return }
      writer.writeAttribute(AttributeType.method, number: translationMethod)
      writer.writeAttribute(AttributeType.weight, number: weight)
      writer.writeAttribute(AttributeType.upperThreshold, number: UInt32(0))
      writer.writeAttribute(AttributeType.lowerThreshold, number: UInt32(0))
    }
  }
}
