import Base
import EtcdAPI
import Informers

/// Publishes the leader's `ReconcilerReport`. It is written only if it has changed, so an idle
/// reconciler, and one that finishes its keys within the interval, writes nothing.
extension PrefixReconciler {
  struct ReportState {
    /// The report key, as it was last read or written.
    var stored: (value: Bytes, revision: Int64)?
    /// When the report is next compared with the stored one.
    var due: Instant?
    /// The value of the write in progress.
    var sent: Bytes?
    /// The report that a stopping leader leaves behind.
    var last: ReconcilerReport?

    /// Whether a stopping leader must still keep its election key.
    var isWritingLast: Bool { last != nil && (due != nil || sent != nil) }
  }

  private static let reportInterval = Duration.seconds(1)

  mutating func scheduleReport(after delay: Duration = reportInterval) {
    report.due = min(report.due ?? now + delay, now + delay)
  }

  var currentReport: ReconcilerReport {
    var current = ReconcilerReport()
    current.pendingKeys =
      queue.depth + jobs.values.count { !$0.isRetry } + (batch.due == nil ? 0 : 1)
    current.failingKeys = failingKeys.count
    let skipped =
      skippedKeys.map { ($0, "its name is invalid") }
      + foreignKeys.filter { desiredEntry($0) != nil }.map {
        ($0, "another client wrote its actual key; delete that, or pass --adopt")
      }
    current.skippedKeys = skipped.count
    current.skips = skipped.sorted { $0.0 < $1.0 }.prefix(ReconcilerReport.listedKeysMax).map {
      .init(key: $0.prefix(200).text, reason: $1)
    }
    current.failures = failingKeys.sorted { $0.key < $1.key }
      .prefix(ReconcilerReport.listedKeysMax)
      .map { .init(key: $0.key.text, error: $0.value.error, attempts: $0.value.attempts) }
    current.slowRuns = jobs.sorted { $0.key < $1.key }.compactMap { key, job in
      guard case .running(let start) = job.phase, start.instant + Self.reportInterval <= now
      else { return nil }
      return .init(key: key.text, since: start.wall)
    }
    current.slowRuns = Array(current.slowRuns.prefix(ReconcilerReport.listedKeysMax))
    return current
  }

  /// Records the result of a single pass, or a refusal, for the time after the process has exited.
  mutating func prepareLastReport(for error: FatalFailure?) {
    guard leadership == .active else { return }
    var last = currentReport
    last.slowRuns = []
    if case .massDeletion = error { last.stopReason = error?.description }
    last.isFinished = singlePass.remaining?.isEmpty == true && last.stopReason == nil
    guard last.isFinished || last.stopReason != nil else { return }
    report.last = last
    scheduleReport(after: .zero)
  }

  mutating func publishReportIfDue() {
    guard let due = report.due, due <= now, report.sent == nil else { return }
    report.due = nil
    guard case .candidate(let id, let created) = candidacy,
      let value = (report.last ?? (leadership == .active ? currentReport : nil))?.encoded
    else { return }
    if isRunning, !jobs.isEmpty { scheduleReport() }
    guard value != report.stored?.value else { return }
    report.sent = value
    // Comparing the revision prevents a delayed write from replacing a later report.
    let key = configuration.keys.report
    let isUnchanged = Compare(
      target: .mod, key: key, targetUnion: .modRevision(report.stored?.revision ?? 0))
    let request = TxnRequest(
      compare: election.leadershipCompares(lease: id, created: created) + [isUnchanged],
      success: [RequestOp(request: .put(PutRequest(key: key, value: value)))],
      failure: [RequestOp(request: .range(RangeRequest(key: key)))])
    send(.txn(request), for: .report)
  }

  mutating func handleReportResult(_ result: StoreResult) {
    guard let value = report.sent.take() else { return }
    guard case .txn(let response) = result else {
      // The write may have been applied, so the next one is sent even if nothing changes.
      report.stored?.value = Bytes()
      if isRunning { scheduleReport() }
      return
    }
    if response.succeeded { return report.stored = (value, response.header?.revision ?? 0) }
    let found = response.firstValue.map { (value: $0.value, revision: $0.modRevision) }
    // If the revision was right, this replica is no longer the leader.
    if found?.revision != report.stored?.revision { scheduleReport(after: .zero) }
    report.stored = found
  }
}
