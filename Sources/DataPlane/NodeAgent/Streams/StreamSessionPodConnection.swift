import Base
import EventLoop
import Linux
import NodeAgentCore

/// One connection into a pod, which executes a session's commands.
///
///     connecting (to 127.0.0.1, then to ::1) -> connected -> closed
///
/// Use it only on the loop's thread.
final class StreamSessionPodConnection {
  private let id: PodConnectionID
  private let connector: PodConnector
  /// Nil after the command `disconnect`.
  private weak var session: StreamSessionRunner?
  private var connection: TCPConnection?
  private var isConnected = false
  private var isToSupervisor = false
  private var remainingAddresses: [SocketAddress] = []
  private var failures: [String] = []
  /// Output that is buffered until a connection is established.
  private var pendingOutput = ByteBuffer()
  private var hasOutputEnded = false

  /// The time that the pod has to finish after the client has half-closed the connection. A limit
  /// is needed because kubectl also half-closes when its own client has disconnected, and then
  /// discards data forever. containerd allows one second.
  private static let halfOpenTimeout = Duration.seconds(10)
  /// The time that a command has to read the input of a client that has disconnected.
  private static let deliveryTimeout = Duration.seconds(3600)

  var isPaused = false {
    didSet { pauseOrResumeReading() }
  }

  var isCongested: Bool {
    pendingOutput.count > PodConnector.watermarks.high || connection?.isCongested == true
  }

  init(_ id: PodConnectionID, connector: PodConnector, session: StreamSessionRunner) {
    self.id = id
    self.connector = connector
    self.session = session
  }

  /// Events are delivered to the session asynchronously.
  func perform(_ command: PodConnectionCommand) {
    switch command {
    case .connect(.supervisor):
      isToSupervisor = true
      do { connected(try connector.connectToSupervisor(for: self)) } catch {
        reportUnreachable("\(error)")
      }
    case .connect(.port(let port)):
      remainingAddresses = [
        SocketAddress(.loopbackV4, port: port), SocketAddress(.loopbackV6, port: port),
      ]
      tryNextAddress()
    case .send(let bytes):
      if isConnected { connection?.write(bytes) } else { pendingOutput.write(bytes) }
    case .endOutput:
      hasOutputEnded = true
      connector.loop.schedule(after: Self.halfOpenTimeout) { [weak self, id] in
        self?.session?.handle(.link(id, .closed))
      }
      if isConnected { connection?.shutdownOutput() }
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
    connection.shutdownOutput()
    connector.loop.schedule(after: Self.deliveryTimeout) { [weak connection] in connection?.abort()
    }
  }

  private func tryNextAddress() {
    guard !remainingAddresses.isEmpty else {
      return reportUnreachable(failures.joined(separator: ", "))
    }
    let address = remainingAddresses.removeFirst()
    do {
      connection = try connector.connect(to: address, for: self)
      if connection == nil { reportUnreachable("the pod is not running") }
    } catch {
      handleConnectFailure(address, because: "\(error)")
    }
  }

  private func handleConnectFailure(_ address: SocketAddress, because reason: String) {
    failures.append("dial tcp \(address): connect: \(reason.lowercased())")
    tryNextAddress()
  }

  private func reportUnreachable(_ reason: String) {
    connector.loop.submitLocally { [self] in
      session?.handle(.link(id, .unreachable(reason: reason)))
    }
  }

  private func pauseOrResumeReading() {
    if isPaused { connection?.pauseReading() } else { connection?.resumeReading() }
  }
}

extension StreamSessionPodConnection: TCPConnectionDelegate {
  func connected(_ connection: TCPConnection) {
    self.connection = connection
    isConnected = true
    connection.drainsInputOnClose = true
    connection.write(pendingOutput.take())
    if hasOutputEnded { connection.shutdownOutput() }
    pauseOrResumeReading()
    session?.updateBackpressure()
  }

  func received(_ bytes: Bytes, on connection: TCPConnection) {
    session?.handle(.link(id, .received(bytes)))
  }

  func peerClosed(_ connection: TCPConnection) {
    if session == nil, isToSupervisor { connection.abort() }
    session?.handle(.link(id, .ended))
  }

  func congestionChanged(_ connection: TCPConnection) { session?.updateBackpressure() }

  func closed(_ connection: TCPConnection, because reason: TCPCloseReason) {
    self.connection = nil
    guard let session else { return }
    switch reason {
    // A server that accepts and resets the connection before this side polls it was reachable.
    case .failed(let errno) where !isConnected && errno != .connectionReset:
      handleConnectFailure(connection.peerAddress, because: "\(errno)")
    case .connectTimedOut:
      handleConnectFailure(connection.peerAddress, because: "connection timed out")
    case .failed, .local, .peer: session.handle(.link(id, .closed))
    }
  }
}
