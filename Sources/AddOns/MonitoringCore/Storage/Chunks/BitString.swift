import Base

/// A sequence of 0 to 64 bits. The lowest bit is written first.
struct BitString {
  var value: UInt64 = 0
  var count = 0

  /// Returns the Elias gamma code of a positive number. Small numbers get short codes.
  static func eliasGammaCode(_ number: UInt64) -> BitString {
    BitString(value: 0, count: number.width - 1) + BitString(value: 1, count: 1)
      + .bitsBelowHighest(of: number)
  }

  /// Returns the number's bits without its highest set bit, which a reader can restore from the bit
  /// width.
  static func bitsBelowHighest(of number: UInt64) -> BitString {
    let count = max(0, number.width - 1)
    return BitString(value: number & (1 << count - 1), count: count)
  }

  static func + (first: BitString, second: BitString) -> BitString {
    precondition(first.count + second.count <= 64, "joined bits fit a word")
    return BitString(
      value: first.value | second.value << first.count, count: first.count + second.count)
  }
}

/// Packs bits into bytes.
struct ChunkBitWriter {
  private var words: [UInt64] = []
  /// The bits that do not fill a word yet.
  private var rest = BitString()

  mutating func write(_ bits: BitString) {
    let freeBits = 64 - rest.count
    guard bits.count >= freeBits else { return rest = rest + bits }
    words.append(rest.value | bits.value << rest.count)
    rest = BitString(value: bits.value >> freeBits, count: bits.count - freeBits)
  }

  /// Appends all bits to the buffer, and fills the last byte with zeros.
  func copy(to buffer: inout ByteBuffer) {
    for word in words { buffer.write(littleEndian: word) }
    for shift in stride(from: 0, to: rest.count, by: 8) {
      buffer.write(UInt8(truncatingIfNeeded: rest.value >> shift))
    }
  }
}

/// Reads the bits that a `ChunkBitWriter` has written.
struct ChunkBitReader {
  private let bytes: Bytes
  private var offset = 0
  private var ahead = BitString()

  init(_ bytes: Bytes) { self.bytes = bytes }

  /// Reads 0 to 64 bits.
  mutating func readBits(_ count: Int) throws(FormatError) -> UInt64 {
    guard count <= 32 else { return try readBits(32) | readBits(count - 32) << 32 }
    if ahead.count < count { refill() }
    guard ahead.count >= count else { throw .damaged }
    defer { ahead = BitString(value: ahead.value &>> count, count: ahead.count - count) }
    return ahead.value & (1 &<< count - 1)
  }

  /// Reads a gamma code of a number below 256.
  mutating func readGamma() throws(FormatError) -> UInt64 {
    if ahead.count < 8 { refill() }
    let width = ahead.value.trailingZeroBitCount + 1
    guard width <= 8 else { throw .damaged }
    _ = try readBits(width)
    return try readNumber(width: width)
  }

  /// Reads a number of `width` bits whose highest set bit was not stored.
  mutating func readNumber(width: Int) throws(FormatError) -> UInt64 {
    guard (0...64).contains(width) else { throw .damaged }
    return width == 0 ? 0 : try readBits(width - 1) | 1 << (width - 1)
  }

  private mutating func refill() {
    while ahead.count <= 56, offset < bytes.count {
      ahead.value |= UInt64(bytes[offset]) &<< ahead.count
      ahead.count += 8
      offset += 1
    }
  }
}

extension UInt64 {
  var width: Int { 64 - leadingZeroBitCount }
}

extension Int64 {
  /// Maps 0, -1, 1, -2 and so on to 0, 1, 2, 3, so that numbers near zero need few bits.
  var zigzag: UInt64 { UInt64(bitPattern: (self << 1) ^ (self >> 63)) }

  init(zigzag: UInt64) { self = Int64(zigzag >> 1) ^ -Int64(zigzag & 1) }
}
