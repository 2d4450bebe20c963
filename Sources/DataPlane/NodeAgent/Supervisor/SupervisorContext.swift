import EventLoop
import NodeAgentCore

/// The state that all parts of one supervisor share. Use it only on the supervisor's single thread.
struct SupervisorContext {
  let directory: PodDirectory
  let loop: EventLoop
  let logger: Logger
  let boot: String
  let runc: InMemoryRuncBinary
  let children = ChildReaper()

  /// Runs an operation whose failure must not stop the supervisor, and logs that failure.
  func tryOrLog(_ action: String, _ operation: () throws -> Void) {
    do {
      try operation()
    } catch {
      logger.error(
        "failed to \(action)", ["error": (error as? HostOperationError)?.message ?? "\(error)"])
    }
  }
}
