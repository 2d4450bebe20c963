import Base

/// The file format of the disk caches for Service rules and network policies.
///
/// A header is followed by blocks. Each block has a length, keys with their values, and a CRC-32C.
/// The first block has all keys, and each later block has changes. An empty value removes its key.
struct CacheFile {
  private(set) var entries: [Bytes: Bytes] = [:]
  /// False if a later block is damaged. `entries` then has the state before that block.
  private(set) var isIntact = true

  private static let header = Bytes("keelson cache 1\n")

  static func encode(_ entries: [Bytes: Bytes]) -> Bytes {
    Bytes(joining: [header, encodeBlock(entries.lazy.map { ($0.key, $0.value) })])
  }

  static func encodeBlock(_ entries: some Sequence<(Bytes, Bytes)>) -> Bytes {
    var body = ByteBuffer()
    for (key, value) in entries {
      body.write(prefixed: key)
      body.write(prefixed: value)
    }
    let bytes = body.take()
    var block = ByteBuffer()
    block.write(prefixed: bytes)
    block.write(littleEndian: checksum(bytes))
    return block.take()
  }

  /// Fails if the header or the first block is damaged.
  init?(decoding bytes: Bytes) {
    guard bytes.hasPrefix(Self.header) else { return nil }
    var reader = ByteReader(bytes.dropFirst(Self.header.count))
    guard let first = try? Self.readBlock(&reader) else { return nil }
    apply(first)
    while isIntact, !reader.isAtEnd {
      if let changes = try? Self.readBlock(&reader) { apply(changes) } else { isIntact = false }
    }
  }

  private mutating func apply(_ changes: [(Bytes, Bytes)]) {
    for (key, value) in changes { entries[key] = value.isEmpty ? nil : value }
  }

  /// Returns the inverted CRC-32C, so that the zeros that a power failure leaves do not form a
  /// valid empty block.
  private static func checksum(_ body: Bytes) -> UInt32 { ~CRC32C.checksum(body) }

  private static func readBlock(_ reader: inout ByteReader) throws(ByteReaderError)
    -> [(Bytes, Bytes)]?
  {
    let body = try reader.readLengthPrefixed()
    guard try reader.readInteger(littleEndian: UInt32.self) == checksum(body) else { return nil }
    var fields = ByteReader(body)
    var entries: [(Bytes, Bytes)] = []
    while !fields.isAtEnd {
      entries.append((try fields.readLengthPrefixed(), try fields.readLengthPrefixed()))
    }
    return entries
  }
}
