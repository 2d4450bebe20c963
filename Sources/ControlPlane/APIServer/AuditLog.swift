import APIServerCore
import Base
import EventLoop
import Linux

/// Passes audit events to a dedicated thread, which encodes and writes them in batches.
///
/// The loop never waits for the disk. If the backlog is full, events are dropped and counted, and a
/// warning is logged. Call all methods on the loop's thread.
final class AuditLog {
  private static let backlogBytesMax = 64 << 20

  private let file: AuditFile
  private let writer: WorkerPool
  private let loop: EventLoop
  private let logger: Logger
  private let eventCounter: Counter
  private let droppedCounter: Counter
  private var backlog: [AuditEvent] = []
  private var backlogBytes = 0
  private var isWriting = false
  /// Suppresses repeated warnings until a batch has been written without dropping events.
  private var isFailing = false
  private var hasOverflowed = false

  init(
    _ file: AuditFile, _ registry: MetricsRegistry, loop: EventLoop, logger: Logger
  ) throws(Errno) {
    self.file = file
    self.loop = loop
    self.logger = logger
    writer = try WorkerPool(threads: 1)
    eventCounter = registry.counter(
      "apiserver_audit_event_total", help: "Number of audit events generated.")
    droppedCounter = registry.counter(
      "apiserver_audit_error_total", help: "Number of audit events that could not be written.",
      labels: ["plugin": "log"])
  }

  /// Whether every event has been written or dropped.
  var isIdle: Bool { !isWriting }

  func append(_ events: [AuditEvent]) {
    eventCounter.increment(by: UInt64(events.count))
    for event in events {
      guard backlogBytes < Self.backlogBytesMax else {
        hasOverflowed = true
        recordDropped(1, "the write buffer is full because the disk is too slow")
        continue
      }
      backlog.append(event)
      backlogBytes += event.byteCount
    }
    writeBacklog()
  }

  private func writeBacklog() {
    guard !isWriting, !backlog.isEmpty else { return }
    let batch = backlog
    (backlog, backlogBytes, isWriting, hasOverflowed) = ([], 0, true, false)
    loop.runInBackground(to: writer) { [file] () -> Errno? in
      do throws(Errno) { try file.append(batch.map { $0.jsonLine() }) } catch { return error }
      return nil
    } completion: { [self] failure in
      isWriting = false
      if let failure { recordDropped(batch.count, "\(failure)") } else { isFailing = hasOverflowed }
      if !isFailing { ProcessProblemsFile.set([], of: "audit") }
      writeBacklog()
    }
  }

  private func recordDropped(_ count: Int, _ reason: String) {
    droppedCounter.increment(by: UInt64(count))
    if !isFailing {
      logger.warn(
        "failed to write to the audit log; audit events are being dropped", ["reason": reason])
      let problem = OperationalProblem(
        .other, "audit events are being dropped: \(reason)",
        fix: "check the disk and the permissions of --audit-log-path")
      ProcessProblemsFile.set([problem], of: "audit")
    }
    isFailing = true
  }
}
