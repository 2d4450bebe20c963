import Base

/// The reason why a part of a file cannot be read.
enum FormatError: Error, Equatable {
  case damaged
  /// The file is intact, but a later Keelson version wrote it.
  case unknownVersion(Int)
}

/// Reads the fields of a file. It validates every length and count.
struct FieldReader {
  private var reader: ByteReader

  init(_ bytes: Bytes) { reader = ByteReader(bytes) }

  /// Reads what `write(checked:)` wrote, and fails if the checksum differs.
  init(checking bytes: Bytes) throws(FormatError) {
    guard bytes.count >= 4 else { throw .damaged }
    let stored = (0..<4).reduce(0) { $0 | UInt32(bytes[$1]) << (8 * $1) }
    guard stored == CRC32C.checksum(bytes.dropFirst(4)) else { throw .damaged }
    self.init(bytes.dropFirst(4))
  }

  var isAtEnd: Bool { reader.isAtEnd }
  var rest: Bytes { reader.bytes.dropFirst(reader.offset) }

  mutating func readNumber(atMost limit: Int = Int(Int32.max)) throws(FormatError) -> Int {
    let number = try readVarint()
    guard number <= limit else { throw .damaged }
    return Int(number)
  }

  mutating func readZigzagVarint() throws(FormatError) -> Int64 { Int64(zigzag: try readVarint()) }

  mutating func readLengthPrefixed() throws(FormatError) -> Bytes {
    do { return try reader.readLengthPrefixed() } catch { throw .damaged }
  }

  /// Reads a count and then that many items, each of which has at least one byte.
  mutating func readList<Item>(_ item: (inout FieldReader) throws(FormatError) -> Item)
    throws(FormatError) -> [Item]
  {
    var items: [Item] = []
    for _ in 0..<(try readNumber(atMost: reader.remaining)) { items.append(try item(&self)) }
    return items
  }

  private mutating func readVarint() throws(FormatError) -> UInt64 {
    do { return try reader.readVarint() } catch { throw .damaged }
  }
}

extension ByteBuffer {
  /// Writes a number that is not negative.
  mutating func write(number: some BinaryInteger) { write(varint: UInt64(number)) }

  mutating func write(difference: Int64) { write(varint: difference.zigzag) }

  /// Writes the CRC-32C and then the bytes, and returns the total length.
  @discardableResult
  mutating func write(checked bytes: Bytes) -> Int {
    write(littleEndian: CRC32C.checksum(bytes))
    write(bytes)
    return 4 + bytes.count
  }
}
