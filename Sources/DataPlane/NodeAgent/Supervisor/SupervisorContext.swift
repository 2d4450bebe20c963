import EventLoop
import NodeAgentCore

/// The things that all parts of one supervisor share. They are for its only thread.
struct SupervisorContext {
  let directory: PodDirectory
  let loop: EventLoop
  let logger: Logger
  let boot: String
  let runc: RuncCopy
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
