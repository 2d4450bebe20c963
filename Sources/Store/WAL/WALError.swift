public import Base

/// An error in reading or writing the log.
public enum WALError: Error, Equatable {
  /// The log has no segment. Votes and entries may be lost, so the member's old ID must not be used
  /// again.
  case missing(directory: FilePath)
  /// The data at `offset` was durable but can no longer be read. Nothing was changed on disk.
  case corrupt(file: FilePath, offset: UInt64, Damage)
  case unknownVersion(file: FilePath, version: UInt32)
  /// An earlier write or sync failed, so it is no longer known what is durable.
  case poisoned
  case disk(DiskError)

  public enum Damage: Hashable, Sendable {
    case missingSegment
    case segmentHeader
    /// The batch at the error's offset fails its checks, or the file ends before that offset.
    case batch
    /// The checksums match, but entries are missing before this batch.
    case gap
  }
}

extension WALError.Damage: CustomStringConvertible {
  public var description: String {
    switch self {
    case .missingSegment: "the file is missing"
    case .segmentHeader: "invalid file header"
    case .batch: "corrupt or truncated log entries"
    case .gap: "log entries are missing"
    }
  }
}
