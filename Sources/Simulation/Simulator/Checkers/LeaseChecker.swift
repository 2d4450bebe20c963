import Base

/// Checks that every lease lasted at least its TTL, measured from the start of its grant or of its
/// last acknowledged renewal. It may last longer.
struct LeaseChecker: Sendable {
  private struct LeaseRecord: Sendable {
    var seconds: Int64
    /// The earliest time at which the lease may expire.
    var until: Instant
    /// When a client first requested revocation. The lease may end at any later time.
    var revokedFrom: Instant?
  }

  private(set) var violations: [String] = []
  private var records: [Int64: LeaseRecord] = [:]

  /// Records a granted lease. `startedAt` is when the grant was requested.
  mutating func recordGrant(_ id: Int64, seconds: Int64, startedAt: Instant) {
    let until = startedAt + .seconds(seconds)
    records[id] = LeaseRecord(seconds: seconds, until: until, revokedFrom: records[id]?.revokedFrom)
  }

  mutating func recordRenewal(_ id: Int64, startedAt: Instant) {
    guard let record = records[id] else { return }
    records[id]?.until = max(record.until, startedAt + .seconds(record.seconds))
  }

  /// Records a revocation request, regardless of its outcome.
  mutating func recordRevocation(_ id: Int64, startedAt: Instant) {
    guard let record = records[id] else { return }
    records[id]?.revokedFrom = min(record.revokedFrom ?? startedAt, startedAt)
  }

  /// Records that a client saw the lease end: one of its keys was deleted, or the store does not
  /// know it.
  mutating func recordExpiry(_ id: Int64, at instant: Instant) {
    guard let record = records[id], instant < record.until else { return }
    if let revokedFrom = record.revokedFrom, instant >= revokedFrom { return }
    violations.append(
      "lease \(id) of \(record.seconds) s ended before \(record.until.nanoseconds) ns: gone at "
        + "\(instant.nanoseconds) ns")
    // Report each lease only once.
    records[id] = nil
  }
}
