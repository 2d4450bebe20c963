public import Base
import Raft
import WAL

/// A member's cluster ID and member ID, which are fixed for the lifetime of its data directory.
public struct MemberIdentity: Equatable, Sendable {
  public let cluster: UInt64
  public let member: NodeID

  public init(cluster: UInt64, member: NodeID) {
    self.cluster = cluster
    self.member = member
  }

  /// The content of the file `member`.
  public var encoded: Bytes {
    MemberDirectory.header.encode { buffer in
      buffer.write(littleEndian: cluster)
      buffer.write(littleEndian: member.value)
    }
  }

  public static func read(from disk: any Disk) throws(MemberError) -> MemberIdentity? {
    try MemberDirectory.readIdentity(on: disk)
  }
}

/// The layout of a data directory.
///
/// - `member`: the identity. Little-endian: magic `KEELMEM\n`, version u32, CRC-32C u32 of the
///   rest, cluster ID u64, member ID u64. It is created last, so all other files must exist if it
///   does.
/// - `member.new`: the identity while the directory is being created. Other files are invalid then.
/// - `applied`: the last applied entry at a clean shutdown (`AppliedEntryMark`). Written by the
///   server.
/// - `peers`: the last known addresses of the other members. Written by the server.
/// - `promises`: the disk watermarks of the other members (`PeerWatermarks`).
/// - `log-end`: how far the log is durable (`LogEndFile`).
/// - `wal-id`: present if `wal` is a link into `--wal-dir` (the server's `WALDirectory`).
/// - `wal/`: the log. `checkpoint/`: the manifest and the segments that it lists.
enum MemberDirectory {
  static let identity: FilePath = "member"
  static let temporaryIdentity: FilePath = "member.new"
  static let checkpoints: FilePath = "checkpoint"

  fileprivate static let header = ChecksumHeader(magic: "KEELMEM\n", version: 1)
  private static let identityBytes = 32

  enum DirectoryState {
    /// The directory has no member. `leftovers` are files from an interrupted start, to be removed.
    case new(leftovers: [FilePath])
    case member
  }

  /// Throws if the directory belongs to another member, or has data but no identity.
  static func inspectState(
    _ configuration: MemberConfiguration, _ disk: any Disk
  ) throws(MemberError) -> DirectoryState {
    var names: [String] = []
    var dataFiles: [FilePath] = []
    do throws(DiskError) {
      names = try disk.list(nil)
      for directory in [configuration.wal.directory, checkpoints] {
        dataFiles += try disk.list(directory).map { FilePath("\(directory.text)/\($0)") }
      }
    } catch {
      throw .disk(error)
    }
    if let found = try readIdentity(on: disk) {
      guard found.cluster == configuration.clusterID else {
        throw .otherCluster(found: found.cluster, expected: configuration.clusterID)
      }
      guard found.member == configuration.id else {
        throw .otherMember(found: found.member, expected: configuration.id)
      }
      return .member
    }
    if let remains = dataFiles.first, !names.contains(temporaryIdentity.text) {
      throw .identityLost(remains: remains)
    }
    return .new(leftovers: dataFiles)
  }

  static func readIdentity(on disk: any Disk) throws(MemberError) -> MemberIdentity? {
    let bytes: Bytes
    do throws(DiskError) {
      guard try disk.list(nil).contains(identity.text) else { return nil }
      bytes = try disk.read(identity, offset: 0, count: identityBytes)
    } catch {
      throw .disk(error)
    }
    var reader = ByteReader(bytes)
    guard (try? reader.readBytes(header.magic.count)) == header.magic,
      let version = try? reader.readInteger(littleEndian: UInt32.self),
      let checksum = try? reader.readInteger(littleEndian: UInt32.self),
      let cluster = try? reader.readInteger(littleEndian: UInt64.self),
      let member = try? reader.readInteger(littleEndian: UInt64.self)
    else { throw .corrupt(file: identity, offset: 0) }
    guard version == header.version else { throw .unknownVersion(file: identity, version: version) }
    guard CRC32C.checksum(bytes.dropFirst(16)) == checksum else {
      throw .corrupt(file: identity, offset: 16)
    }
    return MemberIdentity(cluster: cluster, member: NodeID(member))
  }

  /// Returns the operations that create the directory, with the identity file last.
  static func creationOperations(
    _ configuration: MemberConfiguration, leftovers: [FilePath], contents: [DiskOperation]
  ) -> [DiskOperation] {
    let bytes = MemberIdentity(cluster: configuration.clusterID, member: configuration.id).encoded
    let start: [DiskOperation] = [
      .create(temporaryIdentity, size: bytes.count), .write(temporaryIdentity, offset: 0, bytes),
      .sync(temporaryIdentity), .syncDirectory(nil),
    ]
    return start + leftovers.map { .remove($0) } + [
      .makeDirectory(checkpoints), .syncDirectory(nil),
    ] + contents + [.rename(temporaryIdentity, to: identity), .syncDirectory(nil)]
  }
}
