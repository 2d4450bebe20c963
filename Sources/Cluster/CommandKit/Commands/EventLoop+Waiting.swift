import Base
public import ClusterCore
public import EventLoop
import Linux

/// Waits that use the event loop's own timers. `Task.sleep` would start Dispatch's threads, whose
/// timers never fire under faketime.
extension EventLoop {
  /// Polls until `condition` returns a value. Throws `failure` on timeout.
  @discardableResult public func pollUntil<Value>(
    within timeout: Duration, every interval: Duration = .milliseconds(25),
    _ failure: () -> CommandError, _ condition: () async throws -> Value?
  ) async throws -> Value {
    let deadline = Machine.now() + timeout
    while true {
      if let value = try await condition() { return value }
      guard Machine.now() < deadline else { throw failure() }
      try await sleep(for: interval)
    }
  }

  /// Throws as soon as the task is cancelled.
  public func sleep(for time: Duration) async throws {
    let (stream, continuation) = AsyncStream<Void>.makeStream()
    submit { [self] in _ = schedule(after: time) { continuation.finish() } }
    for await _ in stream {}
    try Task.checkCancellation()
  }
}
