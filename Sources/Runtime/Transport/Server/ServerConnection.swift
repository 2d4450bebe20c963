internal import Base
internal import Cryptography
internal import EventLoop
internal import HTTP
internal import Linux

/// An accepted connection. It detects the protocol and passes input to that protocol's handler.
///
///     opening -> sniffing -> http1 [-> switched] | http2 -> closed
final class ServerConnection: Channel {
  let number: UInt64
  let server: HTTPServer
  private(set) var client: HTTPPeer?
  private var state = State.opening
  private var isFlushScheduled = false
  /// Whether another HTTP/1.1 request may follow the next response.
  private(set) var keepsAlive = true
  private var openedAt: Instant
  private var establishedAt: Instant
  private(set) var lastReceived: Instant
  private(set) var sentSinceReceived = 0

  private enum State {
    case opening
    /// The first bytes so far: a prefix of HTTP/2's preface.
    case sniffing(Bytes)
    case http1(HTTP1ServerHandler)
    case http2(HTTP2ServerHandler)
    /// The connection was upgraded to another protocol, which the delegate implements.
    case switched(any ChannelDelegate)
    case closed
  }

  init(
    _ socket: consuming Socket, from address: SocketAddress, _ settings: ChannelSettings,
    number: UInt64, server: HTTPServer
  ) throws(ChannelError) {
    self.number = number
    self.server = server
    openedAt = server.loop.now
    establishedAt = server.loop.now
    lastReceived = server.loop.now
    try super.init(
      accepting: socket, peer: address, loop: server.loop, settings: settings, delegate: nil)
    do {
      // TCP keep-alive detects a failed client host within a minute, so that the client's watches
      // are ended.
      try setKeepAlive(idleSeconds: 30, intervalSeconds: 10, probes: 3)
    } catch {
      abort()
      throw .system(error)
    }
  }

  var isClosed: Bool {
    if case .closed = state { true } else { false }
  }

  // MARK: - The channel's events

  override func didOpen() {
    client = HTTPPeer(address: peerAddress, identity: peer, isSecure: isSecure)
    switch negotiatedProtocol {
    case "h2": startHTTP2()
    case "http/1.1": startHTTP1()
    default: state = .sniffing(Bytes())
    }
    establishedAt = server.loop.now
    flush()
  }

  private func startHTTP2() {
    guard let client else { preconditionFailure("the channel is open") }
    state = .http2(HTTP2ServerHandler(connection: self, peer: client, limits: server.limits))
  }

  private func startHTTP1() {
    state = .http1(HTTP1ServerHandler(connection: self, limits: server.limits))
  }

  override func didReceive(_ bytes: Bytes) {
    lastReceived = server.loop.now
    sentSinceReceived = 0
    server.metrics.bytesReceived += UInt64(bytes.count)
    switch state {
    case .opening, .closed: break
    case .sniffing(let before):
      let first = before.isEmpty ? bytes : Bytes(joining: [before, bytes])
      switch SniffedProtocol.sniff(first) {
      case .undecided: state = .sniffing(first)
      case .http2: startHTTP2()
      case .http1: startHTTP1()
      }
      if case .sniffing = state { return }
      passToProtocolHandler(first)
    case .http1, .http2, .switched: passToProtocolHandler(bytes)
    }
  }

  private func passToProtocolHandler(_ bytes: Bytes) {
    switch state {
    case .opening, .sniffing, .closed: break
    case .switched(let delegate): delegate.received(bytes, on: self)
    case .http1(let handler): handler.receive(bytes)
    case .http2(let handler):
      handler.receive(bytes)
      scheduleFlush()
    }
  }

  override func peerDidClose() {
    switch state {
    case .opening, .sniffing, .closed: flushAndClose()
    case .switched(let delegate): delegate.peerClosed(self)
    case .http1(let handler): handler.handleEndOfInput()
    // All HTTP/2 streams end when the client closes its side.
    case .http2: flushAndClose()
    }
  }

  override func congestionDidChange() {
    if case .switched(let delegate) = state { return delegate.congestionChanged(self) }
    if isCongested {
      // Apply backpressure: read no more requests until the client reads its responses.
      pauseReading()
    } else {
      scheduleFlush()
      guard case .http1(let handler) = state else { return resumeReading() }
      handler.resumeReadingIfPossible()
      handler.handleWritable()
    }
  }

  override func didClose(because reason: ChannelCloseReason) {
    // Count any close during the handshake, because a client may disconnect without a TLS alert.
    if case .opening = state, isSecure, reason != .local, hasReceived {
      server.metrics.handshakesFailed += 1
      if let message = server.handshakeWarnings.messageToLog(
        "TLS handshake failed", at: server.loop.now)
      {
        server.logger.warn(message, ["peer": peerAddress, "reason": reason])
      }
    }
    let last = state
    state = .closed
    server.removeConnection(number)
    switch last {
    case .opening, .sniffing, .closed: break
    case .switched(let delegate): delegate.closed(self, because: reason)
    case .http1(let handler): handler.connectionClosed()
    case .http2(let handler): handler.connectionClosed()
    }
  }

  // MARK: - Timeouts and shutdown

  func checkTimeouts() {
    let now = server.loop.now
    let limits = server.limits
    switch state {
    case .opening, .sniffing:
      if now - openedAt >= limits.headTimeout { abort() }
    case .http1(let handler): handler.checkTimeouts(now)
    case .http2(let handler):
      handler.checkTimeouts(now)
      scheduleFlush()
    case .switched, .closed: break
    }
  }

  func disableKeepAlive() {
    keepsAlive = false
  }

  func expectsRequest(within pause: Duration) -> Bool {
    switch state {
    case .opening, .sniffing: true
    case .http1: server.loop.now - max(lastReceived, establishedAt) < pause
    case .http2: server.loop.now - establishedAt < pause
    case .switched, .closed: false
    }
  }

  func drain() {
    switch state {
    case .opening, .sniffing, .switched, .closed: flushAndClose()
    case .http1(let handler): handler.drain()
    case .http2(let handler):
      handler.drain()
      scheduleFlush()
    }
  }

  func flushAndClose() {
    flush()
    close()
  }

  /// Sends the batched output of a loop iteration.
  override func send(_ bytes: Bytes) {
    recordSent(bytes.count)
    super.send(bytes)
  }

  override func write(_ buffer: inout ByteBuffer) {
    recordSent(buffer.count)
    super.write(&buffer)
  }

  /// Writes `head`, `body` and `suffix`, and empties `head`. With TLS, a large body is encrypted
  /// without being copied first.
  func write(_ head: inout ByteBuffer, body: Bytes, suffix: Bytes = Bytes()) {
    guard isSecure, isOpen, body.count >= Limits.sharedBytesMin else {
      head.reserve(body.count + suffix.count)
      head.write(body)
      head.write(suffix)
      return write(&head)
    }
    write(&head)
    recordSent(body.count + suffix.count)
    encryptPendingOutput(followedBy: body, suffix: suffix)
  }

  private func recordSent(_ count: Int) {
    server.metrics.bytesSent += UInt64(count)
    sentSinceReceived += count
  }

  func scheduleFlush() {
    guard !isFlushScheduled else { return }
    isFlushScheduled = true
    server.loop.atIterationEnd { [self] in
      isFlushScheduled = false
      flush()
    }
  }

  private func flush() {
    guard case .http2(let handler) = state else { return }
    handler.flush()
  }

  // MARK: - Sending responses

  func streamID(_ stream: UInt32) -> HTTPStreamID {
    HTTPStreamID(connection: number, stream: stream)
  }

  /// Calls the closure for the connection's protocol, if any. HTTP/2 output is flushed afterwards.
  func withHandler(http1: (HTTP1ServerHandler) -> Void, http2: (HTTP2ServerHandler) -> Void) {
    switch state {
    case .http1(let handler): http1(handler)
    case .http2(let handler):
      http2(handler)
      scheduleFlush()
    case .opening, .sniffing, .switched, .closed: break
    }
  }

  func isCongested(_ stream: UInt32) -> Bool {
    switch state {
    case .http2(let handler): handler.http2.isCongested(stream: stream)
    case .http1: isCongested
    case .opening, .sniffing, .switched, .closed: false
    }
  }

  func pendingBytes(_ stream: UInt32) -> Int {
    switch state {
    case .http2(let handler): handler.http2.pendingBytes(stream: stream)
    case .http1: unsentCount
    case .opening, .sniffing, .switched, .closed: 0
    }
  }

  func progress(_ stream: UInt32) -> ResponseReadProgress? {
    guard !isClosed else { return nil }
    let acknowledged = isCongested ? progress?.acknowledgedCount : nil
    return ResponseReadProgress(
      pendingBytes: pendingBytes(stream), acknowledgedCount: acknowledged ?? 0)
  }

  func reset(_ stream: UInt32, _ code: HTTP2ErrorCode) {
    withHandler(http1: { $0.reset(stream) }, http2: { $0.reset(stream, code) })
  }

  func cancelOnEOF(_ stream: UInt32) {
    if case .http1(let handler) = state { handler.cancelOnEOF(stream) }
  }

  func switchProtocols(
    _ fields: HeaderFields, on stream: UInt32, to delegate: any ChannelDelegate
  ) -> Bool {
    guard case .http1(let handler) = state, handler.switchProtocols(fields, on: stream) else {
      reset(stream, .protocolError)
      return false
    }
    state = .switched(delegate)
    resumeReading()
    delegate.opened(self)
    return true
  }

}
