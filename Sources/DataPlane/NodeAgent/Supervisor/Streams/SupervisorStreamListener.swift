import Base
import EventLoop
import Linux
import NodeAgentCore

/// The supervisor's end of the pod's `streams` socket.
///
/// The socket also delivers notifications: a writer of the desired state connects and disconnects.
/// So a pod needs neither a timer nor an inotify instance, which Linux limits to 128 per user.
final class SupervisorStreamListener: EventSource {
  let context: SupervisorContext
  private(set) var sessionCount = 0
  private let socket: Socket
  private let onNotify: () -> Void
  private let attempt: (String) -> ContainerAttempt?

  /// Each session uses up to five descriptors, and the usual limit for a process is 1024.
  private static let sessionsMax = 128
  /// How long to stop accepting after running out of descriptors or memory.
  private static let acceptBackoff = Duration.milliseconds(100)

  /// `attempt` finds a running container by name. The loop retains this object.
  init(
    _ context: SupervisorContext, onNotify: @escaping () -> Void,
    attempt: @escaping (String) -> ContainerAttempt?
  ) throws(Errno) {
    self.context = context
    self.onNotify = onNotify
    self.attempt = attempt
    socket = try Socket.listen(atPath: context.directory.streamsPath)
    try context.loop.register(socket.rawValue, .readable, self)
  }

  func handleReadiness(_ readiness: Epoll.Readiness) {
    defer { onNotify() }
    do throws(Errno) {
      guard let accepted = try socket.acceptUnixConnection() else { return }
      _ = try ExecAttachSession(accepted, port: self)
      sessionCount += 1
    } catch {
      // Without a pause, the loop would spin on a connection that it cannot accept.
      context.loop.updateInterest(socket.rawValue, [])
      _ = context.loop.schedule(after: Self.acceptBackoff) { [self] in
        context.loop.updateInterest(socket.rawValue, .readable)
      }
    }
  }

  func serveExecOrAttach(_ request: StreamRequest, _ session: ExecAttachSession) {
    do throws(HostOperationError) {
      guard sessionCount <= Self.sessionsMax else {
        throw HostOperationError(
          "the pod has reached the limit of \(Self.sessionsMax) exec and attach sessions: "
            + "close a session first")
      }
      guard let attempt = attempt(request.container) else {
        throw HostOperationError("container \"\(request.container)\" is not running")
      }
      try attempt.serveExecOrAttach(request, session)
    } catch {
      session.sendFinalFrame(.failed(error.message))
    }
  }

  func sessionClosed() {
    sessionCount -= 1
  }
}
