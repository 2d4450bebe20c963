import Base
import EtcdAPI
import KVStore
import Linux
import Protobuf
import StoreServerCore

/// Which cluster a member belongs to, and where it finds the others: the file `peers` of its data
/// directory.
///
/// Flags decide this only for a directory that is new. After that members and addresses may change,
/// and the flags need not follow.
///
/// Little-endian: magic `KEELPRS\n`, version u32, CRC-32C u32 of the rest, cluster id u64, member
/// id u64, the token and the roster, each behind its length (varint).
struct ClusterIdentity: Equatable {
  let identity: MemberIdentity
  /// The token under which this member founded its cluster; empty if it joined or was restored.
  var token = ""
  var memberList: MemberList

  private static let magic: Bytes = "KEELPRS\n"
  private static let version: UInt32 = 1
}

extension ClusterIdentity {
  /// Returns what the flags say of a cluster that begins.
  init(bootstrapping configuration: StoreConfiguration) {
    identity = MemberIdentity(cluster: configuration.cluster.id, member: configuration.local.id)
    token = configuration.clusterToken
    memberList = configuration.cluster.memberList
  }

  /// Decides whose member a directory is. If the flags are those of another member or cluster, it
  /// returns what they say, and the member then refuses the directory.
  static func resolve(
    _ stored: MemberIdentity, saved: ClusterIdentity?, configuration: StoreConfiguration
  ) -> ClusterIdentity {
    let fromFlags = ClusterIdentity(bootstrapping: configuration)
    guard var saved, saved.identity == stored else {
      // The first release kept no such file, and a rescue needs no peers.
      let isForcedNewCluster =
        configuration.forcesNewCluster && stored.cluster != fromFlags.identity.cluster
      return isForcedNewCluster
        ? ClusterIdentity(identity: stored, memberList: MemberList()) : fromFlags
    }
    guard stored == fromFlags.identity || saved.isCompatible(configuration) else {
      return fromFlags
    }
    // Until the cluster keeps a roster, a name in the flags says where that member is now.
    for (index, member) in saved.memberList.members.enumerated() where saved.memberList.version == 0
    {
      guard let moved = configuration.cluster.member(named: member.name) else { continue }
      saved.memberList.members[index].peerURLs = moved.peerURLs.map(\.text)
    }
    return saved
  }

  /// Whether the flags differ from the first ones in no more than members and addresses.
  private func isCompatible(_ configuration: StoreConfiguration) -> Bool {
    guard !token.isEmpty else {
      return !memberList.members.contains {
        $0.name == configuration.name && $0.id != identity.member.value
      }
    }
    return token == configuration.clusterToken
      && memberList[identity.member]?.name == configuration.name
  }

  // MARK: - The file

  /// Returns nil where the directory has no such file.
  static func read(in directory: String, named name: String = "peers") throws(StartError)
    -> ClusterIdentity?
  {
    let path = "\(directory)/\(name)"
    let bytes: Bytes
    do throws(Errno) {
      bytes = try Files.read(path)
    } catch {
      if error == .notFound { return nil }
      throw .dataDirectory(directory, error)
    }
    guard let saved = ClusterIdentity(decoding: bytes) else { throw .peersDamaged(path) }
    return saved
  }

  func write(in directory: String, named name: String = "peers") throws(Errno) {
    try Files.replace("\(directory)/\(name)", with: encoded)
  }

  var encoded: Bytes {
    var buffer = ByteBuffer()
    buffer.write(Self.magic)
    buffer.write(littleEndian: Self.version)
    buffer.write(littleEndian: UInt32(0))
    buffer.write(littleEndian: identity.cluster)
    buffer.write(littleEndian: identity.member.value)
    buffer.write(prefixed: Bytes(token))
    buffer.write(prefixed: memberList.encoded)
    buffer.patch(littleEndian: buffer.checksum(of: 16..<buffer.count), at: 12)
    return buffer.take()
  }

  init?(decoding bytes: Bytes) {
    var reader = ByteReader(bytes)
    do {
      guard try reader.readBytes(Self.magic.count) == Self.magic,
        try reader.readInteger(littleEndian: UInt32.self) == Self.version,
        try reader.readInteger(littleEndian: UInt32.self) == CRC32C.checksum(bytes.dropFirst(16))
      else { return nil }
      let cluster = try reader.readInteger(littleEndian: UInt64.self)
      let member = NodeID(try reader.readInteger(littleEndian: UInt64.self))
      self.init(
        identity: MemberIdentity(cluster: cluster, member: member),
        token: try reader.readPrefixed().text,
        memberList: try MemberList(decoding: reader.readPrefixed()))
    } catch {
      return nil
    }
  }
}
