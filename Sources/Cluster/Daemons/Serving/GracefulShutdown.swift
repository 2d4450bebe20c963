import EventLoop

/// Ends a process in order and once, however often signals ask for it.
final class GracefulShutdown {
  private let loop: EventLoop
  private let onBegin: () -> Void
  private var hasStarted = false
  /// Ends what serves, then calls what it is given; nil: nothing serves yet.
  var stop: ((_ done: @escaping () -> Void) -> Void)?

  /// `onBegin` says to people that the end begins.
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
