public import Base

/// The leader's view of the replication progress of one peer.
///
/// ```
///            accepted                    needs compacted entries
///   probe ------------> replicate        (from either) ------> snapshot
///     ^                     |                                     |
///     +----- rejected, -----+          installed, failed or       |
///            disconnected              disconnected -----> probe -+
/// ```
struct Progress {
  enum Phase: Hashable {
    /// The leader is searching for the last matching entry, and sends one append at a time.
    /// `isPaused` means that an append is in flight.
    case probe(isPaused: Bool)
    /// The leader pipelines appends without waiting for responses.
    case replicate
    /// This snapshot is being transferred to the peer, so no appends are sent.
    case snapshot(SnapshotMetadata)
  }

  let id: NodeID
  /// The highest index that is durable on the peer and matches the leader's log. Less than `next`.
  private(set) var match = LogIndex.zero
  /// The first index of the next append.
  private(set) var next: LogIndex
  private(set) var phase = Phase.probe(isPaused: false)
  /// The unacknowledged appends. Empty unless the phase is `replicate`.
  private(set) var inflights = InflightAppends()
  /// The highest commit index sent to the peer.
  private(set) var sentCommit = LogIndex.zero
  /// Whether the peer has responded since the last quorum check.
  var isActive: Bool
  /// Whether the peer has responded to a heartbeat since the last quorum check.
  var hasAnsweredHeartbeat = false
  /// The number of the latest ReadIndex quorum check that the peer confirmed.
  var readRound: UInt64 = 0

  init(id: NodeID, next: LogIndex, isActive: Bool) {
    self.id = id
    self.next = next
    self.isActive = isActive
  }

  func canSend(inflightBytesMax: Int) -> Bool {
    switch phase {
    case .probe(let isPaused): !isPaused
    case .replicate: inflights.bytes < inflightBytesMax
    case .snapshot: false
    }
  }

  /// Whether a heartbeat response could tell the leader anything new: that the peer is active,
  /// that it has missed an append, or that it confirms a read.
  func needsHeartbeatResponse(lastIndex: LogIndex, newestReadRound: UInt64) -> Bool {
    !hasAnsweredHeartbeat || phase != .replicate || match < lastIndex || readRound < newestReadRound
  }

  mutating func recordAppend(through last: LogIndex, bytes: Int, commit: LogIndex) {
    sentCommit = max(sentCommit, min(commit, last))
    switch phase {
    case .probe:
      phase = .probe(isPaused: true)
    case .replicate:
      if last >= next {
        inflights.add(through: last, bytes: bytes)
        next = last.next
      }
    case .snapshot:
      preconditionFailure("no append while a snapshot is under way")
    }
  }

  mutating func recordSentCommit(_ commit: LogIndex) {
    sentCommit = max(sentCommit, commit)
  }

  /// Records that the peer has all entries up to `index`. Returns whether `match` advanced.
  mutating func handleAccepted(through index: LogIndex, base: LogIndex) -> Bool {
    let didAdvance = index > match
    match = max(match, index)
    next = max(next, match.next)
    switch phase {
    case .probe:
      becomeReplicate()
    case .replicate:
      inflights.acknowledge(through: index)
    case .snapshot:
      // The peer caught up without the snapshot.
      if match >= base { becomeReplicate() }
    }
    return didAdvance
  }

  /// Records that the peer rejected the append after index `rejected`, and that the logs may match
  /// at `hint`. Returns false if the rejection is stale.
  mutating func handleRejected(at rejected: LogIndex, hint: LogIndex) -> Bool {
    switch phase {
    case .replicate:
      guard rejected > match else { return false }
      becomeProbe()
      return true
    case .probe:
      guard rejected.value + 1 == next.value else { return false }
      next = max(min(rejected, hint.next), match.next)
      phase = .probe(isPaused: false)
      return true
    case .snapshot:
      return false
    }
  }

  /// Allows a lost probe to be resent, after the peer has responded to a heartbeat.
  mutating func resumeProbe() {
    if case .probe = phase { phase = .probe(isPaused: false) }
  }

  /// Switches to probing and forgets the in-flight messages. If `isPaused`, the next probe waits
  /// until the peer responds.
  mutating func becomeProbe(isPaused: Bool = false) {
    switch phase {
    case .probe: break
    case .replicate, .snapshot: next = match.next
    }
    phase = .probe(isPaused: isPaused)
    inflights.removeAll()
  }

  mutating func becomeSnapshot(_ snapshot: SnapshotMetadata) {
    phase = .snapshot(snapshot)
    inflights.removeAll()
  }

  mutating func handleSnapshotInstalled(through index: LogIndex) {
    match = max(match, index)
    becomeProbe()
  }

  private mutating func becomeReplicate() {
    next = match.next
    phase = .replicate
    inflights.removeAll()
  }
}

/// A summary of one peer's replication progress, for metrics and member status.
public struct PeerProgress: Hashable, Sendable {
  public let id: NodeID
  public let match: LogIndex
  public let next: LogIndex
  /// Payload bytes sent and not yet accepted.
  public let inflightBytes: Int
  public let isReceivingSnapshot: Bool
  /// Whether the peer has responded within the last election timeout.
  public let isActive: Bool
}
