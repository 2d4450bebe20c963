import Base
public import EventLoop
import Linux

/// A command waits by its loop's own timers. `Task.sleep` would start Dispatch's threads, whose
/// timers never fire under faketime.
extension EventLoop {
  /// Waits until `condition` gives a value, and throws `failure` where it does not in time.
  @discardableResult
  public func awaiting<Value>(
    within limit: Duration, every interval: Duration = .milliseconds(25),
    _ failure: () -> CommandError, _ condition: () async throws -> Value?
  ) async throws -> Value {
    let deadline = Machine.now() + limit
    while true {
      if let value = try await condition() { return value }
      guard Machine.now() < deadline else { throw failure() }
      try await sleep(for: interval)
    }
  }

  /// Throws afterwards if the task was cancelled meanwhile.
  public func sleep(for time: Duration) async throws {
    await withCheckedContinuation { continuation in
      submit { [self] in _ = schedule(after: time) { continuation.resume() } }
    }
    try Task.checkCancellation()
  }
}
