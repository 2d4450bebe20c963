import Base
import EventLoop
import NodeAgentCore
import Transport

/// Runs one `StreamSession` between a client's connection and the connections into a pod. It
/// applies backpressure: each side is read only while the other is not congested.
///
/// Use it only on the loop's thread.
final class StreamSessionRunner {
  private var session: StreamSession
  private let connector: PodConnector
  private let logger: Logger
  private let onEnd: () -> Void
  private var client: Channel?
  private var links: [PodConnectionID: StreamSessionPodConnection] = [:]
  private var lastActivity: Instant
  private var idleCheck: RepeatingTimer?

  private enum Limits {
    /// The kubelet's `streamingConnectionIdleTimeout`.
    static let idle = Duration.seconds(4 * 3600)
    /// The time that a client has to disconnect after the session has finished.
    static let idleWhenFinished = Duration.seconds(300)
    static let idleCheck = Duration.seconds(60)
    /// The amount of unsent output up to which a slow client's input is still read, so that its
    /// Ctrl-C arrives. Only a client that pings and never reads reaches this limit.
    static let unsentBytes = 4 << 20
  }

  init(
    _ session: StreamSession, connector: PodConnector, logger: Logger, onEnd: @escaping () -> Void
  ) {
    self.onEnd = onEnd
    self.session = session
    self.connector = connector
    self.logger = logger
    lastActivity = connector.loop.now
  }

  func handle(_ event: StreamSession.Event) {
    lastActivity = connector.loop.now
    var effects: [StreamSession.Effect] = []
    session.step(event, into: &effects)
    for effect in effects { perform(effect) }
    updateBackpressure()
  }

  func updateBackpressure() {
    guard let client else { return }
    if client.unsentCount > Limits.unsentBytes || links.values.contains(where: \.isCongested) {
      client.pauseReading()
    } else {
      client.resumeReading()
    }
  }

  private func perform(_ effect: StreamSession.Effect) {
    switch effect {
    // Each message gets its own TLS records; see `ChannelRelay` for the reason.
    case .send(let bytes): client?.send(bytes)
    case .link(let id, let command):
      if case .connect = command {
        links[id] = StreamSessionPodConnection(id, connector: connector, session: self)
        links[id]?.isPaused = client?.isCongested == true
      }
      let link = command == .disconnect ? links.removeValue(forKey: id) : links[id]
      link?.perform(command)
    case .close(.clientDisconnected), .close(.interrupted): close()
    case .close(let reason):
      logger.warn(
        "closing an exec, attach or port-forward session: the client sent invalid data",
        ["pod": connector.directory.uid, "reason": "\(reason)"])
      close()
    }
  }

  private func closeIfIdle() {
    let timeout = session.isFinished ? Limits.idleWhenFinished : Limits.idle
    guard connector.loop.now - lastActivity >= timeout else { return }
    handle(.interrupted(reason: "the session was idle for too long"))
  }

  private func close() {
    idleCheck?.cancel()
    idleCheck = nil
    for link in links.values { link.perform(.disconnect) }
    links = [:]
    client?.close()
    client = nil
  }
}

extension StreamSessionRunner: ChannelDelegate {
  func opened(_ channel: Channel) {
    client = channel
    channel.deliverInputAfterReset()
    idleCheck = connector.loop.scheduleRepeating(every: Limits.idleCheck) { [weak self] in
      self?.closeIfIdle()
    }
    handle(.switched)
  }

  func received(_ bytes: Bytes, on channel: Channel) { handle(.received(bytes)) }

  func peerClosed(_ channel: Channel) { close() }

  func congestionChanged(_ channel: Channel) {
    for link in links.values { link.isPaused = channel.isCongested }
    updateBackpressure()
  }

  func closed(_ channel: Channel, because reason: ChannelCloseReason) {
    close()
    onEnd()
  }
}
