import Base
import KVStore
import Raft

/// One member's view of the cluster membership, and the changes in progress.
///
///     client --> leader validates --> member list (replicated) --> leader --> Raft configuration
///                                        \--> each member's peers, which it saves on its disk
struct MembershipState {
  /// The last applied Raft configuration. It is empty on a member that has just joined.
  var configuration: ClusterConfiguration
  /// The latest member list that this member has applied or received, with the names that it knows.
  var memberList: MemberList
  /// The peers that were last passed to the server, by the effect `peers` or at startup.
  var peers = PeerSet()
  /// Whether the peers and the Raft configuration must be recomputed.
  var isChanged = true
  /// Whether this member was removed, and is no longer needed to commit its removal.
  var isRemoved = false
  /// The newest log format that all members support.
  var commonFormat: UInt64 = 1
  var pendingChanges: [PendingMembershipChange] = []
  var liveness = PeerLiveness()
}

/// A client call that gets its response once the change has taken effect in the cluster.
struct PendingMembershipChange {
  enum RequestedChange {
    case change(MemberChange)
    case leader(NodeID)
  }

  let origin: RequestOrigin
  let goal: RequestedChange
  let deadline: Instant
}
