import Base
import Raft

/// The file names and layout of log segments.
///
/// A segment is a file of fixed size. Its first sector is the segment header, followed by batches
/// that each start at a sector boundary. A batch (a header, records and zero padding) is written
/// together and synced once. No two batches share a sector, so a torn write cannot damage durable
/// data. Sectors are 512 bytes, the smallest atomic disk write; larger physical sectors are
/// rewritten with the same leading bytes.
///
/// A segment that a checkpoint has made obsolete is renamed and reused with a new generation,
/// without erasing it. Headers and records contain their generation, so old ones are recognized.
/// Headers also contain the log's salt, which no client can know, so a stored value cannot imitate
/// a header.
enum WALSegment {
  static let sectorBytes = 512
  static let version: UInt32 = 1
  static let magic: Bytes = "KEELWAL\n"

  static func roundedToSectors(_ bytes: Int) -> Int {
    (bytes + sectorBytes - 1) / sectorBytes * sectorBytes
  }

  static func segmentFilePath(_ generation: UInt64, in directory: FilePath) -> FilePath {
    FilePath("\(directory.text)/\(Hex.zeroPadded(generation)).wal")
  }

  static func spareFilePath(_ number: UInt64, in directory: FilePath) -> FilePath {
    FilePath("\(directory.text)/\(Hex.zeroPadded(number)).spare")
  }

  /// Returns the number in a file name with this suffix, or nil for other names.
  static func parseFileNumber(_ name: String, suffix: String) -> UInt64? {
    guard name.hasSuffix(suffix), name.utf8.count == 16 + suffix.utf8.count else { return nil }
    return UInt64(name.prefix(16), radix: 16)
  }
}

/// The first sector of a segment. Little-endian: magic, version u32, CRC-32C u32 of the rest, salt,
/// generation, segment size, end of the previous segment (generation, offset), chain u32, zero u32,
/// term, vote, last entry's index and term.
struct WALSegmentHeader: Equatable {
  var salt: UInt64
  var generation: UInt64
  var segmentBytes: UInt64
  /// The end of the log before this segment, which was durable when this header was written.
  var durable: WALPosition
  /// The checksum of the last record before this segment.
  var chain: UInt32
  /// The state at the start of this segment, repeated because earlier segments may be removed.
  var hardState: HardState
  var last: EntryID

  private static let bytes = 96

  func encode(into buffer: inout ByteBuffer) {
    let start = buffer.count
    buffer.write(WALSegment.magic)
    buffer.write(littleEndian: WALSegment.version)
    buffer.write(littleEndian: UInt32(0))
    buffer.write(littleEndian: salt)
    buffer.write(littleEndian: generation)
    buffer.write(littleEndian: segmentBytes)
    buffer.write(littleEndian: durable.generation)
    buffer.write(littleEndian: durable.offset)
    buffer.write(littleEndian: chain)
    buffer.write(littleEndian: UInt32(0))
    buffer.write(littleEndian: hardState.term.value)
    buffer.write(littleEndian: hardState.vote?.value ?? 0)
    buffer.write(littleEndian: last.index.value)
    buffer.write(littleEndian: last.term.value)
    let checksum = buffer.checksum(of: start + 16..<buffer.count)
    buffer.patch(littleEndian: checksum, at: start + 12)
    buffer.write(zeros: WALSegment.sectorBytes - Self.bytes)
  }

  enum DecodingResult: Equatable {
    case header(WALSegmentHeader)
    case damaged
    case unknownVersion(UInt32)
  }

  static func decode(_ sector: Bytes) -> DecodingResult {
    var reader = ByteReader(sector)
    do {
      guard try reader.readBytes(WALSegment.magic.count) == WALSegment.magic else {
        return .damaged
      }
      let version = try reader.readInteger(littleEndian: UInt32.self)
      let checksum = try reader.readInteger(littleEndian: UInt32.self)
      guard version == WALSegment.version else { return .unknownVersion(version) }
      guard sector.count >= bytes, CRC32C.checksum(sector[16..<bytes]) == checksum else {
        return .damaged
      }
      let salt = try reader.readInteger(littleEndian: UInt64.self)
      let generation = try reader.readInteger(littleEndian: UInt64.self)
      let segmentBytes = try reader.readInteger(littleEndian: UInt64.self)
      let durable = try readPosition(&reader)
      let chain = try reader.readInteger(littleEndian: UInt32.self)
      _ = try reader.readInteger(littleEndian: UInt32.self)
      let term = Term(try reader.readInteger(littleEndian: UInt64.self))
      let vote = try reader.readInteger(littleEndian: UInt64.self)
      let index = LogIndex(try reader.readInteger(littleEndian: UInt64.self))
      let lastTerm = Term(try reader.readInteger(littleEndian: UInt64.self))
      return .header(
        WALSegmentHeader(
          salt: salt, generation: generation, segmentBytes: segmentBytes, durable: durable,
          chain: chain,
          hardState: HardState(term: term, vote: vote == 0 ? nil : NodeID(vote)),
          last: EntryID(term: lastTerm, index: index)))
    } catch {
      return .damaged
    }
  }
}

/// The header of a batch. Little-endian: magic u32, CRC-32C u32 of the rest, salt, generation,
/// offset, durable position (generation, offset), body bytes u32, records u32, chain u32, zero u32.
struct WALBatchHeader: Equatable {
  var salt: UInt64
  var generation: UInt64
  /// The batch's own offset in the segment, which detects a misdirected write.
  var offset: UInt64
  /// The durable end of the log when the batch was written.
  var durable: WALPosition
  var bodyBytes: UInt32
  var records: UInt32
  /// The checksum of the last record before this batch.
  var chain: UInt32

  static let bytes = 64
  private static let magic: UInt32 = 0x5442_574B

  func encode(into buffer: inout ByteBuffer) {
    let start = buffer.count
    buffer.write(littleEndian: Self.magic)
    buffer.write(littleEndian: UInt32(0))
    buffer.write(littleEndian: salt)
    buffer.write(littleEndian: generation)
    buffer.write(littleEndian: offset)
    buffer.write(littleEndian: durable.generation)
    buffer.write(littleEndian: durable.offset)
    buffer.write(littleEndian: bodyBytes)
    buffer.write(littleEndian: records)
    buffer.write(littleEndian: chain)
    buffer.write(littleEndian: UInt32(0))
    let checksum = buffer.checksum(of: start + 8..<buffer.count)
    buffer.patch(littleEndian: checksum, at: start + 4)
  }

  /// Decodes the header at `offset`, or returns nil if there is none with this salt and generation.
  /// A header with a different `offset` field is a misdirected write, but its durable position is
  /// still valid.
  static func decode(
    _ segment: Bytes, at offset: Int, generation: UInt64, salt: UInt64
  ) -> WALBatchHeader? {
    guard offset + bytes <= segment.count else { return nil }
    var reader = ByteReader(segment[offset..<offset + bytes])
    do {
      guard try reader.readInteger(littleEndian: UInt32.self) == magic else { return nil }
      let checksum = try reader.readInteger(littleEndian: UInt32.self)
      guard CRC32C.checksum(segment[offset + 8..<offset + bytes]) == checksum else { return nil }
      let header = WALBatchHeader(
        salt: try reader.readInteger(littleEndian: UInt64.self),
        generation: try reader.readInteger(littleEndian: UInt64.self),
        offset: try reader.readInteger(littleEndian: UInt64.self),
        durable: try readPosition(&reader),
        bodyBytes: try reader.readInteger(littleEndian: UInt32.self),
        records: try reader.readInteger(littleEndian: UInt32.self),
        chain: try reader.readInteger(littleEndian: UInt32.self))
      return header.salt == salt && header.generation == generation ? header : nil
    } catch {
      return nil
    }
  }
}

private func readPosition(_ reader: inout ByteReader) throws(ByteReaderError) -> WALPosition {
  let generation = try reader.readInteger(littleEndian: UInt64.self)
  let offset = try reader.readInteger(littleEndian: UInt64.self)
  return WALPosition(generation: generation, offset: offset)
}
