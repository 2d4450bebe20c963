public import Base

/// A message between two Raft nodes. `term` is the sender's term, except in `preVote` and a granted
/// `preVoteResponse`, which carry the term that the candidate would have (thesis §9.6).
public struct Message: Hashable, Sendable {
  public let from: NodeID
  public let to: NodeID
  public let term: Term
  public let body: Body

  public init(from: NodeID, to: NodeID, term: Term, body: Body) {
    self.from = from
    self.to = to
    self.term = term
    self.body = body
  }

  public enum Body: Hashable, Sendable {
    case preVote(last: EntryID)
    case preVoteResponse(granted: Bool)
    /// RequestVote (Raft §5.2). `isTransfer` means that the leader requested this election, so
    /// voters ignore the leader lease.
    case vote(last: EntryID, isTransfer: Bool)
    case voteResponse(granted: Bool)
    /// AppendEntries (Raft §5.3). `entries` directly follow `previous`, and may be empty.
    case append(previous: EntryID, entries: [Entry], commit: LogIndex)
    /// Advances the commit index to an index acknowledged by the receiver in this term. It has no
    /// response, and also serves as a heartbeat that needs none.
    case commit(LogIndex)
    /// The follower has persisted the log up to `match`.
    case appendAccepted(match: LogIndex)
    /// `rejected` is the index of the `previous` entry that did not match. `hint` is the last entry
    /// at which the follower's log may match.
    case appendRejected(rejected: LogIndex, hint: EntryID)
    /// `read` numbers the leader's latest ReadIndex quorum check in this term; 0 before the first.
    case heartbeat(commit: LogIndex, read: UInt64)
    case heartbeatResponse(read: UInt64)
    /// Sent when the follower needs entries that the leader has compacted. The snapshot data is
    /// transferred separately.
    case snapshot(SnapshotMetadata)
    /// The follower has durably installed a snapshot, and its log now starts after `match`.
    case snapshotInstalled(match: LogIndex)
    /// Tells the target of a leadership transfer to start an election immediately (thesis §3.10).
    case timeoutNow
    /// A follower's request for the read index of a linearizable read (thesis §6.4).
    case readIndex(ReadContext)
    /// The index is nil if the leader could not confirm its leadership. The read must be retried.
    case readIndexResponse(ReadContext, LogIndex?)
  }
}
