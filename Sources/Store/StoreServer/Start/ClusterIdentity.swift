import Base
import EtcdAPI
import KVStore
import Linux
import Protobuf
import StoreServerCore

/// A member's cluster ID, member ID and list of peers, stored in the file `peers` of its data
/// directory.
///
/// The flags determine these only for a new directory. Members and addresses may change later
/// without a change to the flags.
///
/// The format is little-endian: magic `KEELPRS\n`, version u32, CRC-32C u32 of the rest, cluster ID
/// u64, member ID u64, then the token and the member list, each prefixed with its length (varint).
struct ClusterIdentity: Equatable {
  let identity: MemberIdentity
  /// The token with which this member bootstrapped its cluster. Empty if it joined or was restored.
  var token = ""
  var memberList: MemberList

  private static let header = ChecksumHeader(magic: "KEELPRS\n", version: 1)
}

extension ClusterIdentity {
  /// Creates the identity that the flags specify for a new cluster.
  init(bootstrapping configuration: StoreConfiguration) {
    identity = MemberIdentity(cluster: configuration.cluster.id, member: configuration.local.id)
    token = configuration.clusterToken
    memberList = configuration.cluster.memberList
  }

  /// Returns the identity for an existing data directory. If the flags specify another member or
  /// cluster, it returns the identity from the flags, so that the member rejects the directory.
  static func resolve(
    _ stored: MemberIdentity, saved: ClusterIdentity?, configuration: StoreConfiguration
  ) -> ClusterIdentity {
    let fromFlags = ClusterIdentity(bootstrapping: configuration)
    guard var saved, saved.identity == stored else {
      // Stored format: a directory may lack the file `peers`. Also, `--force-new-cluster` needs no
      // peers.
      let isForcedNewCluster =
        configuration.forcesNewCluster && stored.cluster != fromFlags.identity.cluster
      return isForcedNewCluster
        ? ClusterIdentity(identity: stored, memberList: MemberList()) : fromFlags
    }
    guard stored == fromFlags.identity || saved.matchesConfiguration(configuration) else {
      return fromFlags
    }
    // Until the cluster has a replicated member list, the flags give each member's current address.
    for (index, member) in saved.memberList.members.enumerated() where saved.memberList.version == 0
    {
      guard let moved = configuration.cluster.member(named: member.name) else { continue }
      saved.memberList.members[index].peerURLs = moved.peerURLs.map(\.text)
    }
    return saved
  }

  /// Whether the flags differ from the original ones only in members and addresses.
  private func matchesConfiguration(_ configuration: StoreConfiguration) -> Bool {
    guard !token.isEmpty else {
      return !memberList.members.contains {
        $0.name == configuration.name && $0.id != identity.member.value
      }
    }
    return token == configuration.clusterToken
      && memberList[identity.member]?.name == configuration.name
  }

  // MARK: - The file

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

  /// Like `write`, but throws the error that stops a member from starting.
  func save(in directory: String, named name: String = "peers") throws(StartError) {
    do { try write(in: directory, named: name) } catch { throw .dataDirectory(directory, error) }
  }

  var encoded: Bytes {
    Self.header.encode { buffer in
      buffer.write(littleEndian: identity.cluster)
      buffer.write(littleEndian: identity.member.value)
      buffer.write(prefixed: Bytes(token))
      buffer.write(prefixed: memberList.encoded)
    }
  }

  init?(decoding bytes: Bytes) {
    guard var reader = Self.header.bodyReader(of: bytes) else { return nil }
    do {
      let cluster = try reader.readInteger(littleEndian: UInt64.self)
      let member = NodeID(try reader.readInteger(littleEndian: UInt64.self))
      self.init(
        identity: MemberIdentity(cluster: cluster, member: member),
        token: try reader.readLengthPrefixed().text,
        memberList: try MemberList(decoding: reader.readLengthPrefixed()))
    } catch {
      return nil
    }
  }
}
