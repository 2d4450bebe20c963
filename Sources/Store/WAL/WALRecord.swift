import Base
public import Raft

/// One record of a batch in the write-ahead log.
///
/// The format is little-endian: CRC-32C u32 (of the rest, chained from the previous record),
/// payload length u32, segment generation u64, log index u64, term u64, kind u8, entry kind u8, two
/// zero bytes, payload. A hard state has the index of the last entry before it, and the vote as its
/// payload (u64, 0 for none).
public enum WALRecord: Hashable, Sendable {
  case hardState(HardState)
  case entry(Entry)
  /// A snapshot replaced the log, which restarts after this entry.
  case reset(EntryID)

  static let headerBytes = 36

  private enum Kind: UInt8 {
    case hardState = 1
    case entry = 2
    case reset = 3
  }

  /// The size on disk, in bytes.
  var size: Int {
    switch self {
    case .hardState: Self.headerBytes + 8
    case .entry(let entry): Self.headerBytes + entry.payload.count
    case .reset: Self.headerBytes
    }
  }

  /// Whether the payload is large enough to be written without a copy.
  var isShared: Bool {
    if case .entry(let entry) = self { return entry.payload.count >= Limits.sharedBytesMin }
    return false
  }

  var payload: Bytes {
    switch self {
    case .hardState(let state):
      var buffer = ByteBuffer(capacity: 8)
      buffer.write(littleEndian: state.vote?.value ?? 0)
      return buffer.take()
    case .entry(let entry): return entry.payload
    case .reset: return Bytes()
    }
  }

  /// Appends the header of this record, which follows the entry `last`. The caller writes `payload`
  /// next. Returns the record's checksum, which the next record chains from.
  func encodeHeader(
    of payload: Bytes, into buffer: inout ByteBuffer, generation: UInt64, last: LogIndex,
    chain: UInt32
  ) -> UInt32 {
    let start = buffer.count
    buffer.write(littleEndian: UInt32(0))
    buffer.write(littleEndian: UInt32(payload.count))
    buffer.write(littleEndian: generation)
    switch self {
    case .hardState(let state):
      Self.writeHeaderFields(last, state.term, .hardState, entryKind: 0, into: &buffer)
    case .entry(let entry):
      Self.writeHeaderFields(
        entry.index, entry.term, .entry, entryKind: entry.kind.rawValue, into: &buffer)
    case .reset(let id):
      Self.writeHeaderFields(id.index, id.term, .reset, entryKind: 0, into: &buffer)
    }
    let headChecksum = buffer.checksum(of: start + 4..<buffer.count, continuing: chain)
    var checksum = CRC32C(continuing: headChecksum)
    checksum.update(payload)
    buffer.patch(littleEndian: checksum.value, at: start)
    return checksum.value
  }

  private static func writeHeaderFields(
    _ index: LogIndex, _ term: Term, _ kind: Kind, entryKind: UInt8, into buffer: inout ByteBuffer
  ) {
    buffer.write(littleEndian: index.value)
    buffer.write(littleEndian: term.value)
    buffer.write(kind.rawValue)
    buffer.write(entryKind)
    buffer.write(littleEndian: UInt16(0))
  }

  /// Decodes the record at the reader's position. Returns nil unless it has this generation and
  /// continues the checksum chain.
  static func decode(
    from reader: inout ByteReader, generation: UInt64, chain: UInt32
  ) -> (record: WALRecord, chain: UInt32)? {
    do {
      let checksum = try reader.readInteger(littleEndian: UInt32.self)
      let start = reader.offset
      let length = try reader.readInteger(littleEndian: UInt32.self)
      guard try reader.readInteger(littleEndian: UInt64.self) == generation else { return nil }
      let index = LogIndex(try reader.readInteger(littleEndian: UInt64.self))
      let term = Term(try reader.readInteger(littleEndian: UInt64.self))
      let kind = Kind(rawValue: try reader.readUInt8())
      let entryKind = Entry.Kind(rawValue: try reader.readUInt8())
      guard try reader.readInteger(littleEndian: UInt16.self) == 0 else { return nil }
      let payload = try reader.readBytes(Int(length))
      var crc = CRC32C(continuing: chain)
      crc.update(reader.bytes[start..<reader.offset])
      guard let kind, crc.value == checksum else { return nil }
      let id = EntryID(term: term, index: index)
      switch kind {
      case .hardState:
        var votes = ByteReader(payload)
        let vote = try votes.readInteger(littleEndian: UInt64.self)
        let state = HardState(term: term, vote: vote == 0 ? nil : NodeID(vote))
        return votes.isAtEnd ? (.hardState(state), checksum) : nil
      case .entry:
        guard let entryKind else { return nil }
        return (.entry(Entry(id: id, kind: entryKind, payload: payload)), checksum)
      case .reset:
        return payload.isEmpty ? (.reset(id), checksum) : nil
      }
    } catch {
      return nil
    }
  }
}
