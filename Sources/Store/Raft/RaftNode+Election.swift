public import Base

extension RaftNode {
  /// Whether this node may become leader: it is a voter and is not installing a snapshot. A node
  /// that only an uncommitted configuration removes still campaigns, because it may be the only one
  /// that can commit that configuration (thesis §4.2.2).
  var isPromotable: Bool {
    pendingSnapshot == nil && log.isVoter(id, since: commitIndex)
  }

  /// Starts a pre-vote, which checks whether an election could be won without changing the term
  /// (thesis §9.6).
  mutating func startPreVote(into effects: inout [RaftEffect]) {
    guard isPromotable else { return resetElectionTimer() }
    let pendingReads = removePendingReads()
    state = .preCandidate(VoteTally())
    resetElectionTimer()
    reportRoleChange(into: &effects)
    fail(pendingReads, into: &effects)
    for peer in log.configuration.allVoters where peer != id {
      send(.preVote(last: log.last), to: peer, term: hardState.term.next, into: &effects)
    }
    countVote(vote: true, of: id, into: &effects)
  }

  /// Increments the term, votes for this node and requests the other votes (Raft §5.2).
  mutating func startElection(isTransfer: Bool, into effects: inout [RaftEffect]) {
    guard isPromotable else { return }
    hardState = HardState(term: hardState.term.next, vote: id)
    isHardStateDirty = true
    let pendingReads = removePendingReads()
    flushHardState(into: &effects)
    state = .candidate(VoteTally(ownVotePersist: lastPersistRequested))
    resetElectionTimer()
    reportRoleChange(into: &effects)
    fail(pendingReads, into: &effects)
    for peer in log.configuration.allVoters where peer != id {
      sendAfterPersist(.vote(last: log.last, isTransfer: isTransfer), to: peer, into: &effects)
    }
  }

  /// Counts this node's vote for itself once it is durable, so that a restart cannot lose it.
  mutating func countOwnVoteIfPersisted(into effects: inout [RaftEffect]) {
    guard case .candidate(var campaign) = state, let sequence = campaign.ownVotePersist,
      sequence <= lastPersistCompleted
    else { return }
    campaign.ownVotePersist = nil
    state = .candidate(campaign)
    if settings.plantedBug.is(.electedAlone) { return becomeLeader(into: &effects) }
    countVote(vote: true, of: id, into: &effects)
  }

  /// Records a vote or pre-vote, and changes role if it decides the outcome.
  mutating func countVote(vote isGranted: Bool, of voter: NodeID, into effects: inout [RaftEffect])
  {
    switch state {
    case .preCandidate(var campaign):
      campaign.recordVote(voter, isGranted: isGranted)
      state = .preCandidate(campaign)
      switch Quorum.voteResult(of: log.configuration, vote: campaign.vote(of:)) {
      case .won: startElection(isTransfer: false, into: &effects)
      case .lost: becomeFollower(term: hardState.term, leader: nil, into: &effects)
      case .pending: break
      }
    case .candidate(var campaign):
      campaign.recordVote(voter, isGranted: isGranted)
      state = .candidate(campaign)
      switch Quorum.voteResult(of: log.configuration, vote: campaign.vote(of:)) {
      // Even with a majority of other votes, wait until this node's own vote is durable.
      case .won where campaign.ownVotePersist == nil: becomeLeader(into: &effects)
      case .won, .pending: break
      case .lost: becomeFollower(term: hardState.term, leader: nil, into: &effects)
      }
    case .follower, .leader:
      break
    case .inMutation:
      preconditionFailure("stepped while it changes")
    }
  }

  private mutating func becomeLeader(into effects: inout [RaftEffect]) {
    let start = log.last.index.next
    let peers = log.configuration.members.filter { $0 != id }
    var leaderState = LeaderState(
      progress: peers.map { Progress(id: $0, next: start, isActive: false) }, termStartIndex: start)
    for entry in log.entries(from: commitIndex.next, through: log.last.index) {
      leaderState.uncommittedBytes += entry.payload.count
    }
    state = .leader(leaderState)
    electionElapsed = 0
    reportRoleChange(into: &effects)
    // An empty entry commits the entries of earlier terms (Raft §8), which must not be committed by
    // counting replicas (§5.4.2).
    _ = appendAsLeader(Bytes(), kind: .empty, into: &effects)
  }

  // MARK: - Messages

  /// Grants at most one vote per term, to a candidate whose log is at least as up to date (Raft
  /// §5.4.1).
  mutating func receiveVoteRequest(
    from candidate: NodeID, last: EntryID, into effects: inout [RaftEffect]
  ) {
    let canVote = hardState.vote == candidate || (hardState.vote == nil && leader == nil)
    guard canVote, isCandidateUpToDate(withLast: last) else {
      send(.voteResponse(granted: false), to: candidate, into: &effects)
      return
    }
    if role == .preCandidate { becomeFollower(term: hardState.term, leader: nil, into: &effects) }
    if hardState.vote == nil {
      hardState.vote = candidate
      isHardStateDirty = true
    }
    electionElapsed = 0
    sendAfterPersist(.voteResponse(granted: true), to: candidate, into: &effects)
  }

  mutating func receivePreVoteRequest(
    from candidate: NodeID, term: Term, last: EntryID, into effects: inout [RaftEffect]
  ) {
    guard term > hardState.term, !isInLeaderLease, isCandidateUpToDate(withLast: last) else {
      send(.preVoteResponse(granted: false), to: candidate, into: &effects)
      return
    }
    send(.preVoteResponse(granted: true), to: candidate, term: term, into: &effects)
    // Two nodes that lose their leader at the same time would split the vote. The one with the
    // older log, or else the higher ID, withdraws.
    if role == .preCandidate, term == hardState.term.next, last != log.last || candidate < id {
      becomeFollower(term: hardState.term, leader: nil, into: &effects)
    }
  }

  private func isCandidateUpToDate(withLast last: EntryID) -> Bool {
    if settings.plantedBug.is(.staleLogElected) { return true }
    return last.isAtLeastAsUpToDate(as: log.last)
  }

  /// Whether this node is the leader, or received a message from one within the minimum election
  /// timeout. If so, it rejects elections (thesis §4.2.3, §9.6).
  var isInLeaderLease: Bool {
    role == .leader || (leader != nil && electionElapsed < settings.electionTicks)
  }
}

extension ClusterConfiguration {
  /// Returns whether the node is an incoming or outgoing voter.
  public func isVoter(_ node: NodeID) -> Bool {
    voters.contains(node) || outgoing.contains(node)
  }

  public var isJoint: Bool { !outgoing.isEmpty }

  /// The incoming and outgoing voters, sorted and without duplicates.
  public var allVoters: [NodeID] {
    outgoing.isEmpty ? voters : Set(voters + outgoing).sorted()
  }

  /// All voters and learners, sorted and without duplicates.
  public var members: [NodeID] {
    outgoing.isEmpty && learners.isEmpty ? voters : Set(voters + outgoing + learners).sorted()
  }
}
