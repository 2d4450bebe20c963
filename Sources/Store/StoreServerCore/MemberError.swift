public import Base
public import KVStore
public import WAL

/// The reason why a member cannot start from its data directory. The directory was not changed.
public enum MemberError: Error, Equatable {
  case otherCluster(found: UInt64, expected: UInt64)
  case otherMember(found: NodeID, expected: NodeID)
  /// The directory has data but no identity file. The member's votes may be lost, so it must not
  /// use its old ID: remove it from the cluster, empty the directory and add it again.
  case identityLost(remains: FilePath)
  case corrupt(file: FilePath, offset: UInt64)
  /// A file of the checkpoint does not exist.
  case missing(file: FilePath)
  case unknownVersion(file: FilePath, version: UInt32)
  /// The file is encrypted with the key of this name, which is not configured.
  case keyMissing(file: FilePath, key: UInt64)
  /// The checkpoint's files are intact, but this release cannot decode them.
  case state(KVFormatError)
  /// An error in the log. A `missing` log has the same consequences as `identityLost`.
  case log(WALError)
  case disk(DiskError)
}

extension MemberError {
  /// The part of a data directory that is damaged, which determines how it is repaired.
  public enum DamagedPart: Sendable {
    /// Committed state only. `CheckpointRepair` copies it from a peer.
    case checkpoint
    /// Votes or acknowledged entries may be lost, so the member must not vote under its ID again.
    case log
  }

  /// The damaged part, or nil if the error has another cause.
  public var damagedPart: DamagedPart? {
    switch self {
    case .corrupt(let file, _), .missing(let file):
      file.directory == MemberDirectory.checkpoints ? .checkpoint : nil
    case .log(.missing), .log(.corrupt): .log
    case .otherCluster, .otherMember, .identityLost, .unknownVersion, .keyMissing, .state, .log,
      .disk:
      nil
    }
  }
}
