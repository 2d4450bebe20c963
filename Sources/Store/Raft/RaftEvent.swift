public import Base

/// An input to a Raft node.
public enum RaftEvent: Sendable {
  /// One tick of time has passed (`--heartbeat-interval`, 100 ms by default).
  case tick
  /// A message from a peer. The transport has authenticated its `from` field.
  case received(Message)
  /// Starts an election now, with a pre-vote. A sole voter becomes leader once its vote is durable.
  case campaign
  /// Starts a linearizable read, which results in `.readReady` or `.readFailed`.
  case read(ReadContext)
  /// All persist requests up to this sequence number are durable.
  case persisted(PersistSequence)
  /// The application can restore its state up to this index without the log. The node discards
  /// those entries, except for a tail, and sends this snapshot to peers that are too far behind.
  case compacted(through: LogIndex)
  /// The application has durably replaced its state with this snapshot, after `.installSnapshot`.
  case snapshotInstalled(SnapshotMetadata)
  /// The application abandoned the snapshot of `.installSnapshot`. The leader will offer it again.
  case snapshotRejected
  /// The application abandoned the snapshot transfer of `.sendSnapshot`.
  case snapshotFailed(to: NodeID)
  /// The connection to a peer broke. If the peer is its leader, a follower starts a pre-vote
  /// immediately.
  case disconnected(NodeID)
  case transferLeadership(to: NodeID)
}

/// An action that the application must perform for a Raft node. Effects are ordered.
public enum RaftEffect: Hashable, Sendable {
  /// Write the request to disk, then deliver `.persisted(sequence)`. Requests must complete in
  /// order. A later request may overwrite earlier entries, starting at the index of its first
  /// entry.
  case persist(PersistRequest)
  /// Send the message immediately. It does not depend on pending writes (for a leader's appends,
  /// see thesis §10.2.1).
  case send(Message)
  /// Send the message after all earlier persist requests are durable. Used for votes and append
  /// acknowledgements.
  case sendAfterPersist(Message)
  /// Entries up to this index are committed. Apply them in order.
  case committed(LogIndex)
  case roleChanged(RoleChange)
  /// The read can be served linearizably once the log is applied up to this index.
  case readReady(ReadContext, LogIndex)
  /// There is no leader, or the leader changed. Retry the read.
  case readFailed(ReadContext)
  /// Transfer this snapshot or a newer one to the peer, or deliver `.snapshotFailed`.
  case sendSnapshot(SnapshotMetadata, to: NodeID)
  /// Receive and persist this snapshot or a newer one from the leader, then deliver
  /// `.snapshotInstalled` or `.snapshotRejected`. This replaces an offer that is still in progress.
  case installSnapshot(SnapshotMetadata, from: NodeID)
}

/// Log entries and Raft hard state that must be written to disk.
public struct PersistRequest: Hashable, Sendable {
  public let sequence: PersistSequence
  /// The new hard state, or nil if it is unchanged.
  public let hardState: HardState?
  /// Consecutive entries, possibly none. They overwrite the log from the first entry's index on.
  public let entries: [Entry]

  public init(sequence: PersistSequence, hardState: HardState?, entries: [Entry]) {
    self.sequence = sequence
    self.hardState = hardState
    self.entries = entries
  }
}

public enum Role: Hashable, Sendable {
  case follower
  case preCandidate
  case candidate
  case leader
}

public struct RoleChange: Hashable, Sendable {
  public let role: Role
  public let term: Term
  public let leader: NodeID?

  public init(role: Role, term: Term, leader: NodeID?) {
    self.role = role
    self.term = term
    self.leader = leader
  }
}

/// The reason why a proposal was rejected. Nothing was appended to the log.
public enum ProposalError: Error, Hashable, Sendable {
  /// This node is not the leader. `leader` is the node to forward the proposal to, if known.
  case notLeader(leader: NodeID?)
  case tooManyUncommittedBytes
  case transferring
  /// A configuration change is in progress, or this leader has not yet committed its first entry
  /// (thesis §4.1).
  case configurationPending
}
