import Base
import Raft
import WAL

/// A monotonic clock that runs only while clients are able to renew their leases.
///
/// It pauses during an outage: the process is suspended, there is no leader, or nothing commits.
/// Clients have backed off by then, so it stays paused for a grace period as long as the outage, up
/// to 10 s. Only the timestamps that a leader proposes depend on it, so apply stays deterministic.
///
/// On a slow disk every commit looks like a short outage, although renewals succeed. So an outage
/// within 10 s of the previous one adds a grace period only if it reaches the request timeout.
struct LeaseExpiryClock {
  private(set) var now = Instant(nanoseconds: 0)
  private(set) var isPaused = false
  private var observed: Instant?
  private var lastAvailable: Instant?
  private var lastCommit = LogIndex.zero
  private var graceEnd: Instant?
  /// When the latest outage ended, whether or not it paused the clock.
  private var lastOutageEnd: Instant?

  /// The maximum grace period, which equals the TTL of node heartbeats and of election keys.
  private static let graceMax = Duration.seconds(10)

  mutating func advance(
    to instant: Instant, raft: borrowing RaftNode, hasLeases: Bool,
    configuration: MemberConfiguration
  ) {
    let start = lastAvailable ?? instant
    let outage = instant - start
    let isOutage = hasLeases && outage >= .seconds(1) && outage >= configuration.electionTimeout
    if isOutage {
      let isRepeated = lastOutageEnd.map { start - $0 < Self.graceMax } ?? false
      if !isRepeated || outage >= configuration.requestTimeout
        || configuration.wal.plantedBug.is(.leasesNeverExpire)
      {
        let end = instant + min(outage, Self.graceMax)
        graceEnd = max(graceEnd ?? end, end)
      }
    }
    isPaused = graceEnd.map { instant < $0 } ?? false
    if !isPaused, let observed {
      now = Instant(nanoseconds: now.nanoseconds + instant.nanoseconds - observed.nanoseconds)
    }
    let isCommitting = raft.commitIndex == raft.lastIndex || raft.commitIndex != lastCommit
    if lastAvailable == nil || (raft.leader != nil && isCommitting) {
      lastAvailable = instant
      if isOutage { lastOutageEnd = instant }
    }
    (observed, lastCommit) = (instant, raft.commitIndex)
  }
}
