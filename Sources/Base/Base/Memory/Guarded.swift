import Synchronization

/// A value that is protected by a mutex.
///
/// It is the only shared state in code without I/O, and is used only where callers cannot observe
/// it, such as for lazy parsing and caches.
public final class Guarded<Value: Sendable>: Sendable {
  private let mutex: Mutex<Value>

  public init(_ value: Value) {
    mutex = Mutex(value)
  }

  public func withLock<Result: Sendable, Failure: Error>(
    _ body: (inout Value) throws(Failure) -> Result
  ) throws(Failure) -> Result {
    try mutex.withLock { value throws(Failure) in try body(&value) }
  }
}
