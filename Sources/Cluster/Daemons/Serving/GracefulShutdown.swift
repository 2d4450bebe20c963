import EventLoop

/// Shuts a process down gracefully, and only once even if several signals arrive.
final class GracefulShutdown {
  private let loop: EventLoop
  private let onBegin: () -> Void
  private var hasStarted = false
  /// Stops the server and then calls the completion handler. Nil while nothing is serving yet.
  var stop: ((_ done: @escaping () -> Void) -> Void)?

  /// `onBegin` is called when the shutdown starts, to log it.
  init(loop: EventLoop, onBegin: @escaping () -> Void) {
    self.loop = loop
    self.onBegin = onBegin
  }

  func begin() {
    guard !hasStarted else { return }
    hasStarted = true
    onBegin()
    guard let stop else { return loop.stop() }
    stop { [loop] in loop.stop() }
  }
}
