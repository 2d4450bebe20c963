import Base
import EtcdAPI
import EventLoop
import KVStore
import Linux
import StoreServerCore
import Transport

/// Decides what a member with an empty data directory is: a founder, a newcomer that the cluster
/// expects, or one that has lost its disk. For that it asks the others of `--initial-cluster`.
struct Admission {
  let configuration: StoreConfiguration
  /// The member that this one was, if it has to be replaced first. Its peers are asked too.
  var predecessor: Affiliation?

  /// A founder does not wait long: the others may not have started.
  private static let founderPatience = Duration.seconds(1)
  /// A newcomer asks until the news of its addition must have reached them.
  private static let newcomerPatience = Duration.seconds(10)
  private static let pause = Duration.milliseconds(200)

  /// Asks on a loop of its own, and blocks.
  func decide(_ settings: ChannelSettings, loop: EventLoop) throws(StartError) -> Affiliation {
    let urls = peerURLs
    guard mayFound || predecessor != nil || !urls.isEmpty else {
      throw .nothingToRestart(configuration.dataDirectory)
    }
    let hello = PeerHello.inquiry(replacing: predecessor?.identity)
    let deadline = Machine.now() + Self.newcomerPatience
    while true {
      let inquiries = urls.map { PeerInquiry($0, saying: hello, settings, loop: loop) }
      let patience = mayFound ? Self.founderPatience : Self.newcomerPatience / 2
      _ = loop.run(atMost: patience) { inquiries.allSatisfy(\.isOver) }
      for inquiry in inquiries { inquiry.cancel() }
      let answers = inquiries.compactMap(\.answer)
      if let affiliation = try decide(by: answers) { return affiliation }
      guard Machine.now() < deadline else {
        guard predecessor == nil else { throw .notReplaced(configuration.dataDirectory) }
        let own = configuration.local.peerURLs.map(\.text).joined(separator: ",")
        if !answers.isEmpty { throw .notAdded(name: configuration.name, peerURLs: own) }
        throw .nobodyToJoin(inquiries.map(\.trouble))
      }
      _ = loop.run(atMost: Self.pause) { false }
    }
  }

  private var mayFound: Bool { configuration.mayBootstrap && predecessor == nil }

  private var peerURLs: [MemberURL] {
    let flagged = configuration.cluster.members.flatMap(\.peerURLs)
    let kept = (predecessor?.roster.members ?? []).flatMap(MemberURL.all(of:))
    return Set(flagged + kept).subtracting(configuration.local.peerURLs).sorted()
  }

  /// Returns nil for a newcomer whom nobody expects yet.
  func decide(by answers: [PeerInquiry.Answer]) throws(StartError) -> Affiliation? {
    let founding = Affiliation(founding: configuration)
    // Under the same URLs another token founds another cluster.
    let relevant = answers.filter { answer in
      if let predecessor { return answer.cluster == predecessor.identity.cluster }
      return !mayFound || answer.cluster == founding.identity.cluster
        || (answer.roster.members + answer.roster.removed).contains {
          founding.roster[NodeID($0.id)] != nil
        }
    }
    guard let newest = relevant.max(by: { $0.roster.version < $1.roster.version }) else {
      return mayFound ? founding : nil
    }
    let own = configuration.local.peerURLs.map(\.text)
    guard let entry = newest.roster.members.first(where: { $0.peerURLs.sorted() == own }) else {
      return nil
    }
    guard entry.id != predecessor?.identity.member.value else { return nil }
    guard entry.name.isEmpty else { throw .alreadyBootstrapped(name: entry.name) }
    let identity = MemberIdentity(cluster: newest.cluster, member: NodeID(entry.id))
    if identity == founding.identity, newest.roster.version == 0 { return founding }
    var roster = newest.roster
    for (place, member) in roster.members.enumerated() where member.name.isEmpty {
      let listed = founding.roster.members.first { $0.peerURLs == member.peerURLs }
      roster.members[place].name = listed?.name ?? ""
    }
    return Affiliation(identity: identity, roster: roster)
  }
}
