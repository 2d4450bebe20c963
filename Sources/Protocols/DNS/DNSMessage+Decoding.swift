public import Base

/// An error in decoding a DNS message.
public enum DNSError: Error, Hashable, Sendable {
  case endsEarly
  case badLabel(offset: Int)
  /// A compression pointer does not point backwards, or the pointer chain is too long.
  case badPointer(offset: Int)
  case nameTooLong(offset: Int)
  case severalQuestions
  /// There are several OPT records, or an OPT record has a non-root name.
  case badEDNS
}

extension DNSMessage {
  static let headerBytes = 12

  /// Decodes only the header, which is enough to respond to a malformed message.
  public init?(headerOf bytes: Bytes) {
    guard bytes.count >= Self.headerBytes else { return nil }
    let bits = UInt16(bytes[2]) << 8 | UInt16(bytes[3])
    self.init(id: UInt16(bytes[0]) << 8 | UInt16(bytes[1]), flags: Flags(rawValue: bits & 0x87F0))
    opcode = UInt8(bits >> 11 & 15)
    answer.code.number = bits & 15
  }

  /// Decodes a complete message. Bytes after the last record are ignored.
  public init(decoding bytes: Bytes) throws(DNSError) {
    guard let header = DNSMessage(headerOf: bytes) else { throw .endsEarly }
    self = header
    var reader = MessageReader(bytes: bytes, offset: 4)
    let (questions, records) = (try reader.readUInt16(), try reader.readUInt16())
    let (authorities, additionals) = (try reader.readUInt16(), try reader.readUInt16())
    guard questions <= 1 else { throw .severalQuestions }
    if questions == 1 { question = try reader.readQuestion() }
    for _ in 0..<records { answer.records.append(try reader.readRecord()) }
    for _ in 0..<authorities { answer.authorities.append(try reader.readRecord()) }
    for _ in 0..<additionals {
      let record = try reader.readRecord()
      if record.type == .opt { try decodeEDNS(record) } else { answer.additionals.append(record) }
    }
  }

  /// EDNS stores its fields in the record's class and TTL (RFC 6891 §6.1.3).
  private mutating func decodeEDNS(_ record: ResourceRecord) throws(DNSError) {
    guard edns == nil, record.name == .root else { throw .badEDNS }
    edns = EDNS(wantsSignatures: record.ttlSeconds & 0x8000 != 0)
    edns?.payloadBytes = record.recordClass
    edns?.version = UInt8(truncatingIfNeeded: record.ttlSeconds >> 16)
    answer.code.number |= UInt16(record.ttlSeconds >> 24) << 4
  }
}

/// Reads a DNS message. Unlike `ByteReader`, it can seek, which compressed names require.
private struct MessageReader {
  let bytes: Bytes
  var offset: Int

  /// The maximum number of compression pointers in a name. A name has at most 127 labels, and needs
  /// at most one pointer for each.
  private static let pointersMax = 127

  mutating func readUInt16() throws(DNSError) -> UInt16 {
    try UInt16(readByte()) << 8 | UInt16(readByte())
  }

  mutating func readQuestion() throws(DNSError) -> Question {
    var question = Question(try readName(), RecordType(try readUInt16()))
    question.recordClass = try readUInt16()
    return question
  }

  mutating func readRecord() throws(DNSError) -> ResourceRecord {
    let owner = try readQuestion()
    let ttlSeconds = try UInt32(readUInt16()) << 16 | UInt32(readUInt16())
    let length = Int(try readUInt16())
    let (end, layout) = (offset + length, owner.type.nameLayout)
    var data = RecordData(type: owner.type, head: try readBytes(layout.headOctets))
    for _ in 0..<layout.nameCount { data.names.append(try readName()) }
    data.tail = try readBytes(end - offset)
    var record = ResourceRecord(owner.name, ttlSeconds: ttlSeconds, data)
    record.recordClass = owner.recordClass
    return record
  }

  /// Reads a name that may be compressed (RFC 1035 §4.1.4).
  private mutating func readName() throws(DNSError) -> DomainName {
    var octets: [UInt8] = []
    octets.reserveCapacity(64)
    var offsetAfterFirstPointer: Int?
    var pointerCount = 0
    while true {
      let start = offset
      let first = Int(try readByte())
      switch first {
      case 0:
        offset = offsetAfterFirstPointer ?? offset
        return DomainName(octets: octets)
      case 1...DomainName.labelOctetsMax:
        octets.append(UInt8(first))
        for _ in 0..<first { octets.append(try readByte()) }
        guard octets.count <= DomainName.octetsMax else { throw .nameTooLong(offset: start) }
      case 0xC0...:
        let target = (first & 0x3F) << 8 | Int(try readByte())
        pointerCount += 1
        guard target < start, pointerCount <= Self.pointersMax else {
          throw .badPointer(offset: start)
        }
        offsetAfterFirstPointer = offsetAfterFirstPointer ?? offset
        offset = target
      default: throw .badLabel(offset: start)
      }
    }
  }

  private mutating func readByte() throws(DNSError) -> UInt8 {
    guard offset < bytes.count else { throw .endsEarly }
    offset += 1
    return bytes[offset - 1]
  }

  /// Returns a copy, so that a cached record does not retain the whole message.
  private mutating func readBytes(_ count: Int) throws(DNSError) -> Bytes {
    guard count >= 0, offset + count <= bytes.count else { throw .endsEarly }
    offset += count
    return Bytes(bytes[(offset - count)..<offset].array)
  }
}
