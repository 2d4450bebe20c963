public import Base

/// Whether every lease lived as long as it was granted: from the beginning of the grant, or of the
/// last renewal that was answered, at least its time to live. It may live longer.
public struct LeaseChecker: Sendable {
  private struct LeaseRecord: Sendable {
    var seconds: Int64
    /// No end before.
    var until: Instant
    /// A client asked for its end, which may come at any time from here on.
    var revokedFrom: Instant?
  }

  public private(set) var violations: [String] = []
  private var records: [Int64: LeaseRecord] = [:]

  public init() {}

  /// A grant was answered. `startedAt`: when it was asked for.
  public mutating func granted(_ id: Int64, seconds: Int64, startedAt: Instant) {
    let until = startedAt + .seconds(seconds)
    records[id] = LeaseRecord(seconds: seconds, until: until, revokedFrom: records[id]?.revokedFrom)
  }

  /// A renewal was answered with a time to live.
  public mutating func renewed(_ id: Int64, startedAt: Instant) {
    guard let record = records[id] else { return }
    records[id]?.until = max(record.until, startedAt + .seconds(record.seconds))
  }

  /// A client asked for the lease's end, whatever came of it.
  public mutating func revoked(_ id: Int64, startedAt: Instant) {
    guard let record = records[id] else { return }
    records[id]?.revokedFrom = min(record.revokedFrom ?? startedAt, startedAt)
  }

  /// A client saw that the lease is no more: a key of it went, or the store does not know it.
  public mutating func observedExpired(_ id: Int64, at instant: Instant) {
    guard let record = records[id], instant < record.until else { return }
    if let revokedFrom = record.revokedFrom, instant >= revokedFrom { return }
    violations.append(
      "lease \(id) of \(record.seconds) s ended before \(record.until.nanoseconds) ns: gone at "
        + "\(instant.nanoseconds) ns")
    // Once is enough.
    records[id] = nil
  }
}
