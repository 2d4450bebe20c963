import Base
import EventLoop
import Linux

/// Writes a member's log on a separate thread, so that a stalled log reader does not block clients.
/// Lines are dropped and counted while the queue is full.
final class AsyncLogWriter: Sendable {
  private let queue = Guarded(Queue())
  private let writer: WorkerPool
  private let write: @Sendable (Bytes) -> Void

  private struct Queue {
    var waiting = ByteBuffer()
    var isWriting = false
    var dropped: UInt64 = 0
  }

  private static let bytesMax = 1 << 20

  /// The thread starts at the first line, and inherits the signals that are blocked at that time.
  init(write: @escaping @Sendable (Bytes) -> Void) throws(Errno) {
    writer = try WorkerPool(threads: 1)
    self.write = write
  }

  var droppedLines: UInt64 { queue.withLock { $0.dropped } }
  var isDrained: Bool { queue.withLock { !$0.isWriting } }

  /// Queues a line without blocking. Can be called from any thread.
  func enqueueLine(_ line: String) {
    let mustStart = queue.withLock { queue in
      guard queue.waiting.count < Self.bytesMax else {
        queue.dropped += 1
        return false
      }
      queue.waiting.write(line + "\n")
      defer { queue.isWriting = true }
      return !queue.isWriting
    }
    if mustStart { writer.run { [self] in writeQueuedLines() } }
  }

  private func writeQueuedLines() {
    while true {
      let lines = queue.withLock { queue in
        queue.isWriting = !queue.waiting.isEmpty
        return queue.waiting.take()
      }
      if lines.isEmpty { return }
      write(lines)
    }
  }
}
