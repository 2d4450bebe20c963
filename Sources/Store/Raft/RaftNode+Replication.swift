import Base

extension RaftNode {
  // MARK: - Leader

  mutating func appendAsLeader(
    _ payload: Bytes, kind: Entry.Kind, into effects: inout [RaftEffect]
  ) -> EntryID {
    let id = EntryID(term: hardState.term, index: log.last.index.next)
    let entries = [Entry(id: id, kind: kind, payload: payload)]
    log.append(entries)
    if kind == .configuration { handleConfigurationAppended() }
    leadership.uncommittedBytes += payload.count
    // Send to the followers first, so that they write in parallel with the leader's disk (thesis
    // §10.2.1).
    for peerIndex in leadership.progress.indices { replicate(to: peerIndex, into: &effects) }
    persist(entries, into: &effects)
    return id
  }

  mutating func leaderTick(into effects: inout [RaftEffect]) {
    leadership.heartbeatElapsed += 1
    if let transfer = leadership.transfer {
      leadership.transfer?.elapsed = transfer.elapsed + 1
      if transfer.elapsed + 1 >= settings.electionTicks { leadership.transfer = nil }
    }
    if electionElapsed >= settings.electionTicks {
      electionElapsed = 0
      guard checkQuorum() else {
        becomeFollower(term: hardState.term, leader: nil, into: &effects)
        return
      }
    }
    if leadership.heartbeatElapsed >= settings.heartbeatTicks {
      leadership.heartbeatElapsed = 0
      broadcastHeartbeat(into: &effects)
      resendSnapshotOffers(into: &effects)
    }
  }

  /// Returns whether a quorum responded since the last check, and resets the activity flags. If
  /// not, the leader steps down (thesis §6.2).
  private mutating func checkQuorum() -> Bool {
    let leaderState = leadership
    let outcome = Quorum.voteResult(of: log.configuration) { voter in
      if voter == id { return true }
      return leaderState.progressIndex(of: voter).map { leaderState.progress[$0].isActive } ?? false
    }
    for peerIndex in leaderState.progress.indices {
      leadership.progress[peerIndex].isActive = false
      leadership.progress[peerIndex].hasAnsweredHeartbeat = false
    }
    return outcome == .won
  }

  /// Sends a heartbeat to each peer. If no response is needed, it is sent as a commit message,
  /// which also resets the peer's election timer.
  mutating func broadcastHeartbeat(into effects: inout [RaftEffect]) {
    let read = leadership.readRounds.newest
    for peerIndex in leadership.progress.indices {
      let peer = leadership.progress[peerIndex].id
      let commit = min(commitIndex, leadership.progress[peerIndex].match)
      leadership.progress[peerIndex].recordSentCommit(commit)
      let needsResponse = leadership.progress[peerIndex].needsHeartbeatResponse(
        lastIndex: log.last.index, newestReadRound: read)
      let body: Message.Body =
        needsResponse ? .heartbeat(commit: commit, read: read) : .commit(commit)
      send(body, to: peer, into: &effects)
    }
  }

  mutating func handleHeartbeatResponse(
    at peerIndex: Int, read: UInt64, into effects: inout [RaftEffect]
  ) {
    leadership.progress[peerIndex].hasAnsweredHeartbeat = true
    leadership.progress[peerIndex].resumeProbe()
    if leadership.progress[peerIndex].match < log.last.index {
      replicate(to: peerIndex, into: &effects)
      probeForLostAppends(at: peerIndex, into: &effects)
    }
    // Ignore a response that confirms a ReadIndex quorum check that was never started.
    guard read <= leadership.readRounds.newest else { return }
    if read > leadership.progress[peerIndex].readRound {
      leadership.progress[peerIndex].readRound = read
      confirmReads(into: &effects)
    }
  }

  /// The maximum payload size of a probe. A probe is repeated at every heartbeat, so a large one
  /// would saturate a slow link. Small entries are still included, which saves a round trip after
  /// an election.
  private static let probeBytesMax = 4 << 10

  /// Sends the entries that the peer is missing, up to its in-flight limit.
  mutating func replicate(to peerIndex: Int, into effects: inout [RaftEffect]) {
    while leadership.progress[peerIndex].canSend(inflightBytesMax: settings.inflightBytesMax) {
      let next = leadership.progress[peerIndex].next
      let previous = LogIndex(next.value - 1)
      guard let term = log.term(at: previous) else {
        return offerSnapshot(to: peerIndex, into: &effects)
      }
      var batch = log.nextBatchBounds(from: next, bytesMax: settings.appendBytesMax)
      if leadership.progress[peerIndex].phase == .replicate {
        if batch == nil { return }
      } else if let bytes = batch?.bytes, bytes > Self.probeBytesMax {
        batch = nil
      }
      let through = batch?.through ?? previous
      sendAppend(
        to: peerIndex, previous: EntryID(term: term, index: previous),
        entries: log.entries(from: next, through: through), into: &effects)
      leadership.progress[peerIndex].recordAppend(
        through: through, bytes: batch?.bytes ?? 0, commit: commitIndex)
    }
  }

  /// Sends an empty append after the last sent entry, which the peer rejects if it missed an
  /// earlier append. Runs once per heartbeat, because messages can be lost without a disconnect.
  private mutating func probeForLostAppends(at peerIndex: Int, into effects: inout [RaftEffect]) {
    guard case .replicate = leadership.progress[peerIndex].phase else { return }
    let previous = LogIndex(leadership.progress[peerIndex].next.value - 1)
    guard let term = log.term(at: previous) else {
      // The log was compacted past the in-flight entries.
      offerSnapshot(to: peerIndex, into: &effects)
      return
    }
    sendAppend(
      to: peerIndex, previous: EntryID(term: term, index: previous), entries: [], into: &effects)
  }

  private mutating func sendAppend(
    to peerIndex: Int, previous: EntryID, entries: [Entry], into effects: inout [RaftEffect]
  ) {
    let peer = leadership.progress[peerIndex].id
    send(
      .append(previous: previous, entries: entries, commit: commitIndex), to: peer, into: &effects)
  }

  mutating func handleAppendAccepted(
    at peerIndex: Int, match: LogIndex, into effects: inout [RaftEffect]
  ) {
    let peer = leadership.progress[peerIndex].id
    let didAdvance = leadership.progress[peerIndex].handleAccepted(
      through: match, base: log.base.index)
    if didAdvance { advanceCommit(into: &effects) }
    guard role == .leader, let peerIndex = leadership.progressIndex(of: peer) else { return }
    replicate(to: peerIndex, into: &effects)
    sendCommit(to: peerIndex, into: &effects)
    sendTimeoutNowIfCaughtUp(to: peerIndex, into: &effects)
  }

  mutating func handleAppendRejected(
    at peerIndex: Int, rejected: LogIndex, hint: EntryID, into effects: inout [RaftEffect]
  ) {
    let possibleMatch = log.conflictHint(index: hint.index, term: hint.term)
    guard leadership.progress[peerIndex].handleRejected(at: rejected, hint: possibleMatch.index)
    else { return }
    replicate(to: peerIndex, into: &effects)
  }

  /// Commits the highest entry of this term that a quorum has, and all entries before it (Raft
  /// §5.3, §5.4.2).
  mutating func advanceCommit(into effects: inout [RaftEffect]) {
    let leaderState = leadership
    let index = Quorum.committedIndex(of: log.configuration) { voter in
      if settings.plantedBug.is(.committedAlone) { return log.durableIndex }
      if voter == id { return log.durableIndex }
      return leaderState.progressIndex(of: voter).map { leaderState.progress[$0].match } ?? .zero
    }
    guard index > commitIndex, log.term(at: index) == hardState.term else { return }
    var bytes = 0
    var entryIndex = commitIndex.next
    while entryIndex <= index {
      bytes += log[entryIndex].payload.count
      entryIndex = entryIndex.next
    }
    leadership.uncommittedBytes -= bytes
    commit(through: index, into: &effects)
    for peerIndex in leadership.progress.indices { sendCommit(to: peerIndex, into: &effects) }
    startReadRound(into: &effects)
    handleConfigurationCommitted(into: &effects)
  }

  /// Sends a new commit index immediately, so that the follower can apply before the next
  /// heartbeat.
  private mutating func sendCommit(to peerIndex: Int, into effects: inout [RaftEffect]) {
    let index = min(commitIndex, leadership.progress[peerIndex].match)
    guard index > leadership.progress[peerIndex].sentCommit else { return }
    leadership.progress[peerIndex].recordSentCommit(index)
    send(.commit(index), to: leadership.progress[peerIndex].id, into: &effects)
  }

  // MARK: - Leadership transfer (thesis §3.10)

  mutating func transferLeadership(to target: NodeID, into effects: inout [RaftEffect]) {
    guard role == .leader, target != id, log.configuration.isVoter(target),
      let peerIndex = leadership.progressIndex(of: target)
    else { return }
    leadership.transfer = LeaderState.LeadershipTransfer(target: target)
    leadership.progress[peerIndex].resumeProbe()
    replicate(to: peerIndex, into: &effects)
    sendTimeoutNowIfCaughtUp(to: peerIndex, into: &effects)
  }

  private mutating func sendTimeoutNowIfCaughtUp(
    to peerIndex: Int, into effects: inout [RaftEffect]
  ) {
    let progress = leadership.progress[peerIndex]
    guard leadership.transfer?.target == progress.id, progress.match == log.last.index else {
      return
    }
    send(.timeoutNow, to: progress.id, into: &effects)
  }

  // MARK: - Follower

  /// Handles AppendEntries: rejects it if the log lacks `previous`, and otherwise replaces
  /// conflicting entries (Raft §5.3).
  mutating func receiveAppend(
    from leader: NodeID, previous: EntryID, entries: [Entry], commit: LogIndex,
    into effects: inout [RaftEffect]
  ) {
    guard isValidAppend(entries, previous) else { return }
    if previous.index < commitIndex {
      // Committed entries always match (Leader Completeness), so the leader can continue from
      // there.
      sendAfterPersist(.appendAccepted(match: commitIndex), to: leader, into: &effects)
      return
    }
    var (previous, entries) = (previous, entries)
    if settings.plantedBug.is(.previousTermUnchecked), let term = log.term(at: previous.index) {
      previous = EntryID(term: term, index: previous.index)
    }
    if settings.plantedBug.is(.conflictKept) {
      entries = entries.map { $0.index <= log.last.index ? log[$0.index] : $0 }
    }
    guard log.contains(previous) else {
      let hint = log.conflictHint(index: previous.index, term: previous.term)
      send(.appendRejected(rejected: previous.index, hint: hint), to: leader, into: &effects)
      return
    }
    if let start = entries.firstIndex(where: { !log.contains($0.id) }) {
      let newEntries = start == 0 ? entries : Array(entries[start...])
      // This truncates only uncommitted entries, because `previous` is at or after the commit
      // index.
      if newEntries[0].index <= log.last.index { log.truncate(from: newEntries[0].index) }
      log.append(newEntries)
      persist(newEntries, into: &effects)
    }
    let match = LogIndex(previous.index.value + UInt64(entries.count))
    if settings.plantedBug.is(.acceptedBeforeDurable) {
      send(.appendAccepted(match: match), to: leader, into: &effects)
    }
    sendAfterPersist(.appendAccepted(match: match), to: leader, into: &effects)
    self.commit(through: min(commit, match), into: &effects)
  }

  /// Returns whether the entries follow `previous` without a gap, with terms that never decrease
  /// and do not exceed the current term.
  private func isValidAppend(_ entries: [Entry], _ previous: EntryID) -> Bool {
    var predecessor = previous
    for entry in entries {
      guard entry.index.value == predecessor.index.value + 1, entry.term >= predecessor.term else {
        return false
      }
      predecessor = entry.id
    }
    return predecessor.term <= hardState.term
  }
}

extension RaftNode {
  /// The replication progress of all peers, sorted by ID. Empty unless this node is the leader.
  public var progress: [PeerProgress] {
    guard case .leader(let leaderState) = state else { return [] }
    return leaderState.progress.map { peer in
      let isReceivingSnapshot = if case .snapshot = peer.phase { true } else { false }
      return PeerProgress(
        id: peer.id, match: peer.match, next: peer.next, inflightBytes: peer.inflights.bytes,
        isReceivingSnapshot: isReceivingSnapshot, isActive: peer.isActive)
    }
  }
}
