import APIServerCore
import Base
import EventLoop
import Linux

/// Hands audit events to a thread of their own, which encodes and writes them batch by batch.
///
/// The loop never waits for the disk. Events that find the backlog full are lost, counted and
/// warned of. Every verb is for the loop's thread.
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
  /// The last warning is not repeated until a batch has been written without a loss.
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

  /// Every event has been written, or lost.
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
    write()
  }

  private func write() {
    guard !isWriting, !backlog.isEmpty else { return }
    let batch = backlog
    (backlog, backlogBytes, isWriting, hasOverflowed) = ([], 0, true, false)
    loop.offload(to: writer) { [file] () -> Errno? in
      do throws(Errno) { try file.append(batch.map { $0.line() }) } catch { return error }
      return nil
    } completion: { [self] failure in
      isWriting = false
      if let failure { recordDropped(batch.count, "\(failure)") } else { isFailing = hasOverflowed }
      if !isFailing { ProcessProblems.set([], of: "audit") }
      write()
    }
  }

  private func recordDropped(_ count: Int, _ reason: String) {
    droppedCounter.increment(by: UInt64(count))
    if !isFailing {
      logger.warn(
        "failed to write to the audit log; audit events are being dropped", ["reason": reason])
      let problem = Problem(
        .other, "audit events are being dropped: \(reason)",
        fix: "check the disk and the permissions of --audit-log-path")
      ProcessProblems.set([problem], of: "audit")
    }
    isFailing = true
  }
}
