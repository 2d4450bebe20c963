import Base
import DNS
import EventLoop
import Linux
import NodeNetworkCore

/// Performs one query attempt against an upstream server. Each exchange has its own socket, so an
/// attacker must guess a random port as well as a random ID (RFC 5452 §9.2). Its timers retain it
/// until it finishes.
final class UpstreamExchange: TCPConnectionDelegate {
  private let loop: EventLoop
  private let socketFactory: UpstreamSocketFactory
  private let server: SocketAddress
  private let timeout: Duration
  private var query: UpstreamQuery
  private var completion: ((UpstreamAttempt.Outcome) -> Void)?
  private var timers: [LoopTimer] = []
  private var port: UDPPort?
  private var stream: TCPConnection?
  private var frames = DNSStreamFramer()

  init(
    _ attempt: UpstreamAttempt, with server: SocketAddress, from network: UpstreamSocketFactory,
    loop: EventLoop
  ) {
    self.loop = loop
    self.socketFactory = network
    self.server = server
    timeout = attempt.timeout
    query = UpstreamQuery(attempt.lookup, id: UInt16(truncatingIfNeeded: Machine.randomUInt64()))
  }

  /// Calls `completion` once, in a later loop iteration.
  func start(completion: @escaping (UpstreamAttempt.Outcome) -> Void) {
    self.completion = completion
    timers = [
      // Resend once in case the datagram was lost.
      loop.schedule(after: timeout / 2) { [self] in if !query.usesTCP { sendQuery() } },
      loop.schedule(after: timeout) { [self] in fail(.timedOut) },
    ]
    sendQuery()
  }

  private func sendQuery() {
    do {
      if query.usesTCP { try sendByTCP() } else { try sendByUDP() }
    } catch {
      fail(error)
    }
  }

  private func sendByUDP() throws(Errno) {
    if port == nil {
      port = try UDPPort(
        socketFactory.openDatagramSocket(to: server), loop: loop, receive: handleDatagram)
    }
    try port?.send(query.bytes, to: server)
  }

  private func sendByTCP() throws(Errno) {
    port?.close()
    if stream == nil {
      stream = try TCPConnection(
        connecting: socketFactory.openStreamSocket(to: server), to: server, timeout: timeout,
        loop: loop,
        delegate: self)
    }
    stream?.write(DNSStreamFramer.frame(query.bytes))
  }

  private func handleDatagram(_ arrival: UDPPort.ReceiveResult) {
    switch arrival {
    case .success(let datagram): handleResponse(datagram.bytes)
    case .failure(let error): fail(error)
    }
  }

  private func handleResponse(_ response: Bytes) {
    switch query.handleResponse(response) {
    case .answered(let answer): finish(.answered(answer))
    case .resend: sendQuery()
    case .ignored: break
    }
  }

  private func fail(_ error: Errno) { finish(.failed(reason: "\(error)")) }

  private func finish(_ outcome: UpstreamAttempt.Outcome) {
    guard let completion = completion.take() else { return }
    for timer in timers { loop.cancel(timer) }
    port?.close()
    stream?.abort()
    loop.submitLocally { completion(outcome) }
  }

  func peerClosed(_ connection: TCPConnection) { fail(.connectionReset) }

  func received(_ bytes: Bytes, on connection: TCPConnection) {
    frames.append(bytes)
    while let response = frames.nextMessage() { handleResponse(response) }
  }

  func closed(_ connection: TCPConnection, because reason: TCPCloseReason) {
    if case .failed(let error) = reason { fail(error) } else { fail(.timedOut) }
  }
}
