import Base

extension RaftNode {
  /// Starts a linearizable read. A leader queues it for a quorum check, and a follower forwards it.
  mutating func startLinearizableRead(_ context: ReadContext, into effects: inout [RaftEffect]) {
    if settings.plantedBug.is(.readWithoutQuorum) && hasCommittedInTerm
      || settings.plantedBug.is(.readAtFollower) && role == .follower && leader != nil
    {
      return effects.append(.readReady(context, commitIndex))
    }
    switch state {
    case .follower(var followerState):
      guard let leader = followerState.leader else { return effects.append(.readFailed(context)) }
      let requestID = ReadContext(nextReadID)
      nextReadID &+= 1
      state = .inMutation
      followerState.reads.append(
        FollowerState.ForwardedRead(requestID: requestID, context: context))
      state = .follower(followerState)
      send(.readIndex(requestID), to: leader, into: &effects)
    case .preCandidate, .candidate:
      effects.append(.readFailed(context))
    case .leader:
      guard leadership.readRounds.add(.local(context)) else {
        effects.append(.readFailed(context))
        return
      }
      startReadRound(into: &effects)
    case .inMutation:
      preconditionFailure("stepped while it changes")
    }
  }

  mutating func receiveReadIndex(
    _ requestID: ReadContext, from peer: NodeID, into effects: inout [RaftEffect]
  ) {
    if isLeaderSettled, isQuorum(with: peer) {
      // The peer sent its request in this term and after the read began, so the request proves as
      // much as a heartbeat response. No later term had a leader when the read began.
      return send(.readIndexResponse(requestID, commitIndex), to: peer, into: &effects)
    }
    guard role == .leader, leadership.readRounds.add(.remote(peer, requestID)) else {
      send(.readIndexResponse(requestID, nil), to: peer, into: &effects)
      return
    }
    startReadRound(into: &effects)
  }

  /// Whether this node is the leader and may use its commit index as a read index.
  private var isLeaderSettled: Bool {
    hasCommittedInTerm || (role == .leader && settings.plantedBug.is(.readBeforeFirstCommit))
  }

  /// Whether this node and the peer together are a quorum.
  private func isQuorum(with peer: NodeID) -> Bool {
    Quorum.voteResult(of: log.configuration) { $0 == id || $0 == peer } == .won
  }

  mutating func receiveReadIndexResponse(
    _ requestID: ReadContext, _ index: LogIndex?, into effects: inout [RaftEffect]
  ) {
    guard case .follower(var followerState) = state,
      let position = followerState.reads.firstIndex(where: { $0.requestID == requestID })
    else { return }
    let read = followerState.reads.remove(at: position)
    state = .follower(followerState)
    effects.append(index.map { .readReady(read.context, $0) } ?? .readFailed(read.context))
  }

  /// Starts a round (a quorum check by heartbeat) for the waiting reads, if this leader has
  /// committed an entry of its own term (thesis §6.4, step 1).
  mutating func startReadRound(into effects: inout [RaftEffect]) {
    guard isLeaderSettled, leadership.readRounds.startRound(at: commitIndex) else { return }
    broadcastHeartbeat(into: &effects)
    confirmReads(into: &effects)
  }

  /// Completes the reads of the rounds that a quorum has confirmed, oldest first.
  mutating func confirmReads(into effects: inout [RaftEffect]) {
    let leaderState = leadership
    let confirmedRound = Quorum.committedIndex(of: log.configuration) { voter in
      if voter == id { return LogIndex(leaderState.readRounds.newest) }
      return LogIndex(
        leaderState.progressIndex(of: voter).map { leaderState.progress[$0].readRound } ?? 0)
    }
    var didConfirm = false
    while let oldest = leadership.readRounds.oldest, oldest <= confirmedRound.value,
      let round = leadership.readRounds.popOldest()
    {
      didConfirm = true
      for read in round.reads {
        switch read {
        case .local(let context):
          effects.append(.readReady(context, round.index))
        case .remote(let peer, let requestID):
          send(.readIndexResponse(requestID, round.index), to: peer, into: &effects)
        }
      }
    }
    if didConfirm { startReadRound(into: &effects) }
  }

  /// Fails the forwarded reads whose request or response was lost.
  mutating func expireForwardedReads(into effects: inout [RaftEffect]) {
    guard case .follower(var followerState) = state, !followerState.reads.isEmpty else { return }
    state = .inMutation
    for position in followerState.reads.indices { followerState.reads[position].elapsedTicks += 1 }
    let expired = followerState.reads.filter { $0.elapsedTicks >= settings.electionTicks }
    followerState.reads.removeAll { $0.elapsedTicks >= settings.electionTicks }
    state = .follower(followerState)
    for read in expired { effects.append(.readFailed(read.context)) }
  }

  /// Returns the pending reads in order of arrival, so that a role or leader change can fail them.
  mutating func removePendingReads() -> [ReadIndexRounds.ReadRequester] {
    switch state {
    case .follower(let followerState): followerState.reads.map { .local($0.context) }
    case .preCandidate, .candidate: []
    case .leader: leadership.readRounds.removeAll()
    case .inMutation: preconditionFailure("stepped while it changes")
    }
  }

  mutating func fail(_ reads: [ReadIndexRounds.ReadRequester], into effects: inout [RaftEffect]) {
    for read in reads {
      switch read {
      case .local(let context):
        effects.append(.readFailed(context))
      case .remote(let peer, let requestID):
        send(.readIndexResponse(requestID, nil), to: peer, into: &effects)
      }
    }
  }
}
