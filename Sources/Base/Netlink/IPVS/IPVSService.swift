public import Base

/// A virtual service of IPVS, without its destinations.
public struct IPVSService: Equatable, Sendable {
  public var key: Key
  public var scheduler: String
  public var flags: Flags
  /// The time for which a client stays assigned to its destination, or nil without persistence.
  public var persistenceSeconds: UInt32?

  public struct Key: Hashable, Comparable, Sendable {
    public var endpoint: IPEndpoint
    public var transport: IPProtocol

    public init(_ endpoint: IPEndpoint, _ transport: IPProtocol) {
      self.endpoint = endpoint
      self.transport = transport
    }

    public static func < (left: Self, right: Self) -> Bool {
      (left.endpoint, left.transport.rawValue) < (right.endpoint, right.transport.rawValue)
    }

    func write(into writer: inout NetlinkWriter) {
      writer.writeAttribute(AttributeType.family, number: UInt16(endpoint.address.family.number))
      writer.writeAttribute(AttributeType.transport, number: UInt16(transport.rawValue))
      writer.writeAttribute(AttributeType.address, address: endpoint.address)
      writer.writeAttribute(AttributeType.port, bigEndian: endpoint.port)
    }
  }

  /// The kernel's `IP_VS_SVC_F_` flags.
  public struct Flags: OptionSet, Hashable, Sendable {
    public let rawValue: UInt32

    public init(rawValue: UInt32) {
      self.rawValue = rawValue
    }

    fileprivate static let persistent = Flags(rawValue: 0x1)
    /// The kernel sets this flag on every service in its table.
    fileprivate static let listed = Flags(rawValue: 0x2)
    /// A hashing scheduler chooses again when it hits a destination of weight 0.
    public static let fallback = Flags(rawValue: 0x8)
    /// A hashing scheduler includes the client's port in the hash.
    public static let hashesPort = Flags(rawValue: 0x10)
    /// A flag that no scheduler uses. ipvsadm calls it `flag-3`.
    public static let spare = Flags(rawValue: 0x20)
  }

  /// The kernel's `IPVS_SVC_ATTR_` numbers.
  private enum AttributeType {
    static let family: UInt16 = 1
    static let transport: UInt16 = 2
    static let address: UInt16 = 3
    static let port: UInt16 = 4
    static let scheduler: UInt16 = 6
    static let flags: UInt16 = 7
    static let timeout: UInt16 = 8
    static let clientMask: UInt16 = 9
  }

  static let attribute: UInt16 = 1

  public init(_ key: Key, scheduler: String, flags: Flags = [], persistenceSeconds: UInt32? = nil) {
    self.key = key
    self.scheduler = scheduler
    self.flags = flags
    self.persistenceSeconds = persistenceSeconds
  }

  /// Decodes a reply to `IPVSRequestBuilder.listServices`. Returns nil for a firewall mark service.
  public init?(_ message: NetlinkMessage) throws(NetlinkError) {
    let fields = try IPVSRequestBuilder.fields(of: message).requiredAttribute(Self.attribute)
      .nestedAttributes()
    let familyNumber = try fields.requiredAttribute(AttributeType.family).number(UInt16.self)
    guard let family = IPFamily(number: familyNumber),
      let number = try fields[type: AttributeType.transport]?.number(UInt16.self),
      let transport = UInt8(exactly: number).flatMap(IPProtocol.init(rawValue:))
    else { return nil }
    let all = Flags(rawValue: try fields.requiredAttribute(AttributeType.flags).number())
    let seconds = try fields.requiredAttribute(AttributeType.timeout).number(UInt32.self)
    key = Key(
      try fields.endpoint(family, address: AttributeType.address, port: AttributeType.port),
      transport)
    scheduler = try fields.requiredAttribute(AttributeType.scheduler).text
    flags = all.subtracting([.persistent, .listed])
    persistenceSeconds = all.contains(.persistent) ? seconds : nil
  }

  func write(into writer: inout NetlinkWriter) {
    let all = persistenceSeconds == nil ? flags : flags.union(.persistent)
    key.write(into: &writer)
    writer.writeAttribute(AttributeType.scheduler, text: scheduler)
    writer.writeAttribute(AttributeType.flags) {
      $0.buffer.write(littleEndian: all.rawValue)
      // The second word is the mask of the flags to set.
      $0.buffer.write(littleEndian: UInt32.max)
    }
    writer.writeAttribute(AttributeType.timeout, number: persistenceSeconds ?? 0)
    // IPv4 takes a mask here, and IPv6 the length of a prefix.
    writer.writeAttribute(
      AttributeType.clientMask, number: key.endpoint.address.family == .v4 ? UInt32.max : 128)
  }
}
