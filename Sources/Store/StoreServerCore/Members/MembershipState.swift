import Base
import KVStore
import Raft

/// Holds one member's view of the cluster's membership, and the changes that are under way.
///
///     client --> leader's verdict --> roster (replicated) --> leader --> Raft's configuration
///                                        \--> every member's peers, which it keeps on its disk
struct MembershipState {
  /// The configuration that was applied last. It is empty at a member that has just joined.
  var configuration: ClusterConfiguration
  /// The newest roster that this member has applied or heard of, with the names that it knows.
  var memberList: MemberList
  /// These peers were last handed to the server, by the effect `peers` or at the start.
  var peers = Peers()
  /// Something was applied or heard from which other peers, or another configuration, may follow.
  var isChanged = true
  /// This member was removed, and is no longer needed for that.
  var isRemoved = false
  /// Every member has published that it knows this format of the log.
  var commonFormat: UInt64 = 1
  var pendingChanges: [PendingMembershipChange] = []
  var liveness = PeerLiveness()
}

/// A client's call that is answered once the cluster has followed it.
struct PendingMembershipChange {
  enum Goal {
    case change(MemberChange)
    case leader(NodeID)
  }

  let origin: RequestOrigin
  let goal: Goal
  let deadline: Instant
}
