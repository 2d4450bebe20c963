/// An error in decoding a value from bytes.
public enum ByteReaderError: Error, Equatable {
  /// Fewer bytes were left than the value needs.
  case truncated(offset: Int, needed: Int)
  /// A varint had more than ten bytes or did not fit into 64 bits.
  case varintTooLong(offset: Int)
}

/// Reads values from bytes in order. It never reads past the end, and never traps on invalid input.
public struct ByteReader {
  public let bytes: Bytes
  /// The offset of the next value, in 0...bytes.count.
  public private(set) var offset = 0

  @inlinable
  public init(_ bytes: Bytes) {
    self.bytes = bytes
  }

  @inlinable public var remaining: Int { bytes.count - offset }
  @inlinable public var isAtEnd: Bool { offset == bytes.count }

  public mutating func readUInt8() throws(ByteReaderError) -> UInt8 {
    guard remaining >= 1 else { throw .truncated(offset: offset, needed: 1) }
    offset += 1
    return bytes[offset - 1]
  }

  public mutating func readInteger<Value: FixedWidthInteger>(
    littleEndian type: Value.Type
  ) throws(ByteReaderError) -> Value {
    let width = Value.bitWidth / 8
    guard remaining >= width else { throw .truncated(offset: offset, needed: width) }
    var value: Value = 0
    for byte in 0..<width {
      value |= Value(truncatingIfNeeded: bytes[offset + byte]) << Value(8 * byte)
    }
    offset += width
    return value
  }

  public mutating func readInteger<Value: FixedWidthInteger>(
    bigEndian type: Value.Type
  ) throws(ByteReaderError) -> Value {
    try readInteger(littleEndian: type).byteSwapped
  }

  /// Reads a base-128 varint. It has at most ten bytes, and the tenth is at most 1.
  public mutating func readVarint() throws(ByteReaderError) -> UInt64 {
    let (first, length) = (offset, min(remaining, 10))
    var value: UInt64 = 0
    for position in 0..<length {
      let byte = bytes.storage[bytes.start &+ first &+ position]
      value |= UInt64(byte & 0x7F) &<< (7 &* position)
      guard byte < 0x80 else { continue }
      guard position < 9 || byte <= 1 else { break }
      offset = first + position + 1
      return value
    }
    throw length == 10 ? .varintTooLong(offset: first) : .truncated(offset: bytes.count, needed: 1)
  }

  /// Reads the next `count` bytes, sharing their storage.
  public mutating func readBytes(_ count: Int) throws(ByteReaderError) -> Bytes {
    guard count >= 0, remaining >= count else { throw .truncated(offset: offset, needed: count) }
    offset += count
    return bytes[offset - count..<offset]
  }

  public mutating func readLengthPrefixed() throws(ByteReaderError) -> Bytes {
    let length = try readVarint()
    guard length <= UInt64(remaining) else {
      throw .truncated(offset: offset, needed: Int(clamping: length))
    }
    return try readBytes(Int(length))
  }
}

extension ByteReaderError: CustomStringConvertible {
  public var description: String {
    switch self {
    case .truncated(let offset, _): "unexpected end of data at byte \(offset)"
    case .varintTooLong(let offset): "the integer at byte \(offset) exceeds 64 bits"
    }
  }
}
