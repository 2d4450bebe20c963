public import Base

extension DNSMessage {
  private static let ednsBytes = 11

  /// Writes the message with compressed names into at most `bytesMax` bytes, 512...65,535.
  ///
  /// A truncated message keeps the records that fit, since some resolvers cannot retry over TCP.
  /// Additional records, and name servers that accompany an answer, are included completely or not
  /// at all; omitting them does not count as truncation (RFC 2181 §9).
  public func encoded(bytesMax: Int = streamBytesMax) -> Bytes {
    precondition((512...Self.streamBytesMax).contains(bytesMax), "the sizes that DNS allows")
    var writer = MessageWriter(bytesMax: bytesMax - (edns == nil ? 0 : Self.ednsBytes))
    writer.octets.reserveCapacity(256)
    writer.octets += repeatElement(0, count: Self.headerBytes)
    if let question { writer.write(question.name, question.type, question.recordClass) }
    let records = writer.writeUntilFull(answer.records)
    let needsAuthorities = records == 0 || answer.authorities.contains { $0.type != .ns }
    var authorities = needsAuthorities ? writer.writeUntilFull(answer.authorities) : 0
    let flags = writer.isFull ? flags.union(.truncated) : flags
    if !needsAuthorities { authorities = writer.writeAllOrNone(answer.authorities) }
    var additionals = writer.writeAllOrNone(answer.additionals)
    if let edns {
      writer.write(.root, .opt, edns.payloadBytes)
      writer.write((answer.code.number >> 4) << 8 | UInt16(edns.version))
      writer.write(edns.wantsSignatures ? 0x8000 : 0)
      writer.write(0)
      additionals += 1
    }
    let bits = flags.rawValue | UInt16(opcode) << 11 | answer.code.number & 15
    let header = [id, bits, question == nil ? 0 : 1, records, authorities, additionals]
    for (index, number) in header.enumerated() { writer.overwrite(number, at: 2 * index) }
    return Bytes(writer.octets)
  }
}

private struct MessageWriter {
  let bytesMax: Int
  var octets: [UInt8] = []
  var isFull = false
  /// The suffixes of the names written so far, as targets of compression pointers. Comparison is
  /// case-sensitive, so that compression preserves case.
  var suffixes: [(octets: ArraySlice<UInt8>, offset: UInt16)] = []

  /// The maximum number of remembered suffixes, which limits the search time. Suffixes that recur
  /// are usually among the first ones written.
  private static let suffixesMax = 64
  private static let pointerMax = 0x3FFF

  /// Writes records until one does not fit, and returns their number.
  mutating func writeUntilFull(_ records: [ResourceRecord]) -> UInt16 {
    var count: UInt16 = 0
    for record in records where !isFull {
      let start = octets.count
      write(record)
      isFull = octets.count > bytesMax
      if isFull { octets.removeSubrange(start...) } else { count += 1 }
    }
    return count
  }

  /// Writes the records if all of them fit, and returns the number that it wrote.
  mutating func writeAllOrNone(_ records: [ResourceRecord]) -> UInt16 {
    let start = octets.count
    let count = writeUntilFull(records)
    guard isFull else { return count }
    octets.removeSubrange(start...)
    return 0
  }

  private mutating func write(_ record: ResourceRecord) {
    write(record.name, record.type, record.recordClass)
    write(UInt16(record.ttlSeconds >> 16))
    write(UInt16(truncatingIfNeeded: record.ttlSeconds))
    write(0)
    let start = octets.count
    octets += record.data.head.array
    for name in record.data.names { write(name, compressed: record.type.allowsCompression) }
    octets += record.data.tail.array
    overwrite(UInt16(clamping: octets.count - start), at: start - 2)
  }

  mutating func write(_ name: DomainName, _ type: RecordType, _ recordClass: UInt16) {
    write(name, compressed: true)
    write(type.number)
    write(recordClass)
  }

  private mutating func write(_ name: DomainName, compressed: Bool) {
    for start in name.labelStarts {
      let suffix = name.octets[start...]
      if let known = suffixes.first(where: { $0.octets == suffix }) {
        if compressed { return write(0xC000 | known.offset) }
      } else if suffixes.count < Self.suffixesMax, octets.count <= Self.pointerMax {
        suffixes.append((suffix, UInt16(octets.count)))
      }
      octets += suffix.prefix(1 + Int(name.octets[start]))
    }
    octets.append(0)
  }

  mutating func write(_ number: UInt16) {
    octets.append(UInt8(number >> 8))
    octets.append(UInt8(number & 255))
  }

  mutating func overwrite(_ number: UInt16, at offset: Int) {
    octets[offset] = UInt8(number >> 8)
    octets[offset + 1] = UInt8(number & 255)
  }
}
