public import Base

/// A numbered value within a netlink message. It may hold further attributes.
public struct NetlinkAttribute: Equatable, Sendable {
  /// The number, with the flags in its two highest bits.
  public let type: UInt16
  public let value: Bytes

  private static let headerBytes = 4
  fileprivate static let numberMask: UInt16 = 0x3FFF
  static let nestedFlag: UInt16 = 0x8000

  public init(_ type: UInt16, bytes: Bytes) {
    precondition(Self.headerBytes + bytes.count <= UInt16.max, "an attribute is under 64 KiB")
    self.type = type
    value = bytes
  }

  public init(_ type: UInt16, number: some FixedWidthInteger) {
    var buffer = ByteBuffer()
    buffer.write(littleEndian: number)
    self.init(type, bytes: buffer.take())
  }

  public init(_ type: UInt16, text: String) {
    self.init(type, bytes: Bytes(text + "\0"))
  }

  public init(_ type: UInt16, address: IPAddress) {
    self.init(type, bytes: Bytes(address.octets))
  }

  public init(_ type: UInt16, nesting attributes: [NetlinkAttribute]) {
    self.init(type | Self.nestedFlag, bytes: attributes.encoded)
  }

  public static func decodeAll(in bytes: Bytes) throws(NetlinkError) -> [NetlinkAttribute] {
    var attributes: [NetlinkAttribute] = []
    var rest = bytes
    while !rest.isEmpty {
      let length = Int(try rest.number(UInt16.self))
      guard length >= headerBytes, length <= rest.count else { throw .malformed }
      attributes.append(NetlinkAttribute(try rest.number(at: 2), bytes: rest[headerBytes..<length]))
      rest = rest.dropFirst(aligned: length)
    }
    return attributes
  }

  public func nestedAttributes() throws(NetlinkError) -> [NetlinkAttribute] {
    try Self.decodeAll(in: value)
  }

  public func number<Value: FixedWidthInteger>(_: Value.Type = Value.self) throws(NetlinkError)
    -> Value
  {
    try value.number()
  }

  public func address() throws(NetlinkError) -> IPAddress {
    guard let address = IPAddress(octets: value.array) else { throw .malformed }
    return address
  }

  /// The value as a string, up to the first zero byte.
  public var text: String { value.prefix(value.firstOffset { $0 == 0 } ?? value.count).text }
}

extension [NetlinkAttribute] {
  /// Returns the first attribute of the type, ignoring its flags.
  public subscript(type type: UInt16) -> NetlinkAttribute? {
    first { $0.type & NetlinkAttribute.numberMask == type }
  }

  func requiredAttribute(_ type: UInt16) throws(NetlinkError) -> NetlinkAttribute {
    guard let attribute = self[type: type] else { throw .malformed }
    return attribute
  }

  var encoded: Bytes {
    var writer = NetlinkWriter()
    writer.write(self)
    return writer.buffer.take()
  }
}

extension Bytes {
  func dropFirst(aligned length: Int) -> Bytes { dropFirst(Swift.min((length + 3) & ~3, count)) }

  func number<Value: FixedWidthInteger>(
    _: Value.Type = Value.self, at offset: Int = 0
  ) throws(NetlinkError) -> Value {
    var reader = ByteReader(self)
    do {
      _ = try reader.readBytes(offset)
      return try reader.readInteger(littleEndian: Value.self)
    } catch {
      throw .malformed
    }
  }
}

extension IPFamily {
  /// The kernel's `AF_INET` or `AF_INET6`.
  var number: UInt8 { self == .v4 ? 2 : 10 }

  init?(number: some BinaryInteger) {
    guard let family = Self.allCases.first(where: { $0.number == number }) else { return nil }
    self = family
  }
}
