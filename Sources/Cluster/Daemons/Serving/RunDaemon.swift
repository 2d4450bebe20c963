import ClusterCore
import CommandKit
public import EventLoop
public import Linux

/// Runs a long-lived process, prints its error, and returns its exit code: 2 for an invalid flag,
/// and 1 for any other error.
func runDaemon(_ name: String, _ body: () throws -> Void) -> Int32 {
  do {
    try body()
    return 0
  } catch let error as InvalidFlagError {
    printError(error.message)
    return 2
  } catch {
    printError("\(name): \(error)")
    return 1
  }
}

extension EventLoop {
  /// Calls `handler` on SIGTERM and SIGINT, and ignores SIGPIPE. Call it before any other thread
  /// starts, so that no other thread receives the signals.
  public func handleTermination(_ handler: @escaping () -> Void) throws(Errno) -> SignalSource {
    Signal.pipe.ignore()
    return try SignalSource([.terminate, .interrupt], loop: self) { _ in handler() }
  }
}
