public import Base

/// One node of a Raft cluster: a state machine without I/O that handles events and emits ordered
/// effects.
///
/// ```
///                   timeout                 majority            majority, own vote durable
///   follower -----------------> preCandidate ------> candidate -----------------> leader
///       ^                            |                   |                          |
///       +----- rejected, leader -----+---- rejected, ----+------- no quorum, -------+
///               found                      higher term          higher term
/// ```
///
/// See the Raft paper (extended version) §5-§7. Pre-vote: thesis §9.6; check-quorum: thesis §6.2;
/// reads: thesis §6.4; joint consensus: paper §6, thesis §4.3; writing to the leader's disk in
/// parallel: thesis §10.2.1. Time is measured in ticks, which the application that embeds the node
/// delivers.
public struct RaftNode: Sendable {
  public let settings: RaftConfiguration

  var log: RaftLog
  var hardState: HardState
  var state: RoleState
  /// The highest index known to be committed (Raft §5.3). At least the log's base.
  public internal(set) var commitIndex: LogIndex
  /// The snapshot to send to peers that are too far behind. It ends at or after the log's base.
  var snapshot: SnapshotMetadata
  var pendingSnapshot: SnapshotOffer?

  /// The sequence numbers of the last persist request, and of the last one that completed.
  var lastPersistRequested = PersistSequence.zero
  var lastPersistCompleted = PersistSequence.zero
  var isHardStateDirty = false
  /// The last persist request that contained a hard state.
  var lastHardStatePersist = PersistSequence.zero

  /// The ticks since this node last received a leader's message, voted or started an election. On a
  /// leader, the ticks since the last quorum check.
  var electionElapsed = 0
  /// The randomized election timeout, in `electionTicks ..< 2 * electionTicks` (Raft §5.2).
  var electionTimeout = 0
  var random: PRNG
  var reportedRole: RoleChange
  var nextReadID: UInt64

  /// Creates a new or restarted node as a follower without a leader. Traps if there is a gap
  /// between the snapshot and the recovered entries.
  public init(configuration: RaftConfiguration, recovered: RecoveredState) {
    settings = configuration
    log = RaftLog(recovered: recovered)
    hardState = recovered.hardState
    state = .follower(FollowerState(leader: nil))
    commitIndex = max(recovered.snapshot.last.index, recovered.committed)
    precondition(commitIndex <= log.last.index, "committed entries are in the log")
    snapshot = recovered.snapshot
    random = PRNG(seed: configuration.seed)
    reportedRole = RoleChange(role: .follower, term: hardState.term, leader: nil)
    nextReadID = random.next()
    resetElectionTimer()
  }

  // MARK: - Queries

  public var id: NodeID { settings.id }
  public var term: Term { hardState.term }
  public var role: Role { state.role }
  public var lastIndex: LogIndex { log.last.index }
  /// The lowest index that `entries(from:through:)` can return.
  public var firstIndex: LogIndex { log.firstIndex }
  public var durableIndex: LogIndex { log.durableIndex }
  /// The configuration in effect, which is the latest one in the log, even if uncommitted (Raft
  /// §6).
  public var configuration: ClusterConfiguration { log.configuration }

  public var leader: NodeID? {
    switch state {
    case .follower(let followerState): followerState.leader
    case .preCandidate, .candidate: nil
    case .leader: id
    case .inMutation: preconditionFailure("read while it changes")
    }
  }

  /// Returns the entries `from...through`, which must be within `firstIndex...lastIndex`.
  public func entries(from: LogIndex, through: LogIndex) -> [Entry] {
    log.entries(from: from, through: through)
  }

  public func term(at index: LogIndex) -> Term? { log.term(at: index) }

  /// Returns the metadata for a snapshot of the state up to `index`, which must be in the log or be
  /// the last compacted index.
  public func snapshotMetadata(at index: LogIndex) -> SnapshotMetadata {
    guard let term = log.term(at: index) else { preconditionFailure("snapshot outside the log") }
    return SnapshotMetadata(
      last: EntryID(term: term, index: index), configuration: log.configuration(at: index))
  }

  /// Whether this node is the leader and has committed an entry of its term, so its commit index is
  /// current.
  public var hasCommittedInTerm: Bool {
    guard case .leader(let leaderState) = state else { return false }
    return commitIndex >= leaderState.termStartIndex
  }

  /// Whether this leader is transferring leadership, and therefore rejects proposals.
  public var isTransferring: Bool {
    guard case .leader(let leaderState) = state else { return false }
    return leaderState.transfer != nil
  }

  // MARK: - Events

  /// Handles one event and appends the resulting effects, in order, to `effects`.
  public mutating func step(_ event: RaftEvent, into effects: inout [RaftEffect]) {
    switch event {
    case .tick: tick(into: &effects)
    case .received(let message): receive(message, into: &effects)
    case .campaign: if role != .leader { startPreVote(into: &effects) }
    case .read(let context): startLinearizableRead(context, into: &effects)
    case .persisted(let sequence): handlePersisted(sequence, into: &effects)
    case .compacted(let index): compactLog(through: index)
    case .snapshotInstalled(let metadata): handleSnapshotInstalled(metadata, into: &effects)
    case .snapshotRejected: pendingSnapshot = nil
    case .snapshotFailed(let peer): handleSnapshotFailed(to: peer)
    case .disconnected(let peer): handleDisconnect(peer, into: &effects)
    case .transferLeadership(let target): transferLeadership(to: target, into: &effects)
    }
    flushHardState(into: &effects)
  }

  /// Appends an entry on the leader and starts to replicate it. The entry is either committed, or
  /// replaced by another entry after a leader change. Throws if nothing was appended.
  public mutating func propose(
    _ payload: Bytes, kind: Entry.Kind = .command, into effects: inout [RaftEffect]
  ) throws(ProposalError) -> EntryID {
    precondition(kind != .configuration, "configurations go through proposeConfiguration")
    guard role == .leader else { throw .notLeader(leader: leader) }
    guard leadership.transfer == nil else { throw .transferring }
    let bytes = leadership.uncommittedBytes
    if bytes > 0, bytes + payload.count > settings.uncommittedBytesMax {
      throw .tooManyUncommittedBytes
    }
    return appendAsLeader(payload, kind: kind, into: &effects)
  }

  private mutating func tick(into effects: inout [RaftEffect]) {
    electionElapsed += 1
    if role == .leader { return leaderTick(into: &effects) }
    expireForwardedReads(into: &effects)
    if electionElapsed >= electionTimeout { startPreVote(into: &effects) }
  }

  private mutating func handlePersisted(
    _ sequence: PersistSequence, into effects: inout [RaftEffect]
  ) {
    precondition(sequence <= lastPersistRequested, "acknowledgement of a store that never was")
    lastPersistCompleted = max(lastPersistCompleted, sequence)
    log.recordPersisted(sequence)
    switch role {
    case .follower, .preCandidate: break
    case .candidate: countOwnVoteIfPersisted(into: &effects)
    case .leader: advanceCommit(into: &effects)
    }
  }

  private mutating func handleDisconnect(_ peer: NodeID, into effects: inout [RaftEffect]) {
    if role == .follower, leader == peer {
      // Starting a pre-vote also ends the leader lease, so this node can grant the pre-votes of
      // other nodes.
      startPreVote(into: &effects)
    } else if role == .leader, let position = leadership.progressIndex(of: peer) {
      leadership.progress[position].becomeProbe()
    }
  }

  // MARK: - Effects

  /// Sends a message that depends only on the term. It waits only for the hard state to be durable.
  mutating func send(
    _ body: Message.Body, to peer: NodeID, term: Term? = nil, into effects: inout [RaftEffect]
  ) {
    flushHardState(into: &effects)
    let message = Message(from: id, to: peer, term: term ?? hardState.term, body: body)
    effects.append(
      lastHardStatePersist <= lastPersistCompleted ? .send(message) : .sendAfterPersist(message))
  }

  /// Sends a vote or an append acknowledgement after all earlier writes are durable.
  mutating func sendAfterPersist(
    _ body: Message.Body, to peer: NodeID, into effects: inout [RaftEffect]
  ) {
    flushHardState(into: &effects)
    let message = Message(from: id, to: peer, term: hardState.term, body: body)
    effects.append(.sendAfterPersist(message))
  }

  mutating func flushHardState(into effects: inout [RaftEffect]) {
    if isHardStateDirty { persist([], into: &effects) }
  }

  /// Requests that entries already in the log, and a changed hard state, be persisted.
  mutating func persist(_ entries: [Entry], into effects: inout [RaftEffect]) {
    if settings.plantedBug.is(.termForgotten) { isHardStateDirty = false }
    lastPersistRequested = lastPersistRequested.next
    if isHardStateDirty { lastHardStatePersist = lastPersistRequested }
    let request = PersistRequest(
      sequence: lastPersistRequested, hardState: isHardStateDirty ? hardState : nil,
      entries: entries)
    effects.append(.persist(request))
    isHardStateDirty = false
    if !entries.isEmpty { log.recordPersistStarted(lastPersistRequested) }
  }

  /// Advances the commit index to `index`, which must be in the log.
  mutating func commit(through index: LogIndex, into effects: inout [RaftEffect]) {
    guard index > commitIndex else { return }
    precondition(index <= log.last.index, "commit beyond the log")
    commitIndex = index
    effects.append(.committed(index))
  }
}
