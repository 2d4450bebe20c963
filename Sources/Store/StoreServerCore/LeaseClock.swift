import Base
import Raft

/// A monotonic clock that runs only while clients are able to renew their leases.
///
/// It pauses during an outage: the process is suspended, there is no leader, or nothing commits.
/// Clients have backed off by then, so it stays paused for a grace period as long as the outage, up
/// to 10 s. Only the timestamps that a leader proposes depend on it, so apply stays deterministic.
struct LeaseClock {
  private(set) var now = Instant(nanoseconds: 0)
  private(set) var isPaused = false
  private var observed: Instant?
  private var lastAvailable: Instant?
  private var lastCommit = LogIndex.zero
  private var graceEnd: Instant?

  /// The TTL of node heartbeats and of election keys.
  private static let graceNanosecondsMax: Int64 = 10_000_000_000

  /// Advances the clock to `instant`. Unavailability shorter than `outageMin` does not pause it.
  mutating func advance(
    to instant: Instant, raft: borrowing RaftNode, hasLeases: Bool, outageMin: Duration
  ) {
    let outage = instant.nanoseconds - (lastAvailable ?? instant).nanoseconds
    if hasLeases, outage >= outageMin.nanoseconds {
      let end = Instant(nanoseconds: instant.nanoseconds + min(outage, Self.graceNanosecondsMax))
      graceEnd = max(graceEnd ?? end, end)
    }
    isPaused = graceEnd.map { instant < $0 } ?? false
    if !isPaused, let observed {
      now = Instant(nanoseconds: now.nanoseconds + instant.nanoseconds - observed.nanoseconds)
    }
    let isCommitting = raft.commitIndex == raft.lastIndex || raft.commitIndex != lastCommit
    if lastAvailable == nil || (raft.leader != nil && isCommitting) { lastAvailable = instant }
    (observed, lastCommit) = (instant, raft.commitIndex)
  }
}
