import Base
import KVStore
import Raft
import WAL

/// The manifest of a checkpoint, which lists its segments and its position in the log. It is also
/// sent to a peer that needs a snapshot.
///
/// The format is little-endian: magic `KEELCHK\n`, version u32, CRC-32C u32 of the rest; the last
/// entry's term and index (u64 each); the log's durable end (generation and offset, u64 each; zero
/// when sent to a peer); then the configuration and the key space's manifest, each prefixed with
/// its length (varint).
struct CheckpointManifest: Equatable {
  static let file: FilePath = "checkpoint/manifest"
  static let temporaryFile: FilePath = "checkpoint/manifest.new"

  var snapshot: SnapshotMetadata
  /// The durable end of the log when this manifest was written. Recovery must find at least that
  /// much.
  var durableFloor: WALPosition
  /// The key space's own manifest, which names its segments.
  var state: Bytes

  private static let header = ChecksumHeader(magic: "KEELCHK\n", version: 1)

  static func segmentFilePath(_ segment: SegmentID) -> FilePath {
    FilePath("checkpoint/" + segment.fileName)
  }

  func encoded() -> Bytes {
    Self.header.encode(capacity: state.count + 256) { buffer in
      buffer.write(littleEndian: snapshot.last.term.value)
      buffer.write(littleEndian: snapshot.last.index.value)
      buffer.write(littleEndian: durableFloor.generation)
      buffer.write(littleEndian: durableFloor.offset)
      buffer.write(prefixed: snapshot.configuration.encoded())
      buffer.write(prefixed: state)
    }
  }

  enum DecodingError: Error, Equatable {
    case unknownVersion(UInt32)
    case damaged(offset: Int)
  }
}

extension CheckpointManifest {
  init(decoding bytes: Bytes) throws(DecodingError) {
    guard bytes.count > 16, bytes.hasPrefix(Self.header.magic) else { throw .damaged(offset: 0) }
    var reader = ByteReader(bytes)
    var version: UInt32 = 0
    do throws(ByteReaderError) {
      _ = try reader.readBytes(Self.header.magic.count)
      version = try reader.readInteger(littleEndian: UInt32.self)
      let checksum = try reader.readInteger(littleEndian: UInt32.self)
      if version == Self.header.version, CRC32C.checksum(bytes.dropFirst(16)) == checksum,
        let manifest = try Self.decodeBody(&reader)
      {
        self = manifest
        return
      }
    } catch {
      throw .damaged(offset: reader.offset)
    }
    if version != Self.header.version { throw .unknownVersion(version) }
    throw .damaged(offset: reader.offset)
  }

  private static func decodeBody(
    _ reader: inout ByteReader
  ) throws(ByteReaderError) -> CheckpointManifest? {
    let term = Term(try reader.readInteger(littleEndian: UInt64.self))
    let index = LogIndex(try reader.readInteger(littleEndian: UInt64.self))
    // As in Raft messages, values are limited to 2^62 so that arithmetic cannot overflow.
    guard term.value < 1 << 62, index.value < 1 << 62 else { return nil }
    let generation = try reader.readInteger(littleEndian: UInt64.self)
    let offset = try reader.readInteger(littleEndian: UInt64.self)
    guard let configuration = ClusterConfiguration(decoding: try reader.readLengthPrefixed()) else {
      return nil
    }
    let state = try reader.readLengthPrefixed()
    guard reader.isAtEnd else { return nil }
    return CheckpointManifest(
      snapshot: SnapshotMetadata(
        last: EntryID(term: term, index: index), configuration: configuration),
      durableFloor: WALPosition(generation: generation, offset: offset), state: state)
  }
}
