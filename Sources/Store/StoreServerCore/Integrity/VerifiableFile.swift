public import Base
import KVStore
import WAL

/// A file that a running member needs for its next start, with the content it must have.
public struct VerifiableFile: Sendable {
  enum Content {
    case segment(SegmentID, EncryptionAtRest)
    case manifest(EncryptionAtRest)
    case log(DurableWALRange)
    /// The file is updated in place, so only its size is checked.
    case logEnd
  }

  public let path: FilePath
  let content: Content

  /// Whether this is a segment of the write-ahead log.
  public var isLogSegment: Bool { if case .log = content { true } else { false } }

  /// The smallest valid size in bytes.
  public var sizeMin: UInt64 {
    switch content {
    case .segment(let id, _): id.length
    case .manifest: 1
    case .log(let extent): extent.end.offset
    case .logEnd: UInt64(LogEndFile.bytes)
    }
  }

  /// Whether a file of `size` bytes matches its checksums. May be called on any thread.
  public func isIntact(size: UInt64, read: (_ offset: UInt64, _ count: Int) throws -> Bytes) throws
    -> Bool
  {
    guard size >= sizeMin else { return false }
    do {
      switch content {
      case .segment(let id, let encryption):
        guard size - id.length <= EncryptionAtRest.overheadBytesMax else { return false }
        return id.matches(try encryption.decrypt(read(0, Int(size)), of: path))
      case .manifest(let encryption):
        guard size <= SnapshotReceiver.manifestBytesMax else { return false }
        _ = try CheckpointManifest(decoding: encryption.decrypt(read(0, Int(size)), of: path))
        return true
      case .log(let extent): return try extent.isIntact(read: read)
      case .logEnd: return true
      }
    } catch is MemberError, is CheckpointManifest.DecodingError {
      return false
    }
  }
}
