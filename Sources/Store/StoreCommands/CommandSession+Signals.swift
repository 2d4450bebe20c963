import Base
import EventLoop
import Linux

extension CommandSession {
  /// Calls `handler` for SIGINT and SIGTERM, which then no longer terminate the process. It must
  /// be called before the first request, which may start a thread that would get the signals.
  func onStopSignal(_ handler: @escaping @Sendable (Signal) -> Void) throws(CommandFailure) {
    do {
      _ = try SignalSource([.interrupt, .terminate], loop: console.loop, handler: handler)
    } catch {
      throw CommandFailure(.error, "cannot handle signals: \(error)")
    }
  }

  /// Runs `body` in a task that SIGINT and SIGTERM cancel.
  func runUntilStopSignal<Value: Sendable>(
    _ body: @escaping @Sendable () async throws(CommandFailure) -> Value
  ) async throws(CommandFailure) -> Value {
    let task = Task(executorPreference: console.loop) { () -> Result<Value, CommandFailure> in
      do throws(CommandFailure) {
        return .success(try await body())
      } catch {
        return .failure(error)
      }
    }
    try onStopSignal { _ in task.cancel() }
    return try await task.value.get()
  }
}
