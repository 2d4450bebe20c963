public import Base

/// Writing protobuf fields. Zero values are written too; the caller omits them, since members of a
/// oneof must keep theirs.
extension ByteBuffer {
  @inlinable
  public mutating func write(varint value: UInt64, field: UInt32) {
    write(varint: UInt64(field << 3))
    write(varint: value)
  }

  /// Writes the bit pattern of a double or fixed64.
  public mutating func write(fixed64 bits: UInt64, field: UInt32) {
    write(varint: UInt64(field << 3 | 1))
    for byteIndex in 0..<8 { write(UInt8(truncatingIfNeeded: bits >> (8 * UInt64(byteIndex)))) }
  }

  @inlinable
  public mutating func write(bytes: Bytes, field: UInt32) {
    write(varint: UInt64(field << 3 | 2))
    write(prefixed: bytes)
  }

  @inlinable
  public mutating func write(string: String, field: UInt32) {
    write(varint: UInt64(field << 3 | 2))
    write(varint: UInt64(string.utf8.count))
    write(string)
  }

  @inlinable
  public mutating func write<Message: ProtobufMessage>(message: Message, field: UInt32) {
    write(varint: UInt64(field << 3 | 2))
    write(varint: UInt64(message.encodedLength))
    message.encode(into: &self)
  }

  /// Starts a message whose length is not known yet. Returns the offset for `endPrefixed`.
  @inlinable
  public mutating func beginMessage(field: UInt32) -> Int {
    write(varint: UInt64(field << 3 | 2))
    return beginPrefixed()
  }

  /// Writes a packed repeated int32 or enum. Writes nothing if it is empty.
  public mutating func write(packed values: [Int32], field: UInt32) {
    if values.isEmpty { return }
    write(varint: UInt64(field << 3 | 2))
    write(varint: UInt64(packedLength(values)))
    for value in values { write(varint: protobufVarint(value)) }
  }
}

/// Negative enum values and int32 are written as 64-bit varints of ten bytes.
@inlinable
public func protobufVarint(_ value: Int32) -> UInt64 {
  UInt64(bitPattern: Int64(value))
}

/// Returns the encoded size of a value of `count` bytes, including its length prefix but not its
/// tag.
@inlinable
public func prefixedLength(_ count: Int) -> Int {
  varintLength(UInt64(count)) + count
}

/// Returns the encoded size of a packed field's values, without the tag and length prefix.
public func packedLength(_ values: [Int32]) -> Int {
  values.reduce(0) { $0 + varintLength(protobufVarint($1)) }
}
