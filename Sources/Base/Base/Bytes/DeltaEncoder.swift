/// Bytes that are stored as their differences from a reference, which similar values share.
public struct DeltaEncodedBytes: Sendable {
  fileprivate let reference: [UInt8]
  /// A sequence of instructions. Each has length-prefixed bytes to insert, and then the offset and
  /// the length of a range of the reference to copy, as varints.
  fileprivate let instructions: [UInt8]

  /// The memory in bytes that this value does not share with others.
  public var encodedCount: Int { instructions.count }

  public var decoded: Bytes {
    var reader = ByteReader(Bytes(instructions))
    var buffer = ByteBuffer(capacity: reference.count + instructions.count)
    do throws(ByteReaderError) {
      while !reader.isAtEnd {
        buffer.write(try reader.readLengthPrefixed())
        let (start, length) = (Int(try reader.readVarint()), Int(try reader.readVarint()))
        buffer.write(Bytes(reference)[start..<start + length])
      }
    } catch {
      preconditionFailure("the encoder writes only complete instructions")
    }
    return buffer.take()
  }
}

/// Encodes values as their differences from earlier ones. A value that resembles none of the
/// recently used references becomes a reference itself.
public struct DeltaEncoder: Sendable {
  private static let referencesMax = 8
  /// The most recently used one is first.
  private var references: [DeltaReference] = []

  public init() {}

  public mutating func encode(_ value: Bytes) -> DeltaEncodedBytes {
    let bytes = value.array
    for index in references.indices {
      guard let encoded = references[index].encode(bytes) else { continue }
      let used = references.remove(at: index)
      references.insert(used, at: 0)
      return encoded
    }
    let reference = DeltaReference(bytes.withoutSpareCapacity)
    if references.count == Self.referencesMax { references.removeLast() }
    references.insert(reference, at: 0)
    var whole = ByteBuffer()
    whole.writeInstruction(inserting: Bytes(), copying: 0..<bytes.count)
    return DeltaEncodedBytes(reference: reference.bytes, instructions: whole.take().array)
  }
}

/// A value that others are compared with, and an index of its contents.
private struct DeltaReference: Sendable {
  /// The length of the indexed sequences, and of the shortest range that is copied.
  private static let matchMin = 8
  private static let slotBits = 12

  let bytes: [UInt8]
  /// The offset of a sequence of `matchMin` bytes, by its hash.
  private var offsets = [UInt32](repeating: 0, count: 1 << slotBits)

  init(_ bytes: [UInt8]) {
    self.bytes = bytes
    for offset in stride(from: bytes.count - Self.matchMin, through: 0, by: -1) {
      offsets[Self.slot(of: bytes, at: offset)] = UInt32(truncatingIfNeeded: offset)
    }
  }

  /// Returns nil if the differences take more than a third of the value's length.
  func encode(_ value: [UInt8]) -> DeltaEncodedBytes? {
    let lengthMax = value.count / 3
    guard abs(value.count - bytes.count) <= lengthMax else { return nil }
    var instructions = ByteBuffer(capacity: 512)
    var (position, encodedEnd, copiedEnd) = (0, 0, 0)
    while position + Self.matchMin <= value.count {
      guard instructions.count + position - encodedEnd <= lengthMax else { return nil }
      // Most differences, such as a UID or a time, replace bytes without changing the length.
      var match = commonRange(at: copiedEnd + position - encodedEnd, with: value, at: position)
      if match.count < Self.matchMin {
        let indexed = Int(offsets[Self.slot(of: value, at: position)])
        match = commonRange(at: indexed, with: value, at: position)
      }
      guard match.count >= Self.matchMin else {
        position += 1
        continue
      }
      instructions.writeInstruction(inserting: Bytes(value)[encodedEnd..<position], copying: match)
      position += match.count
      (encodedEnd, copiedEnd) = (position, match.upperBound)
    }
    instructions.writeInstruction(inserting: Bytes(value).dropFirst(encodedEnd), copying: 0..<0)
    return DeltaEncodedBytes(
      reference: bytes, instructions: instructions.take().array.withoutSpareCapacity)
  }

  /// Returns the longest range from `start` whose bytes are also in `value` at `position`.
  private func commonRange(at start: Int, with value: [UInt8], at position: Int) -> Range<Int> {
    guard start < bytes.count, bytes[start] == value[position] else { return 0..<0 }
    let (own, other) = (Bytes(bytes).dropFirst(start), Bytes(value).dropFirst(position))
    return start..<start + (own.firstDifference(from: other) ?? min(own.count, other.count))
  }

  private static func slot(of bytes: [UInt8], at offset: Int) -> Int {
    var word: UInt64 = 0
    for index in offset..<offset + matchMin { word = word << 8 | UInt64(bytes[index]) }
    return Int((word &* 0x9E37_79B9_7F4A_7C15) >> (64 - slotBits))
  }
}

extension ByteBuffer {
  fileprivate mutating func writeInstruction(inserting bytes: Bytes, copying range: Range<Int>) {
    write(prefixed: bytes)
    write(varint: UInt64(range.lowerBound))
    write(varint: UInt64(range.count))
  }
}

extension [UInt8] {
  fileprivate var withoutSpareCapacity: [UInt8] {
    var copy: [UInt8] = []
    copy.reserveCapacity(count)
    copy += self
    return copy
  }
}
