import Base
import DNS
import EventLoop
import Linux

/// A DNS client's TCP connection. It may carry many concurrent queries, and each gets its response
/// as soon as possible (RFC 7766 §6.2.1.1). Reading pauses while the client does not read its
/// responses.
final class DNSClientConnection: TCPConnectionDelegate {
  private let loop: EventLoop
  private let receive: (Bytes) -> Void
  private let onClose: () -> Void
  private var connection: TCPConnection?
  private var frames = DNSStreamFramer()
  private var pendingCount = 0
  private var hasPeerClosed = false
  private var idleTimer: LoopTimer?

  private static let pendingMax = 32
  private static let idleTimeout = Duration.seconds(10)

  init(
    _ socket: consuming Socket, peer: SocketAddress, loop: EventLoop,
    receive: @escaping (Bytes) -> Void, onClose: @escaping () -> Void
  ) throws(Errno) {
    self.loop = loop
    self.receive = receive
    self.onClose = onClose
    let watermarks = TCPConnection.Watermarks(low: 0, high: DNSMessage.streamBytesMax)
    connection = try TCPConnection(
      socket, peer: peer, loop: loop, delegate: self, watermarks: watermarks)
    restartIdleTimer()
  }

  func send(_ response: Bytes) {
    connection?.write(DNSStreamFramer.frame(response))
    restartIdleTimer()
    // Continue in the next loop iteration, so that many pipelined queries do not starve other
    // clients.
    loop.submitLocally { [self] in
      pendingCount -= 1
      processQueries()
    }
  }

  func abort() { connection?.abort() }

  private func processQueries() {
    guard let connection, connection.isOpen else { return }
    while pendingCount < Self.pendingMax, !connection.isCongested {
      guard let query = frames.nextMessage() else {
        let isDone = hasPeerClosed && pendingCount == 0
        return isDone ? connection.close() : connection.resumeReading()
      }
      pendingCount += 1
      receive(query)
    }
    connection.pauseReading()
  }

  private func restartIdleTimer() {
    if let idleTimer { loop.cancel(idleTimer) }
    idleTimer = loop.schedule(after: Self.idleTimeout) { [self] in abort() }
  }

  func received(_ bytes: Bytes, on connection: TCPConnection) {
    frames.append(bytes)
    processQueries()
  }

  func peerClosed(_ connection: TCPConnection) {
    hasPeerClosed = true
    processQueries()
  }

  func congestionChanged(_ connection: TCPConnection) {
    loop.submitLocally { [self] in processQueries() }
  }

  func closed(_ connection: TCPConnection, because reason: TCPCloseReason) {
    if let idleTimer { loop.cancel(idleTimer) }
    self.connection = nil
    onClose()
  }
}
