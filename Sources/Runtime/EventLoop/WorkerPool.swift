internal import Base
public import Linux
internal import Synchronization

/// A small thread pool for work that would block a loop: TLS handshakes, name lookups, signatures
/// and an API server's initial list. Threads start on demand and never exit, so create one pool per
/// process.
public final class WorkerPool: @unchecked Sendable {
  // Safety: `queue` is protected by its lock, and `available` is thread-safe.
  private let queue = Mutex(Queue())
  private let available: EventDescriptor
  private let threadCountMax: Int

  private struct Queue: Sendable {
    // Safety: each closure is passed as `sending` and is removed once, by one thread.
    nonisolated(unsafe) var work = Deque<() -> Void>()
    var threadCount = 0
    var idleCount = 0
  }

  public init(threads: Int = min(4, max(1, Machine.processorCount))) throws(Errno) {
    precondition(threads >= 1, "a pool has a thread")
    threadCountMax = threads
    available = try EventDescriptor(blocking: true, semaphore: true)
  }

  /// Queues `work` for a worker thread. Any thread may call it.
  public func run(_ work: sending @escaping () -> Void) {
    // Safety: `work` was sent; nobody else holds it.
    nonisolated(unsafe) let sent = work
    let mustStart = queue.withLock { queue in
      unsafe queue.work.append(sent)
      guard unsafe queue.work.count > queue.idleCount, queue.threadCount < threadCountMax else {
        return false
      }
      queue.threadCount += 1
      return true
    }
    if mustStart { startThread() }
    available.signal()
  }

  /// Runs `work` on a worker, and blocks the caller until it returns.
  public func runAndWait<Value: Sendable>(_ work: @escaping @Sendable () throws(Errno) -> Value)
    throws(Errno) -> Value
  {
    let slot = try BlockingFuture<Result<Value, Errno>>()
    run { slot.fulfill(Result(catching: work)) }
    return try slot.waitForValue().get()
  }

  private func startThread() {
    do {
      try Thread.start(name: "worker") { [self] in
        while true {
          queue.withLock { $0.idleCount += 1 }
          available.resetCounter()
          dequeueWork()?()
        }
      }
    } catch {
      // If the thread cannot start, the existing threads run the work. Trap if there are none,
      // because the work would never run.
      let remaining = queue.withLock { queue in
        queue.threadCount -= 1
        return queue.threadCount
      }
      precondition(remaining > 0, "no worker thread could be started: \(error)")
    }
  }

  private func dequeueWork() -> (() -> Void)? {
    // Safety: see `Queue.work`.
    nonisolated(unsafe) var next: (() -> Void)?
    queue.withLock { queue in
      queue.idleCount -= 1
      unsafe next = queue.work.popFirst()
    }
    return unsafe next
  }
}

extension EventLoop {
  /// Runs `work` on a worker and passes its result to `completion` on this loop.
  public func runInBackground<Value>(
    to pool: WorkerPool, _ work: sending @escaping () -> sending Value,
    completion: @escaping (Value) -> Void
  ) {
    preconditionOnLoop()
    let completion = LoopBound(completion, on: self)
    pool.run { [self] in
      // Safety: the result is transferred from the worker to the loop and is not shared.
      nonisolated(unsafe) let value = work()
      submit { unsafe completion.value(value) }
    }
  }

  /// Runs `start` on this loop and blocks the calling worker thread. `start` receives a callback,
  /// and this method returns the value that is passed to that callback.
  public func wait<Value: Sendable>(
    for start: @escaping @Sendable (@escaping (Value) -> Void) -> Void
  ) throws(Errno) -> Value {
    precondition(!isOnLoop, "a loop cannot wait for itself")
    let slot = try BlockingFuture<Value>()
    submit { start(slot.fulfill) }
    return slot.waitForValue()
  }
}

/// A value that one thread waits for and another thread provides.
private final class BlockingFuture<Value: Sendable>: Sendable {
  private let value = Guarded<Value?>(nil)
  private let filled: EventDescriptor

  init() throws(Errno) {
    filled = try EventDescriptor(blocking: true)
  }

  func fulfill(_ result: Value) {
    value.withLock { $0 = result }
    filled.signal()
  }

  func waitForValue() -> Value {
    while true {
      if let result = value.withLock({ $0 }) { return result }
      filled.resetCounter()
    }
  }
}
