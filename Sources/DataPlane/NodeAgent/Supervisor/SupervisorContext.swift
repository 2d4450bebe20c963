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

  /// Runs a step whose failure must not stop the supervisor, and logs that failure.
  func tryOrLog(_ action: String, _ step: () throws -> Void) {
    do {
      try step()
    } catch {
      logger.error("failed to \(action)", ["error": (error as? HostFailure)?.message ?? "\(error)"])
    }
  }
}
