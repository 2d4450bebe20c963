import Base
import EtcdAPI
import EventLoop
import KVStore
import Linux
import StoreServerCore
import Transport

/// Decides what a member with an empty data directory is: a founder, a newcomer that the cluster
/// expects, or one that has lost its disk. For that it asks the others of `--initial-cluster`.
struct MemberBootstrap {
  let configuration: StoreConfiguration
  /// The member that this one was, if it has to be replaced first. Its peers are asked too.
  var predecessor: ClusterIdentity?

  /// A founder does not wait long: the others may not have started.
  private static let bootstrapTimeout = Duration.seconds(1)
  /// A newcomer asks until the news of its addition must have reached them.
  private static let joinTimeout = Duration.seconds(10)
  private static let retryInterval = Duration.milliseconds(200)

  /// Asks on a loop of its own, and blocks.
  func decide(_ settings: ChannelSettings, loop: EventLoop) throws(StartError) -> ClusterIdentity {
    let urls = peerURLs
    guard mayBootstrap || predecessor != nil || !urls.isEmpty else {
      throw .noExistingData(configuration.dataDirectory)
    }
    let hello = PeerHello.memberListQuery(replacing: predecessor?.identity)
    let deadline = Machine.now() + Self.joinTimeout
    while true {
      let queries = urls.map { MemberListQuery($0, sending: hello, settings, loop: loop) }
      let timeout = mayBootstrap ? Self.bootstrapTimeout : Self.joinTimeout / 2
      _ = loop.run(atMost: timeout) { queries.allSatisfy(\.isFinished) }
      for query in queries { query.cancel() }
      let responses = queries.compactMap(\.response)
      if let clusterIdentity = try decide(by: responses) { return clusterIdentity }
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
    let stored = (predecessor?.memberList.members ?? []).flatMap(MemberURL.all(of:))
    return Set(configured + stored).subtracting(configuration.local.peerURLs).sorted()
  }

  /// Returns nil for a newcomer whom nobody expects yet.
  func decide(by responses: [MemberListQuery.Response]) throws(StartError) -> ClusterIdentity? {
    let initial = ClusterIdentity(bootstrapping: configuration)
    // Under the same URLs another token founds another cluster.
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
    else {
      return nil
    }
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
