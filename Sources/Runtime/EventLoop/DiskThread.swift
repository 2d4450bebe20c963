public import Base
public import Linux
internal import Synchronization

/// Implements `Disk` on a real file system. A dedicated thread runs submissions sequentially and
/// reports completions on the loop.
public final class DiskThread: Disk, @unchecked Sendable {
  // Safety: `queue` and `directory` are protected by their locks, `available` is thread-safe, and
  // `completion` is accessed only on the loop.
  private let loop: EventLoop
  private let directory: Mutex<DiskDirectory>
  private let queue = Mutex(Queue())
  private let available: EventDescriptor
  private let writeNanoseconds = Atomic<Int64>(0)
  private let completion: LoopBound<(DiskRequestID, DiskError?) -> Void>

  private struct Submission: Sendable {
    let operations: [DiskOperation]
    let requestID: DiskRequestID
  }

  private struct Queue: Sendable {
    var waiting: [Submission] = []
    var isClosed = false
  }

  /// Starts the thread. `root` must be an existing directory. `completion` runs on the loop, once
  /// per submission and in order; a nil error means that every operation succeeded.
  ///
  /// The files in `logDirectory` are written with direct I/O. A submitted write to one of them must
  /// be an append, because zeros may replace the bytes after it. `perform` has no such restriction.
  public init(
    root: String, logDirectory: FilePath? = nil, loop: EventLoop,
    completion: @escaping (DiskRequestID, DiskError?) -> Void
  ) throws(Errno) {
    self.loop = loop
    self.completion = LoopBound(completion, on: loop)
    directory = Mutex(try DiskDirectory(root: root, logDirectory: logDirectory))
    available = try EventDescriptor(blocking: true)
    try Thread.start(name: "disk") { [self] in runSubmissionLoop() }
  }

  /// Stops the thread after the pending submissions, whose completions are still delivered.
  public func close() {
    queue.withLock { $0.isClosed = true }
    available.signal()
  }

  public func submit(_ operations: [DiskOperation], token: DiskRequestID) {
    let submission = Submission(operations: operations, requestID: token)
    let mustWake = queue.withLock { queue in
      precondition(!queue.isClosed, "submitted to a closed disk")
      queue.waiting.append(submission)
      return queue.waiting.count == 1
    }
    if mustWake { available.signal() }
  }

  private func runSubmissionLoop() {
    while true {
      available.resetCounter()
      let (submissions, isClosed) = queue.withLock { queue in
        var batch: [Submission] = []
        swap(&batch, &queue.waiting)
        return (batch, queue.isClosed)
      }
      for submission in submissions {
        let error = performReturningError(of: submission.operations)
        let token = submission.requestID
        loop.submit { [self] in completion.value(token, error) }
      }
      if isClosed { return }
    }
  }

  private func performReturningError(of operations: [DiskOperation]) -> DiskError? {
    do throws(DiskError) {
      try performSubmitted(operations)
      return nil
    } catch {
      return error
    }
  }

  /// Runs the operations, and combines consecutive writes to a file.
  private func performSubmitted(_ operations: [DiskOperation]) throws(DiskError) {
    try directory.withLock { directory throws(DiskError) in
      var remaining = operations[...]
      while let operation = remaining.popFirst() {
        guard case .write(let path, let offset, let bytes) = operation else {
          try directory.perform(operation)
          continue
        }
        var (chunks, end) = ([bytes], offset + UInt64(bytes.count))
        while case .write(path, end, let next)? = remaining.first {
          chunks.append(next)
          end += UInt64(next.count)
          remaining.removeFirst()
        }
        let start = Machine.now()
        try directory.append(chunks, to: path, at: offset)
        writeNanoseconds.wrappingAdd((Machine.now() - start).nanoseconds, ordering: .relaxed)
      }
    }
  }

  public func perform(_ operations: [DiskOperation]) throws(DiskError) {
    try directory.withLock { directory throws(DiskError) in
      for operation in operations { try directory.perform(operation) }
    }
  }

  /// Returns the time spent in writes since the previous call, excluding the time spent in syncs.
  public func takeWriteTime() -> Duration {
    .nanoseconds(writeNanoseconds.exchange(0, ordering: .relaxed))
  }

  public func list(_ path: FilePath?) throws(DiskError) -> [String] {
    try directory.withLock { directory throws(DiskError) in try directory.list(path) }
  }

  public func size(_ file: FilePath) throws(DiskError) -> UInt64 {
    try directory.withLock { directory throws(DiskError) in try directory.size(file) }
  }

  public func read(_ file: FilePath, offset: UInt64, count: Int) throws(DiskError) -> Bytes {
    try directory.withLock { directory throws(DiskError) in
      try directory.read(file, offset: offset, count: count)
    }
  }

}
