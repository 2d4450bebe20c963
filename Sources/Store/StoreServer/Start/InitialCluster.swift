public import Base
import Cryptography
import EtcdAPI
import KVStore
public import StoreServerCore

/// The members that a new cluster starts with, and the IDs derived from them.
///
/// The IDs are computed as in etcd. A member ID is the first eight bytes of the SHA-1 of its sorted
/// peer URLs and the cluster token. The cluster ID is the same hash of the sorted member IDs (eight
/// bytes each, big-endian).
public struct InitialCluster: Equatable, Sendable {
  public struct Member: Hashable, Sendable {
    public let id: NodeID
    public let name: String
    /// The peer URLs, sorted by their text.
    public let peerURLs: [MemberURL]
  }

  /// The members, sorted by ID.
  public let members: [Member]
  public let id: UInt64

  /// Reads `name=url,name=url`; one name may have several URLs.
  public init(parsing text: String, token: String) throws(ConfigurationError) {
    var urls: [String: [MemberURL]] = [:]
    var seen: Set<String> = []
    for part in text.split(byte: ",") {
      guard let equals = part.firstIndex(of: "=") else {
        throw .malformedInitialCluster(String(part))
      }
      let name = String(part[..<equals].drop { $0 == " " })
      let url = try MemberURL(flag: String(part[part.index(after: equals)...]))
      guard !name.isEmpty else { throw .malformedInitialCluster(String(part)) }
      guard seen.insert(url.text).inserted else { throw .duplicatePeerURLs(url.text) }
      urls[name, default: []].append(url)
    }
    guard !urls.isEmpty else { throw .malformedInitialCluster(text) }
    members = urls.map { name, urls in
      let sorted = urls.sorted()
      return Member(id: Self.memberID(sorted, token: token), name: name, peerURLs: sorted)
    }.sorted { $0.id < $1.id }
    id = Self.clusterID(members.map(\.id))
  }

  var memberList: MemberList {
    MemberList(
      members: members.map {
        EtcdAPI.Member(id: $0.id.value, name: $0.name, peerURLs: $0.peerURLs.map(\.text))
      })
  }

  func member(named name: String) -> Member? { members.first { $0.name == name } }

  /// Throws if there is no such member, or if its peer URLs differ from `advertised`.
  public func member(
    named name: String, advertising advertised: [MemberURL]
  ) throws(ConfigurationError) -> Member {
    guard let member = member(named: name) else { throw .localNameMissing(name) }
    guard member.peerURLs == advertised.sorted() else {
      throw .advertisedNotInCluster(
        name: name, advertised: advertised.map(\.text),
        initialCluster: member.peerURLs.map(\.text))
    }
    return member
  }

  private static func memberID(_ sorted: [MemberURL], token: String) -> NodeID {
    NodeID(sha1PrefixInteger(of: Bytes(sorted.map(\.text).joined() + token)))
  }

  private static func clusterID(_ sorted: [NodeID]) -> UInt64 {
    var buffer = ByteBuffer()
    for id in sorted { buffer.write(bigEndian: id.value) }
    return sha1PrefixInteger(of: buffer.take())
  }

  private static func sha1PrefixInteger(of bytes: Bytes) -> UInt64 {
    let digest = Digest.hash(bytes, .sha1)
    return (0..<8).reduce(0) { $0 << 8 | UInt64(digest[$1]) }
  }
}
