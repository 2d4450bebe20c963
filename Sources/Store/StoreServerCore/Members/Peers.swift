public import Base
public import EtcdAPI
public import KVStore

/// The members that this one talks to.
public struct Peers: Equatable, Sendable {
  /// The newest roster that is known. With it the member finds its peers at its next start.
  public var memberList = MemberList()
  /// Those that are removed, but still count in Raft's configuration.
  var pendingRemoval: [Member] = []
  /// Those that are removed for good. Whoever comes under such an id is told so.
  public var removed: [NodeID] = []

  /// Everybody that frames go to and come from, this member included.
  public var members: [Member] { memberList.members + pendingRemoval }
}
