import Base
import EtcdAPI
import EventLoop
import KVStore
import Linux
import StoreServerCore
import Transport

/// Decides whether a member with an empty data directory bootstraps a new cluster, joins an
/// existing one, or has lost its data. It queries the other members of `--initial-cluster`.
struct MemberBootstrap {
  let configuration: StoreConfiguration
  /// This member's previous identity, if the cluster must replace it before the member can join.
  /// The peers stored in that identity are queried too.
  var predecessor: ClusterIdentity?

  /// The timeout when bootstrapping. It is short, because the other members may not have started.
  private static let bootstrapTimeout = Duration.seconds(1)
  /// The timeout when joining, long enough for the other members to apply this member's addition.
  private static let joinTimeout = Duration.seconds(10)
  private static let retryInterval = Duration.milliseconds(200)

  /// Queries the other members and returns this member's identity. Blocks while it runs `loop`.
  func determineIdentity(_ settings: ChannelSettings, loop: EventLoop) throws(StartError)
    -> ClusterIdentity
  {
    let urls = peerURLs
    guard mayBootstrap || predecessor != nil || !urls.isEmpty else {
      throw .noExistingData(configuration.dataDirectory)
    }
    let hello = PeerHandshake.memberListQuery(replacing: predecessor?.identity)
    let deadline = Machine.now() + Self.joinTimeout
    while true {
      let queries = urls.map { MemberListQuery($0, sending: hello, settings, loop: loop) }
      let timeout = mayBootstrap ? Self.bootstrapTimeout : Self.joinTimeout / 2
      _ = loop.run(atMost: timeout) { queries.allSatisfy(\.isFinished) }
      for query in queries { query.cancel() }
      let responses = queries.compactMap(\.response)
      if let clusterIdentity = try determineIdentity(by: responses) { return clusterIdentity }
      guard Machine.now() < deadline else {
        guard predecessor == nil else { throw .notReplaced(configuration.dataDirectory) }
        let ownURLs = configuration.local.peerURLs.map(\.text).joined(separator: ",")
        if !responses.isEmpty { throw .notAdded(name: configuration.name, peerURLs: ownURLs) }
        throw .noMemberResponded(queries.map(\.failureDescription))
      }
      _ = loop.run(atMost: Self.retryInterval) { false }
    }
  }

  private var mayBootstrap: Bool { configuration.mayBootstrap && predecessor == nil }

  private var peerURLs: [MemberURL] {
    let configured = configuration.cluster.members.flatMap(\.peerURLs)
    let stored = (predecessor?.memberList.members ?? []).flatMap(MemberURL.peerURLs(of:))
    return Set(configured + stored).subtracting(configuration.local.peerURLs).sorted()
  }

  /// Returns this member's identity, or nil if it has not been added to the cluster yet.
  func determineIdentity(by responses: [MemberListQuery.Response]) throws(StartError)
    -> ClusterIdentity?
  {
    let initial = ClusterIdentity(bootstrapping: configuration)
    // Ignore responses from other clusters: the same URLs with a different token form a different
    // cluster.
    let relevant = responses.filter { response in
      if let predecessor { return response.cluster == predecessor.identity.cluster }
      return !mayBootstrap || response.cluster == initial.identity.cluster
        || (response.memberList.members + response.memberList.removed).contains {
          initial.memberList[NodeID($0.id)] != nil
        }
    }
    guard let newest = relevant.max(by: { $0.memberList.version < $1.memberList.version }) else {
      return mayBootstrap ? initial : nil
    }
    let ownURLs = configuration.local.peerURLs.map(\.text)
    guard let entry = newest.memberList.members.first(where: { $0.peerURLs.sorted() == ownURLs })
    else { return nil }
    guard entry.id != predecessor?.identity.member.value else { return nil }
    guard entry.name.isEmpty else { throw .alreadyBootstrapped(name: entry.name) }
    let identity = MemberIdentity(cluster: newest.cluster, member: NodeID(entry.id))
    if identity == initial.identity, newest.memberList.version == 0 { return initial }
    var memberList = newest.memberList
    for (index, member) in memberList.members.enumerated() where member.name.isEmpty {
      let listed = initial.memberList.members.first { $0.peerURLs == member.peerURLs }
      memberList.members[index].name = listed?.name ?? ""
    }
    return ClusterIdentity(identity: identity, memberList: memberList)
  }
}
