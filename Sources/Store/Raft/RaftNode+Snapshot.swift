import Base

extension RaftNode {
  // MARK: - Leader

  /// Offers a snapshot to a peer that needs compacted entries (Raft §7).
  mutating func offerSnapshot(to peerIndex: Int, into effects: inout [RaftEffect]) {
    let progress = leadership.progress[peerIndex]
    guard progress.isActive else {
      // Do not start a transfer to a peer that is not responding.
      leadership.progress[peerIndex].becomeProbe(isPaused: true)
      return
    }
    leadership.progress[peerIndex].becomeSnapshot(snapshot)
    send(.snapshot(snapshot), to: progress.id, into: &effects)
    effects.append(.sendSnapshot(snapshot, to: progress.id))
  }

  /// Repeats the snapshot offers, because an offer may be lost or the peer may have restarted.
  /// Peers ignore duplicates.
  mutating func resendSnapshotOffers(into effects: inout [RaftEffect]) {
    for peerIndex in leadership.progress.indices {
      let progress = leadership.progress[peerIndex]
      guard case .snapshot(let offered) = progress.phase else { continue }
      send(.snapshot(offered), to: progress.id, into: &effects)
    }
  }

  mutating func handleSnapshotFailed(to peer: NodeID) {
    guard role == .leader, let peerIndex = leadership.progressIndex(of: peer),
      case .snapshot = leadership.progress[peerIndex].phase
    else { return }
    leadership.progress[peerIndex].becomeProbe(isPaused: true)
  }

  // MARK: - Follower

  mutating func receiveSnapshot(
    _ metadata: SnapshotMetadata, from leader: NodeID, into effects: inout [RaftEffect]
  ) {
    // If the log already contains the snapshot's last entry, the snapshot is not needed.
    if log.contains(metadata.last) { commit(through: metadata.last.index, into: &effects) }
    if metadata.last.index <= commitIndex {
      sendAfterPersist(.snapshotInstalled(match: commitIndex), to: leader, into: &effects)
      return
    }
    let offer = SnapshotOffer(metadata: metadata, leader: leader)
    if pendingSnapshot == offer { return }
    pendingSnapshot = offer
    effects.append(.installSnapshot(metadata, from: leader))
  }

  /// Continues the log after a snapshot that the application has installed.
  mutating func handleSnapshotInstalled(
    _ metadata: SnapshotMetadata, into effects: inout [RaftEffect]
  ) {
    pendingSnapshot = nil
    guard role != .leader else { return }
    if metadata.last.index > commitIndex {
      log.install(metadata)
      commitIndex = metadata.last.index
    }
    if metadata.last.index > snapshot.last.index { snapshot = metadata }
    if let leader {
      sendAfterPersist(.snapshotInstalled(match: commitIndex), to: leader, into: &effects)
    }
  }

  // MARK: - Compaction

  mutating func compactLog(through index: LogIndex) {
    guard index > snapshot.last.index else { return }
    precondition(index <= commitIndex, "compaction of what is not committed")
    snapshot = snapshotMetadata(at: index)
    let minMatch = role == .leader ? leadership.progress.map(\.match).min() : nil
    log.compact(
      through: index, tailBytesMax: settings.logTailBytesMax, catchUpAfter: minMatch ?? index,
      catchUpBytesMax: settings.logCatchUpBytesMax)
  }
}
