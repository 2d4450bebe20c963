import Base

/// The cluster time on a leader: the last time in the log when it took over, plus the
/// `LeaseExpiryClock` time since then.
///
/// A leader creates the clock after applying the first entry of its term, and thus all timestamps
/// of earlier leaders. Cluster time does not advance without a leader, so a lease never expires
/// before its TTL has passed on some clock.
struct ClusterClock {
  private let base: UInt64
  private let start: Instant
  private var last: UInt64

  /// Starts the clock at `base`, the last applied cluster time in milliseconds.
  init(base: UInt64, start: Instant) {
    self.base = base
    self.start = start
    last = base
  }

  /// Cluster time in milliseconds; never decreases.
  mutating func milliseconds(at instant: Instant) -> UInt64 {
    let elapsed = max(0, (instant - start).milliseconds)
    // Clamp the sum, because the base comes from other members and could cause an overflow.
    let (sum, isOverflow) = base.addingReportingOverflow(UInt64(elapsed))
    last = max(last, isOverflow ? .max : sum)
    return last
  }
}
