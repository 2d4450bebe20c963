public import Base
public import EtcdAPI
public import KVStore

/// The members that this one talks to.
public struct Peers: Equatable, Sendable {
  /// The newest roster that is known. With it the member finds its peers at its next start.
  public var roster = MemberList()
  /// Those that are removed, but still count in Raft's configuration.
  var leaving: [Member] = []
  /// Those that are removed for good. Whoever comes under such an id is told so.
  public var dismissed: [NodeID] = []

  /// Everybody that frames go to and come from, this member included.
  public var members: [Member] { roster.members + leaving }
}
