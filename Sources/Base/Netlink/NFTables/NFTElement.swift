public import Base

/// A concatenation of fields, such as `10.96.0.1 . tcp . 443`. It is stored inline.
public struct NFTTuple: Hashable, Sendable {
  /// Each field is padded to whole words. A word's lowest byte is the first on the wire.
  private var words = InlineArray<10, UInt32>(repeating: 0)
  private(set) var count = 0

  /// Enough words for two IPv6 addresses, a protocol and a port.
  static let countMax = 10

  public init() {}

  public func appending(_ address: IPAddress) -> Self {
    let bits = address.bits
    return (0..<address.family.addressBytes / 4).reversed().reduce(self) {
      $0.appending(number: UInt32(truncatingIfNeeded: bits >> (32 * $1)).byteSwapped)
    }
  }

  public func appending(_ transport: IPProtocol) -> Self {
    appending(number: UInt32(transport.rawValue))
  }

  public func appending(port: UInt16) -> Self { appending(number: UInt32(port.byteSwapped)) }

  public func appending(number: UInt32) -> Self {
    precondition(count < Self.countMax, "too many fields for a tuple")
    var longer = self
    longer.words[count] = number
    longer.count += 1
    return longer
  }

  public static func == (left: Self, right: Self) -> Bool {
    left.count == right.count && (0..<left.count).allSatisfy { left.words[$0] == right.words[$0] }
  }

  public func hash(into hasher: inout Hasher) {
    for index in 0..<count { hasher.combine(words[index]) }
  }

  fileprivate init(_ attribute: NetlinkAttribute) throws(NetlinkError) {
    guard let bytes = try attribute.nestedAttributes()[type: NetlinkAttribute.plainData]?.value,
      bytes.count <= 4 * Self.countMax
    else { throw .malformed }
    self.init()
    for offset in stride(from: 0, to: bytes.count, by: 4) {
      self = appending(number: try bytes.number(at: offset))
    }
  }

  fileprivate func write(to writer: inout NetlinkWriter) {
    writer.writeAttribute(NetlinkAttribute.plainData) {
      for index in 0..<count { $0.buffer.write(littleEndian: words[index]) }
    }
  }
}

/// An element of a set, or of a map if it has a `value`.
public struct NFTElement: Hashable, Sendable {
  public let key: NFTTuple
  public let value: NFTTuple

  /// The kernel's `NFTA_SET_ELEM_` numbers.
  enum AttributeType {
    static let listSet: UInt16 = 2
    static let listElements: UInt16 = 3
    static let key: UInt16 = 1
    static let value: UInt16 = 2
  }

  public init(_ key: NFTTuple, _ value: NFTTuple = NFTTuple()) {
    self.key = key
    self.value = value
  }

  /// Decodes a reply to `NFTQuery.elementsRequest`.
  public static func decodeAll(in message: NetlinkMessage) throws(NetlinkError) -> [NFTElement] {
    let items = try message.nftFields()[type: AttributeType.listElements]?.nestedAttributes() ?? []
    return try items.map { item throws(NetlinkError) in
      let fields = try item.nestedAttributes()
      let key = try NFTTuple(fields.requiredAttribute(AttributeType.key))
      guard let value = fields[type: AttributeType.value] else { return NFTElement(key) }
      return NFTElement(key, try NFTTuple(value))
    }
  }

  func write(to writer: inout NetlinkWriter) {
    writer.writeNested(NetlinkAttribute.listItem) {
      $0.writeNested(AttributeType.key, key.write)
      if value.count > 0 { $0.writeNested(AttributeType.value, value.write) }
    }
  }
}
