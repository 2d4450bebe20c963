import Base

/// The role of a Raft node, with the state that exists only in that role.
enum RoleState {
  case follower(FollowerState)
  case preCandidate(VoteTally)
  case candidate(VoteTally)
  case leader(LeaderState)
  /// A placeholder while the associated value is moved out to be modified in place.
  case inMutation

  var role: Role {
    switch self {
    case .follower: .follower
    case .preCandidate: .preCandidate
    case .candidate: .candidate
    case .leader: .leader
    case .inMutation: preconditionFailure("read while it changes")
    }
  }
}

/// The state of a follower: its leader, and the reads that it forwarded to the leader.
struct FollowerState {
  struct ForwardedRead {
    let requestID: ReadContext
    let context: ReadContext
    var elapsedTicks = 0
  }

  let leader: NodeID?
  /// The pending forwarded reads, in order of arrival.
  var reads: [ForwardedRead] = []
}

/// The votes of one election or pre-vote.
struct VoteTally {
  /// The responses received, at most one per voter.
  var votes: [(voter: NodeID, isGranted: Bool)] = []
  /// The persist request for this node's own vote. Nil once the vote is counted, and in a pre-vote.
  var ownVotePersist: PersistSequence?

  mutating func recordVote(_ voter: NodeID, isGranted: Bool) {
    if votes.contains(where: { $0.voter == voter }) { return }
    votes.append((voter, isGranted))
  }

  func vote(of voter: NodeID) -> Bool? {
    votes.first { $0.voter == voter }?.isGranted
  }
}

/// The state of a leader during one term.
struct LeaderState {
  struct LeadershipTransfer {
    let target: NodeID
    var elapsed = 0
  }

  /// The progress of the other voters and learners, sorted by ID.
  var progress: [Progress]
  /// The index of the term's first, empty entry. The commit index may be stale until it is
  /// committed.
  let termStartIndex: LogIndex
  var heartbeatElapsed = 0
  var readRounds = ReadIndexRounds()
  var transfer: LeadershipTransfer?
  /// The payload size of the entries after the commit index.
  var uncommittedBytes = 0

  func progressIndex(of peer: NodeID) -> Int? {
    progress.firstIndex { $0.id == peer }
  }
}

/// A snapshot that the application is receiving, and the leader that sends it.
struct SnapshotOffer: Equatable {
  let metadata: SnapshotMetadata
  let leader: NodeID
}

extension RaftNode {
  /// The leader state. It is moved out of `state` during modification, to avoid copying its arrays.
  var leadership: LeaderState {
    get {
      guard case .leader(let leaderState) = state else { preconditionFailure("not the leader") }
      return leaderState
    }
    _modify {
      guard case .leader(var leaderState) = state else { preconditionFailure("not the leader") }
      state = .inMutation
      defer { state = .leader(leaderState) }
      yield &leaderState
    }
  }

  mutating func becomeFollower(term: Term, leader: NodeID?, into effects: inout [RaftEffect]) {
    precondition(term >= hardState.term, "terms never decrease")
    if term > hardState.term {
      hardState = HardState(term: term)
      isHardStateDirty = true
    }
    let pendingReads = removePendingReads()
    state = .follower(FollowerState(leader: leader))
    resetElectionTimer()
    reportRoleChange(into: &effects)
    fail(pendingReads, into: &effects)
  }

  mutating func resetElectionTimer() {
    electionElapsed = 0
    electionTimeout = settings.electionTicks + random.randomBelow(settings.electionTicks)
  }

  /// Emits `.roleChanged` if the role, term or leader has changed since the last report.
  mutating func reportRoleChange(into effects: inout [RaftEffect]) {
    let change = RoleChange(role: role, term: hardState.term, leader: leader)
    guard change != reportedRole else { return }
    reportedRole = change
    effects.append(.roleChanged(change))
  }
}
