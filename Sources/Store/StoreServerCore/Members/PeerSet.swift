public import Base
public import EtcdAPI
public import KVStore

/// The members that this member exchanges frames with.
public struct PeerSet: Equatable, Sendable {
  /// The latest known member list, which the member uses to find its peers at the next start.
  public var memberList = MemberList()
  /// The members that are removed from the list, but are still in the Raft configuration.
  var pendingRemoval: [Member] = []
  /// The IDs of permanently removed members. A peer with such an ID is notified of its removal.
  public var removed: [NodeID] = []

  /// All members that frames are exchanged with, including this one.
  public var members: [Member] { memberList.members + pendingRemoval }
}
