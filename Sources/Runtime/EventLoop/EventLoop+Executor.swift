internal import Linux
internal import Synchronization

/// Runs async code on the loop. An actor uses the loop as its `unownedExecutor`, or a task as its
/// `executorPreference`, so that no resumption goes through the global pool.
extension EventLoop: SerialExecutor, TaskExecutor {
  /// Queues a job to run on the loop. Any thread may call it.
  public func enqueue(_ job: consuming ExecutorJob) {
    enqueue(.job(UnownedJob(job)))
  }

  public func asUnownedSerialExecutor() -> UnownedSerialExecutor {
    unsafe UnownedSerialExecutor(ordinary: self)
  }

  public func asUnownedTaskExecutor() -> UnownedTaskExecutor {
    unsafe UnownedTaskExecutor(ordinary: self)
  }

  public func checkIsolated() {
    preconditionOnLoop()
  }

  /// Runs the loop until an async body finishes on it, as a bridge from a blocking `main`. Must not
  /// be called from within the loop.
  public func runBlocking<Value>(
    _ body: sending @escaping () async throws -> Value
  ) throws -> Value {
    let outcome = ResultBox<Value>()
    // Safety: `body` was sent here and runs in one task only.
    nonisolated(unsafe) let sent = body
    let task = Task(executorPreference: self) {
      do {
        unsafe outcome.result = .success(try await sent())
      } catch {
        unsafe outcome.result = .failure(error)
      }
    }
    run { unsafe outcome.result != nil }
    task.cancel()
    guard let result = unsafe outcome.result else { throw CancellationError() }
    return try result.get()
  }
}

/// Safety: written and read on the loop's thread only.
private final class ResultBox<Value>: @unchecked Sendable {
  nonisolated(unsafe) var result: Result<Value, any Error>?
}

/// A value that only the loop's thread may access, but that closures on other threads may capture.
public final class LoopBound<Value>: @unchecked Sendable {
  // Safety: `value` is accessed only after a thread check. The last release may happen on any
  // thread, so the value must tolerate that.
  private let loop: EventLoop
  private var stored: Value?
  private var factory: (() -> Value)?

  public init(_ value: Value, on loop: EventLoop) {
    loop.preconditionOnLoop()
    self.loop = loop
    stored = value
  }

  /// May be called from any thread. The value is created on the loop at first access.
  public init(on loop: EventLoop, _ factory: sending @escaping () -> Value) {
    self.loop = loop
    self.factory = factory
  }

  public var value: Value {
    get {
      loop.preconditionOnLoop()
      if let stored { return stored }
      guard let factory else { preconditionFailure("a value is given or made") }
      let created = factory()
      stored = created
      self.factory = nil
      return created
    }
    _modify {
      loop.preconditionOnLoop()
      if stored == nil {
        stored = factory?()
        factory = nil
      }
      // Move the value out, so that a collection in it is mutated in place.
      guard var current = stored.take() else {
        preconditionFailure("accessed while it is being changed")
      }
      defer { stored = current }
      yield &current
    }
  }
}
