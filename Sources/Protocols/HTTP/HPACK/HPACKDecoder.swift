public import Base

/// Decodes header blocks (RFC 7541) and maintains the dynamic table.
public struct HPACKDecoder: Sendable {
  public struct HeaderSection: Equatable, Sendable {
    public let fields: HeaderFields
    /// Whether all names and values contain only characters that RFC 9113 §8.2.1 allows.
    public let isValid: Bool
    /// Whether the header list exceeded its limit. If so, its fields are discarded, but the block
    /// is still decoded to keep the table in sync.
    public let isTooLarge: Bool
  }

  /// The advertised table size, an upper bound on the size that the encoder chooses.
  public let tableBytesMax: Int
  /// The maximum header list size, as defined in RFC 9113 §6.5.2.
  public let listBytesMax: Int
  private var table: DynamicTable
  /// Recently decoded blocks, cached because repeated requests often have identical header bytes.
  private var cache: [CachedBlock] = []
  private var nextEvictionIndex = 0
  /// Incremented whenever the dynamic table changes.
  private var generation: UInt64 = 0
  /// The value of `generation` after the previous block. Blocks that use the dynamic table are not
  /// cached while the table keeps changing.
  private var lastGeneration: UInt64 = 0

  private struct CachedBlock {
    let block: Bytes
    /// Nil if the block references only the static table.
    let generation: UInt64?
    let section: HeaderSection
  }

  private static let cachedBlocksMax = 8
  private static let cachedBlockBytesMax = 1024

  public init(tableBytesMax: Int = 4096, listBytesMax: Int) {
    self.tableBytesMax = tableBytesMax
    self.listBytesMax = listBytesMax
    table = DynamicTable(bytesMax: tableBytesMax)
  }

  /// Decodes a complete block. After an error, the table is out of sync and the decoder is
  /// unusable.
  public mutating func decode(_ block: Bytes) throws(HPACKError) -> HeaderSection {
    for cacheIndex in cache.indices where cache[cacheIndex].generation ?? generation == generation {
      if cache[cacheIndex].block == block { return cache[cacheIndex].section }
    }
    var parser = HeaderBlockParser(block: block)
    let generationBefore = generation
    let section = try parser.parse(table: &table, tableBytesMax, listBytesMax)
    if parser.changedTable { generation &+= 1 }
    let isStable = generation == generationBefore && generation == lastGeneration
    lastGeneration = generation
    if !parser.changedTable && (isStable || !parser.usedTable) {
      addToCache(block, generation: parser.usedTable ? generation : nil, section)
    }
    return section
  }

  private mutating func addToCache(_ block: Bytes, generation: UInt64?, _ section: HeaderSection) {
    guard block.count <= Self.cachedBlockBytesMax else { return }
    // Copy the block, because it is a slice of a large read buffer.
    var copy = ByteBuffer(capacity: block.count)
    copy.write(block)
    let entry = CachedBlock(block: copy.take(), generation: generation, section: section)
    if cache.count < Self.cachedBlocksMax {
      cache.append(entry)
    } else {
      cache[nextEvictionIndex] = entry
      nextEvictionIndex = (nextEvictionIndex + 1) % Self.cachedBlocksMax
    }
  }

  /// The size of the dynamic table, as defined in §4.1.
  package var tableBytes: Int { table.bytes }
}

/// Parses one header block.
private struct HeaderBlockParser {
  let block: Bytes
  var offset = 0
  var usedTable = false
  var changedTable = false
  private var fields: [HeaderField] = []
  private var listBytes = 0
  private var isTooLarge = false
  private var isValid = true

  init(block: Bytes) {
    self.block = block
    fields.reserveCapacity(12)
  }

  mutating func parse(
    table: inout DynamicTable, _ tableBytesMax: Int, _ listBytesMax: Int
  ) throws(HPACKError) -> HPACKDecoder.HeaderSection {
    while offset < block.count {
      let first = block[offset]
      if first & 0x80 != 0 {
        // §6.1: indexed.
        let entry = try lookUp(try readInteger(prefixBits: 7), table)
        isValid = isValid && entry.isValid
        try append(entry.field, listBytesMax)
      } else if first & 0xC0 == 0x40 {
        // §6.2.1: literal with incremental indexing.
        let entry = try readLiteralField(prefixBits: 6, table)
        table.insert(entry)
        changedTable = true
        try append(entry.field, listBytesMax)
      } else if first & 0xE0 == 0x20 {
        // §6.3: table size update, allowed only at the start of a block (§4.2).
        let size = try readInteger(prefixBits: 5)
        guard listBytes == 0, size <= UInt32(clamping: tableBytesMax) else {
          throw .badTableSize(size)
        }
        table.resize(to: Int(size))
        changedTable = true
      } else {
        // §6.2.2 and §6.2.3: literal without indexing.
        try append(try readLiteralField(prefixBits: 4, table).field, listBytesMax)
      }
    }
    return HPACKDecoder.HeaderSection(
      fields: HeaderFields(fields), isValid: isValid, isTooLarge: isTooLarge)
  }

  private mutating func append(_ field: HeaderField, _ listBytesMax: Int) throws(HPACKError) {
    listBytes += field.name.count + field.value.count + 32
    guard listBytes <= 4 * listBytesMax else { throw .listTooLarge }
    guard listBytes > listBytesMax else { return fields.append(field) }
    isTooLarge = true
    fields = []
  }

  private mutating func lookUp(
    _ index: UInt32, _ table: DynamicTable
  ) throws(HPACKError) -> DynamicTable.Field {
    guard index > 0 else { throw .badIndex(index) }
    if index <= UInt32(StaticTable.count) {
      return DynamicTable.Field(field: StaticTable.fields[Int(index) - 1], isValid: true)
    }
    usedTable = true
    guard let entry = table[Int(index) - StaticTable.count - 1] else { throw .badIndex(index) }
    return entry
  }

  private mutating func readLiteralField(
    prefixBits: UInt8, _ table: DynamicTable
  ) throws(HPACKError) -> DynamicTable.Field {
    let index = try readInteger(prefixBits: prefixBits)
    let name: Bytes
    var isValidField: Bool
    if index == 0 {
      name = try readString()
      isValidField = FieldSyntax.isValidName(name)
    } else {
      let entry = try lookUp(index, table)
      name = entry.field.name
      isValidField = entry.isValid || FieldSyntax.isValidName(name)
    }
    let value = try readString()
    isValidField = isValidField && FieldSyntax.isValidValue(value)
    isValid = isValid && isValidField
    return DynamicTable.Field(field: HeaderField(name, value), isValid: isValidField)
  }

  /// Reads an integer (§5.1) of at most 2^32-1, with at most five continuation octets.
  private mutating func readInteger(prefixBits: UInt8) throws(HPACKError) -> UInt32 {
    let prefixMax = UInt64(1) << UInt64(prefixBits) - 1
    guard offset < block.count else { throw .truncated }
    var value = UInt64(block[offset]) & prefixMax
    offset += 1
    guard value == prefixMax else { return UInt32(value) }
    for shift in 0..<5 {
      guard offset < block.count else { throw .truncated }
      let octet = block[offset]
      offset += 1
      value += UInt64(octet & 0x7F) << UInt64(7 * shift)
      if octet & 0x80 == 0 {
        guard let result = UInt32(exactly: value) else { throw .integerTooLarge }
        return result
      }
    }
    throw .integerTooLarge
  }

  /// Reads a string (§5.2). Returns a copy, so that stored fields do not retain the read buffer.
  private mutating func readString() throws(HPACKError) -> Bytes {
    guard offset < block.count else { throw .truncated }
    let isHuffman = block[offset] & 0x80 != 0
    let length = Int(try readInteger(prefixBits: 7))
    guard length <= block.count - offset else { throw .truncated }
    let raw = block[offset..<offset + length]
    offset += length
    if isHuffman { return try HuffmanCoding.decode(raw) }
    var copy = ByteBuffer(capacity: length)
    copy.write(raw)
    return copy.take()
  }
}
