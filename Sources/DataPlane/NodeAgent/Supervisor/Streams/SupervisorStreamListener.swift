import Base
import EventLoop
import Linux
import NodeAgentCore

/// The supervisor's end of the pod's `streams` socket.
///
/// The socket is its doorbell as well: whoever writes orders connects and hangs up. So a pod needs
/// neither a timer nor an inotify instance, of which Linux allows a user 128.
final class SupervisorStreamListener: EventSource {
  let context: SupervisorContext
  private(set) var sessionCount = 0
  private let socket: Socket
  private let onNotify: () -> Void
  private let attempt: (String) -> ContainerAttempt?

  /// A session takes up to five descriptors, and a process usually may have 1024.
  private static let sessionsMax = 128
  /// How long nothing is accepted after descriptors or memory ran out.
  private static let acceptBackoff = Duration.milliseconds(100)

  /// `attempt` finds a running container by its name. The loop holds the port from now on.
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

  func ready(_ readiness: Epoll.Readiness) {
    defer { onNotify() }
    do throws(Errno) {
      guard let accepted = try socket.acceptLocal() else { return }
      _ = try ClientSession(accepted, port: self)
      sessionCount += 1
    } catch {
      // Without a pause the loop would spin on what it cannot take.
      context.loop.update(socket.rawValue, [])
      _ = context.loop.schedule(after: Self.acceptBackoff) { [self] in
        context.loop.update(socket.rawValue, .readable)
      }
    }
  }

  func serve(_ request: StreamRequest, _ session: ClientSession) {
    do throws(HostFailure) {
      guard sessionCount <= Self.sessionsMax else {
        throw HostFailure(
          "the pod has reached the limit of \(Self.sessionsMax) exec and attach sessions: "
            + "close a session first")
      }
      guard let attempt = attempt(request.container) else {
        throw HostFailure("container \"\(request.container)\" is not running")
      }
      try attempt.serve(request, session)
    } catch {
      session.finish(.failed(error.message))
    }
  }

  func sessionClosed() {
    sessionCount -= 1
  }
}
