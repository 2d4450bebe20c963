import Base
import EventLoop
import Linux
import NodeAgentCore

/// One connection into a pod, which carries out a session's commands.
///
///     connecting (to 127.0.0.1, then to ::1) -> connected -> gone
///
/// On the loop's thread only.
final class SessionLink {
  private let id: LinkID
  private let entrance: PodEntrance
  /// Nil once the session has given the link up.
  private weak var session: SessionConnection?
  private var connection: TCPConnection?
  private var isConnected = false
  private var isToSupervisor = false
  private var untried: [SocketAddress] = []
  private var failures: [String] = []
  /// Output waits here until it is known which address takes it.
  private var early = ByteBuffer()
  private var hasOutputEnded = false

  /// The pod has this long to finish once the client has ended its side. kubectl says the same for
  /// a client that is gone, and then drops what comes, for ever. containerd allows one second.
  private static let halfOpenMax = Duration.seconds(10)
  /// The time that a command has to read the input of a client that has disconnected.
  private static let deliveryTimeout = Duration.seconds(3600)

  var isPaused = false {
    didSet { followPause() }
  }

  var isCongested: Bool { early.count > PodEntrance.marks.high || connection?.isCongested == true }

  init(_ id: LinkID, entrance: PodEntrance, session: SessionConnection) {
    self.id = id
    self.entrance = entrance
    self.session = session
  }

  /// The session hears no event within this call.
  func perform(_ command: LinkCommand) {
    switch command {
    case .connect(.supervisor):
      isToSupervisor = true
      do {
        connected(try entrance.connectToSupervisor(for: self))
      } catch {
        giveUp("\(error)")
      }
    case .connect(.port(let port)):
      untried = [SocketAddress(.loopbackV4, port: port), SocketAddress(.loopbackV6, port: port)]
      tryNextAddress()
    case .send(let bytes): if isConnected { connection?.write(bytes) } else { early.write(bytes) }
    case .endOutput:
      hasOutputEnded = true
      entrance.loop.schedule(after: Self.halfOpenMax) { [weak self, id] in
        self?.session?.take(.link(id, .closed))
      }
      if isConnected { connection?.endOutput() }
    case .disconnect: disconnect()
    }
  }

  private func disconnect() {
    session = nil
    guard let connection else { return }
    // A graceful close would keep reading from a server that never stops sending.
    if connection.unsentCount == 0 { return connection.abort() }
    guard isToSupervisor else { return connection.close() }
    // The supervisor closes the connection after it has read all input.
    isPaused = false
    connection.endOutput()
    entrance.loop.schedule(after: Self.deliveryTimeout) { [weak connection] in connection?.abort() }
  }

  private func tryNextAddress() {
    guard !untried.isEmpty else { return giveUp(failures.joined(separator: ", ")) }
    let address = untried.removeFirst()
    do {
      connection = try entrance.connect(to: address, for: self)
      if connection == nil { giveUp("the pod is not running") }
    } catch {
      failed(address, because: "\(error)")
    }
  }

  private func failed(_ address: SocketAddress, because reason: String) {
    failures.append("dial tcp \(address): connect: \(reason.lowercased())")
    tryNextAddress()
  }

  private func giveUp(_ reason: String) {
    entrance.loop.submitLocally { [self] in session?.take(.link(id, .unreachable(reason: reason))) }
  }

  private func followPause() {
    if isPaused { connection?.pauseReading() } else { connection?.resumeReading() }
  }
}

extension SessionLink: TCPConnectionDelegate {
  func connected(_ connection: TCPConnection) {
    self.connection = connection
    isConnected = true
    connection.deliversRest = true
    connection.write(early.take())
    if hasOutputEnded { connection.endOutput() }
    followPause()
    session?.paceClient()
  }

  func received(_ bytes: Bytes, on connection: TCPConnection) {
    session?.take(.link(id, .received(bytes)))
  }

  func peerClosed(_ connection: TCPConnection) {
    if session == nil, isToSupervisor { connection.abort() }
    session?.take(.link(id, .ended))
  }

  func congestionChanged(_ connection: TCPConnection) { session?.paceClient() }

  func closed(_ connection: TCPConnection, because reason: TCPCloseReason) {
    self.connection = nil
    guard let session else { return }
    switch reason {
    // A server may accept and reset before this side has looked: it was reached all the same.
    case .failed(let errno) where !isConnected && errno != .connectionReset:
      failed(connection.peerAddress, because: "\(errno)")
    case .connectTimedOut: failed(connection.peerAddress, because: "connection timed out")
    case .failed, .local, .peer: session.take(.link(id, .closed))
    }
  }
}
