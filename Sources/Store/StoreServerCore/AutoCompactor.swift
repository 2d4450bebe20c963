import Base

/// The policy for automatic compaction: etcd's `--auto-compaction-mode` and
/// `--auto-compaction-retention`.
public enum AutoCompactionPolicy: Equatable, Sendable {
  /// Keeps all history until a client compacts it.
  case off
  /// Keeps all history until the store has grown by half of its free space or by 1 GiB, and then
  /// compacts the older half of that growth. etcd has no such policy.
  case whenSpaceIsLow
  /// Keeps the history of the last `retention`, which must be positive. Compacts once per retention
  /// period, and at least once an hour.
  case periodic(retention: Duration)
  /// Like `periodic`, but compacts earlier where `whenSpaceIsLow` would. etcd has no such policy.
  case bounded(retention: Duration)
  /// Keeps this number of the latest revisions, at least one. Compacts every five minutes.
  case revisions(Int64)

  var freesSpace: Bool {
    switch self {
    case .whenSpaceIsLow, .bounded: true
    case .off, .periodic, .revisions: false
    }
  }
}

/// Decides when to compact and to which revision, like etcd's v3compactor.
///
/// Only the leader compacts, but as in etcd every member samples its revision, so that a leader
/// change does not delay compaction. A restarted process starts without samples.
///
/// A revision's age counts from the first sample that contains it. It is therefore never
/// overestimated, even if this member lags or has just received a snapshot.
struct AutoCompactor {
  struct Status {
    var revision: Int64
    /// The revision of the last compaction, or 0.
    var compactRevision: Int64
    /// Whether the member is the leader and has no pending compaction proposal.
    var mayCompact: Bool
    var sizeBytes: UInt64 = 0
    var quotaBytes = UInt64.max
    /// Whether the quota has caused a NOSPACE alarm. A client can also raise one at any size.
    var isFull = false
  }

  private static let revisionsPeriod: Duration = .seconds(300)
  private static let periodMax: Duration = .seconds(3600)
  /// As in etcd, the revision is sampled and a compaction is retried ten times per period.
  private static let samplesPerPeriod = 10
  /// Limits the number of samples if the retention spans many periods.
  private static let samplesMax = 1000
  private static let growthBytesMax: UInt64 = 1 << 30
  /// The time between compactions of a full store, in which some roles can still write.
  private static let fullPeriod: Duration = .seconds(5)

  let policy: AutoCompactionPolicy
  /// The samples, oldest first. The first is the newest one older than the retention, if there is
  /// one.
  private var samples = Deque<(at: Instant, revision: Int64)>()
  /// The time between two samples in periodic mode.
  private var sampleInterval = Duration.zero
  private var nextAttempt: Instant
  /// The last proposed compaction, until it is known to be applied.
  private var proposed: (at: Instant, revision: Int64)?

  private var nextAttemptIfFull: Instant
  /// The smallest size since the compaction to `compactRevision`.
  private var baseline: (bytes: UInt64, compactRevision: Int64) = (.max, 0)
  /// The last revision at which the store had grown by less than half of what it may.
  private var halfwayRevision: Int64 = 0

  var sampleCount: Int { samples.count }

  init(_ policy: AutoCompactionPolicy, at start: Instant) {
    (self.policy, nextAttemptIfFull) = (policy, start)
    switch policy {
    case .off, .whenSpaceIsLow: nextAttempt = start
    case .periodic(let retention), .bounded(let retention):
      precondition(retention > .zero, "a retention is above zero")
      let period = min(retention, Self.periodMax)
      sampleInterval = max(period / Self.samplesPerPeriod, retention / Self.samplesMax)
      nextAttempt = start
    case .revisions(let retained):
      precondition(retained > 0, "one revision is kept at least")
      nextAttempt = start + Self.revisionsPeriod
    }
  }

  /// Returns the revision to compact to now, if any. Call it at each tick. The result is above the
  /// last compaction, and at most the applied revision.
  mutating func revisionToCompact(at now: Instant, _ status: Status) -> Int64? {
    switch policy {
    case .off: nil
    case .whenSpaceIsLow: revisionToCompactForSpace(at: now, status)
    case .periodic(let retention): revisionToCompact(at: now, status, retention)
    case .bounded(let retention):
      [revisionToCompact(at: now, status, retention), revisionToCompactForSpace(at: now, status)]
        .compactMap(\.self).max()
    case .revisions(let retained): revisionToCompact(at: now, status, keeping: retained)
    }
  }

  // MARK: - Low space

  private mutating func revisionToCompactForSpace(at now: Instant, _ status: Status) -> Int64? {
    let compacted = max(status.compactRevision, 1)
    if status.isFull {
      guard status.mayCompact, now >= nextAttemptIfFull, status.revision > compacted else {
        return nil
      }
      nextAttemptIfFull = now + Self.fullPeriod
      return status.revision
    }
    if status.compactRevision != baseline.compactRevision || status.sizeBytes < baseline.bytes {
      baseline = (status.sizeBytes, status.compactRevision)
    }
    let freeBytes = status.quotaBytes - min(baseline.bytes, status.quotaBytes)
    let allowedGrowth = min(freeBytes / 2, Self.growthBytesMax)
    let growth = status.sizeBytes - baseline.bytes
    if growth <= allowedGrowth / 2 { halfwayRevision = status.revision }
    guard growth > allowedGrowth else { return nil }
    guard halfwayRevision > compacted else {
      // The growth came at once, so no history precedes it.
      (baseline.bytes, halfwayRevision) = (status.sizeBytes, status.revision)
      return nil
    }
    return status.mayCompact ? min(halfwayRevision, status.revision) : nil
  }

  // MARK: - Periodic mode

  private mutating func revisionToCompact(
    at now: Instant, _ status: Status, _ retention: Duration
  ) -> Int64? {
    let period = min(retention, Self.periodMax)
    if samples.last.map({ now - $0.at >= sampleInterval }) ?? true {
      samples.append((now, status.revision))
    }
    while samples.count > 1, now - samples[1].at >= retention { _ = samples.popFirst() }
    scheduleNextIfCompacted(status, period)
    guard status.mayCompact, now >= nextAttempt, let oldest = samples.first,
      now - oldest.at >= retention, oldest.revision > max(status.compactRevision, 1)
    else { return nil }
    // Retry soon in case the proposal is lost. If it is applied, the next period counts from now.
    proposed = (now, oldest.revision)
    nextAttempt = now + sampleInterval
    return oldest.revision
  }

  private mutating func scheduleNextIfCompacted(_ status: Status, _ period: Duration) {
    guard let proposed, status.compactRevision >= proposed.revision else { return }
    nextAttempt = proposed.at + period
    self.proposed = nil
  }

  // MARK: - Revision mode

  private mutating func revisionToCompact(
    at now: Instant, _ status: Status, keeping retained: Int64
  ) -> Int64? {
    guard now >= nextAttempt else { return nil }
    nextAttempt = now + Self.revisionsPeriod
    let revision = status.revision - retained
    guard status.mayCompact, revision > max(status.compactRevision, 1) else { return nil }
    return revision
  }
}
