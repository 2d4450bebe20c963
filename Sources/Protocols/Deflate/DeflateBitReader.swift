import Base

/// Reads bits from incremental input, least significant bit of each byte first (RFC 1951 §3.1.1).
///
/// Reading past the input throws `truncated`. After more input is appended, reading resumes at the
/// last `commitPosition`, so a decoder needs no state within a symbol or a header.
struct DeflateBitReader: Sendable {
  private var bytes: [UInt8] = []
  private var bitOffset = 0
  private var committedBitOffset = 0

  /// The number of complete bytes not read yet.
  var remainingBytes: Int { bytes.count - (bitOffset + 7) >> 3 }

  /// The number of bytes from the last commit to the end of the input.
  var uncommittedBytes: Int { bytes.count - committedBitOffset >> 3 }

  mutating func append(_ more: Bytes) {
    bytes = bytes[(committedBitOffset >> 3)...] + more.array
    committedBitOffset &= 7
    bitOffset = committedBitOffset
  }

  mutating func commitPosition() { committedBitOffset = bitOffset }

  /// At least the next 16 bits, with zeros beyond the input's end.
  var lookahead: Int {
    let first = bitOffset >> 3
    var word = 0
    for step in 0..<3 where first + step < bytes.count {
      word |= Int(bytes[first + step]) &<< (8 * step)
    }
    return word &>> (bitOffset & 7)
  }

  mutating func skip(_ count: Int) throws(InflateError) {
    guard bitOffset + count <= bytes.count * 8 else { throw .truncated }
    bitOffset += count
  }

  /// Reads a number of 0 to 16 bits.
  mutating func readBits(_ count: Int) throws(InflateError) -> Int {
    let value = lookahead & (1 &<< count - 1)
    try skip(count)
    return value
  }

  mutating func skipToByte() { bitOffset = (bitOffset + 7) & ~7 }

  mutating func readBytes(_ count: Int) throws(InflateError) -> ArraySlice<UInt8> {
    skipToByte()
    let first = bitOffset >> 3
    try skip(count * 8)
    return bytes[first..<first + count]
  }
}
