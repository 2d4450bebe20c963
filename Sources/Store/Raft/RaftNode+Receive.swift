import Base

extension RaftNode {
  /// Handles a message from a peer. A higher term makes this node a follower, and a lower term is
  /// rejected (Raft §5.1).
  mutating func receive(_ message: Message, into effects: inout [RaftEffect]) {
    guard message.to == id, message.from != id else { return }
    if message.term > hardState.term {
      guard handleHigherTerm(message, into: &effects) else { return }
    } else if message.term < hardState.term {
      rejectStaleMessage(message, into: &effects)
      return
    }
    switch message.body {
    case .preVote(let last):
      receivePreVoteRequest(from: message.from, term: message.term, last: last, into: &effects)
    case .preVoteResponse(let isGranted):
      if role == .preCandidate { countVote(vote: isGranted, of: message.from, into: &effects) }
    case .vote(let last, _):
      receiveVoteRequest(from: message.from, last: last, into: &effects)
    case .voteResponse(let isGranted):
      if role == .candidate { countVote(vote: isGranted, of: message.from, into: &effects) }
    case .append, .commit, .heartbeat, .snapshot:
      receiveFromLeader(message, into: &effects)
    case .appendAccepted, .appendRejected, .heartbeatResponse, .snapshotInstalled:
      receiveFromFollower(message, into: &effects)
    case .timeoutNow:
      if role == .follower { startElection(isTransfer: true, into: &effects) }
    case .readIndex(let requestID):
      receiveReadIndex(requestID, from: message.from, into: &effects)
    case .readIndexResponse(let requestID, let index):
      receiveReadIndexResponse(requestID, index, into: &effects)
    }
  }

  /// Adopts a message's higher term if necessary. Returns false if it must be ignored.
  private mutating func handleHigherTerm(_ message: Message, into effects: inout [RaftEffect])
    -> Bool
  {
    var sender: NodeID?
    switch message.body {
    case .preVote, .preVoteResponse(granted: true):
      // These messages carry the term of a proposed election that has not started, so the term is
      // not adopted.
      return true
    case .vote(_, let isTransfer):
      // A removed member must not disrupt nodes that have an active leader (thesis §4.2.3).
      if isInLeaderLease, !isTransfer { return false }
    case .append, .commit, .heartbeat, .snapshot, .timeoutNow:
      sender = message.from
    case .preVoteResponse(granted: false), .voteResponse, .appendAccepted, .appendRejected,
      .heartbeatResponse, .snapshotInstalled, .readIndex, .readIndexResponse:
      break
    }
    becomeFollower(term: message.term, leader: sender, into: &effects)
    return true
  }

  private mutating func rejectStaleMessage(_ message: Message, into effects: inout [RaftEffect]) {
    switch message.body {
    case .append, .commit, .heartbeat, .snapshot:
      // The response carries the current term, which makes a stale leader step down.
      send(.heartbeatResponse(read: 0), to: message.from, into: &effects)
    case .preVote:
      send(.preVoteResponse(granted: false), to: message.from, into: &effects)
    case .vote:
      send(.voteResponse(granted: false), to: message.from, into: &effects)
    case .preVoteResponse, .voteResponse, .appendAccepted, .appendRejected, .heartbeatResponse,
      .snapshotInstalled, .timeoutNow, .readIndex, .readIndexResponse:
      break
    }
  }

  private mutating func receiveFromLeader(_ message: Message, into effects: inout [RaftEffect]) {
    // A term has at most one leader (Raft §5.2), so such a message is forged or corrupt.
    if role == .leader { return }
    if leader == nil {
      becomeFollower(term: hardState.term, leader: message.from, into: &effects)
    }
    guard leader == message.from else { return }
    electionElapsed = 0
    switch message.body {
    case .append(let previous, let entries, let commit):
      receiveAppend(
        from: message.from, previous: previous, entries: entries, commit: commit, into: &effects)
    case .commit(let index):
      if index <= log.last.index { commit(through: index, into: &effects) }
    case .heartbeat(let index, let read):
      if index <= log.last.index { commit(through: index, into: &effects) }
      send(.heartbeatResponse(read: read), to: message.from, into: &effects)
    case .snapshot(let metadata):
      receiveSnapshot(metadata, from: message.from, into: &effects)
    case .preVote, .preVoteResponse, .vote, .voteResponse, .appendAccepted, .appendRejected,
      .heartbeatResponse, .snapshotInstalled, .timeoutNow, .readIndex, .readIndexResponse:
      preconditionFailure("not a leader's message")
    }
  }

  private mutating func receiveFromFollower(_ message: Message, into effects: inout [RaftEffect]) {
    guard role == .leader, let position = leadership.progressIndex(of: message.from) else { return }
    leadership.progress[position].isActive = true
    switch message.body {
    case .appendAccepted(let match):
      // A follower cannot accept entries that the leader lacks, so this is forged or corrupt.
      guard match <= log.last.index else { return }
      handleAppendAccepted(at: position, match: match, into: &effects)
    case .appendRejected(let rejected, let hint):
      handleAppendRejected(at: position, rejected: rejected, hint: hint, into: &effects)
    case .heartbeatResponse(let read):
      handleHeartbeatResponse(at: position, read: read, into: &effects)
    case .snapshotInstalled(let match):
      guard match <= log.last.index else { return }
      leadership.progress[position].handleSnapshotInstalled(through: match)
      advanceCommit(into: &effects)
      if role == .leader { replicate(to: position, into: &effects) }
    case .preVote, .preVoteResponse, .vote, .voteResponse, .append, .commit, .heartbeat, .snapshot,
      .timeoutNow, .readIndex, .readIndexResponse:
      preconditionFailure("not a follower's message")
    }
  }
}
