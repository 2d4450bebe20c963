import Base

/// Checks that history is retained for the retention period, unless a client requests compaction,
/// and is compacted within a limited time after that.
struct RetentionChecker: Sendable {
  private(set) var violations: [String] = []
  private let retention: Duration?
  private var requestedRevisions: Set<Int64> = []
  private var compactedRevision: Int64 = 0

  /// With a nil retention, only client requests cause compaction.
  init(retention: Duration?) {
    self.retention = retention
  }

  /// The longest time that a revision may be retained. A revision that just misses a compaction
  /// waits for the next, plus sampling and tick delays.
  var retentionMax: Duration {
    guard let retention else { return .zero }
    return retention * 2 + retention / 10 + .seconds(2)
  }

  mutating func recordCompactionRequest(_ revision: Int64) {
    requestedRevisions.insert(revision)
  }

  /// Checks that a member's compaction up to `revision` (0 if there was none) did not come too
  /// early. `creationTimes` has the creation time of each revision.
  mutating func checkCompaction(
    through revision: Int64, at now: Instant, creationTimes: [Instant]
  ) {
    guard revision > compactedRevision else { return }
    compactedRevision = revision
    if requestedRevisions.contains(revision) { return }
    let age = now - creationTimes[Int(revision)]
    if let retention, age >= retention { return }
    violations.append("revision \(revision) is compacted after \(age)")
  }

  /// Checks that a member that has compacted up to `revision` retains no history older than
  /// `retentionMax`. The member must have had a leader for `retentionMax`.
  mutating func checkRetained(since revision: Int64, at now: Instant, creationTimes: [Instant]) {
    guard retention != nil else { return }
    let old = creationTimes.lastIndex { now - $0 > retentionMax } ?? 0
    // There is nothing to compact in revision 1.
    guard old > max(1, Int(revision)) else { return }
    violations.append(
      "revision \(old) is kept after \(now - creationTimes[old]); compacted up to \(revision)")
  }
}
