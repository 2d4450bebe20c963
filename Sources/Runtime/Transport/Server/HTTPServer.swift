public import Base
public import Cryptography
public import EventLoop
public import HTTP
public import Linux

/// A request's stream on one of the server's connections.
public struct HTTPStreamID: Hashable, Sendable {
  /// Unique while the process lives.
  public let connection: UInt64
  /// HTTP/2's stream identifier; over HTTP/1.1 the requests of a connection are 1, 3, 5, ...
  public let stream: UInt32

  public init(connection: UInt64, stream: UInt32) {
    self.connection = connection
    self.stream = stream
  }
}

/// Who sent a request.
public struct HTTPPeer: Hashable, Sendable {
  public let address: SocketAddress
  /// The address without the port, as logs spell it.
  public let host: String
  /// From the client's verified certificate.
  public let identity: CertificateIdentity?
  public let isSecure: Bool

  init(address: SocketAddress, identity: CertificateIdentity?, isSecure: Bool) {
    self.address = address
    host = address.host.description
    self.identity = identity
    self.isSecure = isSecure
  }
}

/// A whole request that is no gRPC call.
public struct HTTPRequest: Sendable {
  /// `GET`, ...
  public let method: Bytes
  /// `/path?query` as it came, without the scheme and the host that a client may write before it.
  public let target: Bytes
  /// The host that the client meant: in the target, `:authority`, or HTTP/1.1's `Host`.
  public let authority: Bytes
  /// Without pseudo-header fields.
  public let fields: HeaderFields
  public let body: Bytes
  public let peer: HTTPPeer

  /// The target before its query.
  public var path: Bytes {
    for offset in 0..<target.count where target[offset] == UInt8(ascii: "?") {
      return target.prefix(offset)
    }
    return target
  }

  /// `OPTIONS *`: the server answers it.
  var isServerWide: Bool { target.count == 1 && target[0] == UInt8(ascii: "*") }

  /// What follows the `?`; empty without one.
  public var query: Bytes { target.dropFirst(path.count + 1) }
}

/// What a client is told whose request the server itself turns away: the body is larger than
/// `HTTPServerLimits.bodyBytesMax`, say.
public struct HTTPRejection: Sendable {
  public var fields: HeaderFields
  public var body: Bytes

  public init(fields: HeaderFields, body: Bytes) {
    self.fields = fields
    self.body = body
  }

  /// The status in words.
  public init(_ status: StatusCode) {
    self.init(
      fields: ["content-type": "text/plain; charset=utf-8"],
      body: Bytes("\(status.rawValue) \(status.reason)\n"))
  }
}

/// Whether a gRPC call is taken.
public enum CallAdmission: Sendable {
  /// `tag` comes back with everything that happens on the call.
  case accept(tag: UInt32)
  case reject(GRPCStatus)
  /// Resets the stream with REFUSED_STREAM. Clients then retry even a write, at another server.
  case rejectUnprocessed
}

/// How far a client has taken an answer: of two looks at it, equal ones mean that it took nothing.
public struct StreamProgress: Hashable, Sendable {
  let pendingBytes: Int
  /// Of the connection, where that is what holds the stream back.
  let acknowledgedCount: UInt64
}

/// What a server tells its user, on the loop's thread.
public protocol HTTPServerDelegate: AnyObject {
  /// A gRPC call begins; its messages follow.
  func callOpened(
    _ call: GRPCRequest, on stream: HTTPStreamID, from peer: HTTPPeer
  ) -> CallAdmission
  /// A message of a call. `message` may share the storage of what was received with others: copy
  /// what is kept for long.
  func callReceived(_ message: Bytes, on stream: HTTPStreamID, tag: UInt32)
  /// The client sends no more on this call; its answers are still wanted.
  func callHalfClosed(on stream: HTTPStreamID, tag: UInt32)
  /// The call is over before its status was sent: reset, past its deadline, or its connection is
  /// gone. Nothing can be sent on it any more.
  func callClosed(on stream: HTTPStreamID, tag: UInt32)
  /// The unsent output of a congested call fell to its low mark.
  func callWritable(on stream: HTTPStreamID, tag: UInt32)
  /// A whole plain request; answer with `respond`, or with headers, data and an end.
  func received(_ request: HTTPRequest, on stream: HTTPStreamID)
  /// The words for a request that the server turns away with `status`; nothing else comes of it.
  /// `request` has no body, and is nil where not even its head could be read.
  func rejection(_ status: StatusCode, of request: HTTPRequest?) -> HTTPRejection
  /// A plain request's stream is gone before its response was complete.
  func requestClosed(on stream: HTTPStreamID)
  /// The unsent output of a response that was congested fell to its low mark.
  func requestWritable(on stream: HTTPStreamID)
}

extension HTTPServerDelegate {
  /// Who sends only whole responses need not know.
  public func requestWritable(on stream: HTTPStreamID) {}

  public func rejection(_ status: StatusCode, of request: HTTPRequest?) -> HTTPRejection {
    HTTPRejection(status)
  }
}

/// Bounds of a server. Times that nothing limits are left to `TCP` keep-alive and pings.
public struct HTTPServerLimits: Sendable {
  public var connectionsMax = 20_000
  public var priority = TCPListener.Priority.client
  /// From the connection's start to the first request's head, the TLS handshake included. Over
  /// HTTP/1.1 also for each following head once it has begun, and from one part of a body to the
  /// next.
  public var headTimeout = Duration.seconds(10)
  /// An HTTP/1.1 connection without a request is closed after this.
  public var idleTimeout = Duration.seconds(120)
  /// A silent HTTP/2 connection is pinged after this, as etcd's `--grpc-keepalive-interval`.
  public var keepAliveInterval = Duration.seconds(7200)
  /// How long a ping may stay without any sign of life: `--grpc-keepalive-timeout`.
  public var keepAliveTimeout = Duration.seconds(20)
  /// Body of a plain request.
  public var bodyBytesMax = 2 << 20
  /// Replaces `bodyBytesMax` for HTTP/1.1 clients, by the common name of their certificate.
  public var bodyBytesMaxByClient: [String: Int] = [:]
  /// A gRPC message; etcd: `--max-request-bytes` + 512 KiB.
  public var messageBytesMax = Limits.requestBytesMax + (512 << 10)
  /// Messages and bodies of one connection that are not whole yet, together.
  public var bufferedBytesMax = 64 << 20
  public var http2 = HTTP2Limits()
  public var http1 = HTTP1Limits()

  public init() {}
}

/// What a server has seen, for metrics.
public struct HTTPServerMetrics: Hashable, Sendable {
  public var connectionsAccepted: UInt64 = 0
  public var connectionsRejected: UInt64 = 0
  public var handshakesFailed: UInt64 = 0
  /// Connections that ended because their bytes broke the protocol.
  public var protocolErrors: UInt64 = 0
  public var bytesReceived: UInt64 = 0
  public var bytesSent: UInt64 = 0
}

/// Serves HTTP/2, HTTP/1.1 and gRPC on one loop, over TCP and TLS.
///
/// TLS connections speak what ALPN chose; others what their first bytes say. Everything sent in a
/// turn leaves by one write per connection at the turn's end.
public final class HTTPServer {
  let loop: EventLoop
  let limits: HTTPServerLimits
  let logger: Logger
  weak var delegate: (any HTTPServerDelegate)?
  public internal(set) var metrics = HTTPServerMetrics()
  var handshakeWarnings = WarningLimiter()

  private var listeners: [TCPListener] = []
  private var connections = IntegerMap<UInt64, ServerConnection>()
  private var nextConnection: UInt64
  private var sweepTimer: RepeatingTimer?
  private var deadlines = Heap<CallDeadline>()
  private var isClosing = false
  private var shortageLoggedAt: Instant?

  private struct CallDeadline: Comparable {
    let instant: Instant
    let stream: HTTPStreamID

    static func < (left: CallDeadline, right: CallDeadline) -> Bool {
      left.instant < right.instant
    }
  }

  private enum Bounds {
    /// How often deadlines, idle connections and abuse budgets are looked after.
    static let sweepInterval = Duration.seconds(1)
  }

  /// The server does not hold its delegate. `firstConnection` keeps identifiers of several servers
  /// in one process apart.
  public init(
    loop: EventLoop, delegate: any HTTPServerDelegate, logger: Logger,
    limits: HTTPServerLimits = HTTPServerLimits(), firstConnection: UInt64 = 1
  ) {
    self.loop = loop
    self.delegate = delegate
    self.logger = logger
    self.limits = limits
    nextConnection = firstConnection
  }

  /// Listens at a further address and tells where, with the port that the kernel chose. `families`:
  /// see `Socket.listen`.
  @discardableResult
  public func listen(
    on address: SocketAddress, families: ListeningFamilies = .both, settings: ChannelSettings
  ) throws(Errno) -> SocketAddress {
    try accept(
      from: try Socket.listen(on: address, families: families), at: address.host,
      settings: settings)
  }

  /// Serves a socket that listens already at `host`, and tells where.
  @discardableResult
  public func accept(
    from socket: consuming Socket, at host: SocketHost, settings: ChannelSettings
  ) throws(Errno) -> SocketAddress {
    var settings = settings
    settings.handshakeTimeout = limits.headTimeout
    let listener = try TCPListener(socket, at: host, loop: loop) { [self] socket, peer in
      accept(socket, peer, settings)
    }
    listener.priority = limits.priority
    listener.onRejection = { [self] in recordDescriptorShortage() }
    listeners.append(listener)
    // One timer for all connections: a timer each would cost more than it tells.
    if sweepTimer == nil {
      sweepTimer = loop.scheduleRepeating(every: Bounds.sweepInterval) { [self] in sweep() }
    }
    return listener.address
  }

  public var connectionCount: Int { connections.count }

  /// Accepts no more, and serves on. Each further answer over HTTP/1.1 ends its connection.
  public func stopAccepting() {
    for listener in listeners { listener.close() }
    listeners.removeAll()
    for number in connections.keys { connections[number]?.stopKeepingAlive() }
  }

  /// Tells whether `drain` would cut a client off that is about to ask: one that has just
  /// connected, or one that was heard over HTTP/1.1 within `pause`. That protocol has no way to say
  /// goodbye.
  public func expectsRequests(within pause: Duration) -> Bool {
    connections.keys.contains { connections[$0]?.expectsRequest(within: pause) == true }
  }

  /// Accepts no more and lets open streams end: GOAWAY, and a close behind each connection's last.
  public func drain() {
    stopAccepting()
    for number in connections.keys.sorted() { connections[number]?.drain() }
  }

  /// Closes everything; what is unsent of a connection goes out first.
  public func close() {
    isClosing = true
    for listener in listeners { listener.close() }
    listeners.removeAll()
    sweepTimer?.cancel()
    sweepTimer = nil
    for number in connections.keys.sorted() { connections[number]?.sendAndClose() }
  }

  // MARK: - Connections

  private func accept(
    _ socket: consuming Socket, _ peer: SocketAddress, _ settings: ChannelSettings
  ) {
    guard connections.count < limits.connectionsMax, !isClosing else {
      // The socket ends here.
      metrics.connectionsRejected += 1
      return
    }
    let number = nextConnection
    nextConnection += 1
    let connection: ServerConnection
    do {
      connection = try ServerConnection(
        socket, from: peer, settings, number: number, server: self)
    } catch {
      metrics.connectionsRejected += 1
      logger.warn("failed to set up an incoming connection", ["peer": peer, "reason": "\(error)"])
      return
    }
    metrics.connectionsAccepted += 1
    connections[number] = connection
  }

  private func recordDescriptorShortage() {
    metrics.connectionsRejected += 1
    if let shortageLoggedAt, loop.now - shortageLoggedAt < .seconds(60) { return }
    shortageLoggedAt = loop.now
    logger.warn(
      "refusing connections because the process is close to its open file limit; close "
        + "unused connections or raise the limit",
      ["connections": connections.count])
  }

  func removeConnection(_ number: UInt64) {
    connections[number] = nil
  }

  private func sweep() {
    while let first = deadlines.first, first.instant <= loop.now {
      _ = deadlines.popFirst()
      connections[first.stream.connection]?.expire(first.stream.stream)
    }
    for number in connections.keys { connections[number]?.sweep() }
  }

  func setDeadline(_ instant: Instant, _ stream: HTTPStreamID) {
    deadlines.insert(CallDeadline(instant: instant, stream: stream))
  }

  // MARK: - gRPC answers

  /// A unary call's whole answer: headers, the message, status OK.
  public func sendUnaryResponse(_ message: Bytes, on stream: HTTPStreamID) {
    connections[stream.connection]?.sendUnaryResponse(message, on: stream.stream)
  }

  /// A message of a stream; headers go before the first.
  public func sendMessage(_ message: Bytes, on stream: HTTPStreamID) {
    connections[stream.connection]?.sendMessage(message, on: stream.stream)
  }

  /// Announces a message whose bytes follow by `sendMessagePart`, with nothing else between them.
  public func startMessage(byteCount: UInt32, on stream: HTTPStreamID) {
    connections[stream.connection]?.startMessage(byteCount: byteCount, on: stream.stream)
  }

  /// Sends the next bytes of the message that `startMessage` announced.
  public func sendMessagePart(_ part: Bytes, on stream: HTTPStreamID) {
    connections[stream.connection]?.sendMessagePart(part, on: stream.stream)
  }

  /// A stream's headers ahead of its first message: a client learns that the stream stands.
  public func sendCallHeaders(on stream: HTTPStreamID) {
    connections[stream.connection]?.sendCallHeaders(on: stream.stream)
  }

  /// Ends a call with its status.
  public func sendStatus(_ status: GRPCStatus, on stream: HTTPStreamID) {
    connections[stream.connection]?.sendStatus(status, on: stream.stream)
  }

  /// Whether the call's unsent output passed its high mark: `callWritable` follows. A call that is
  /// gone is never congested.
  public func isCongested(_ stream: HTTPStreamID) -> Bool {
    connections[stream.connection]?.isCongested(stream.stream) ?? false
  }

  /// Bytes of the call that wait to be sent.
  public func pendingBytes(_ stream: HTTPStreamID) -> Int {
    connections[stream.connection]?.pendingBytes(stream.stream) ?? 0
  }

  /// How far the client is with a congested answer; asks the kernel.
  public func progress(of stream: HTTPStreamID) -> StreamProgress? {
    connections[stream.connection]?.progress(stream.stream)
  }

  /// Keeps the client from sending more than one window on this call, until `releaseCredit`.
  public func withholdCredit(on stream: HTTPStreamID) {
    connections[stream.connection]?.withholdCredit(stream.stream)
  }

  public func releaseCredit(on stream: HTTPStreamID) {
    connections[stream.connection]?.releaseCredit(stream.stream)
  }

  /// Ends a call or a request without an answer.
  public func reset(_ stream: HTTPStreamID, _ code: HTTP2ErrorCode) {
    connections[stream.connection]?.reset(stream.stream, code)
  }

  // MARK: - Plain answers

  /// A whole response; `content-length` is added.
  public func respond(
    _ status: StatusCode, _ fields: HeaderFields = HeaderFields(), body: Bytes = Bytes(),
    on stream: HTTPStreamID
  ) {
    connections[stream.connection]?.respond(status, fields, body, on: stream.stream)
  }

  /// Answers a request of HTTP/1.1 with 101 and gives its connection to `delegate`, which hears
  /// `opened` within this call (RFC 9110 §7.8). Returns false where the client is gone or has sent
  /// ahead. Either way the request is over. `drain` and `close` end such connections at once.
  public func switchProtocols(
    _ fields: HeaderFields, on stream: HTTPStreamID, to delegate: any ChannelDelegate
  ) -> Bool {
    connections[stream.connection]?.switchProtocols(fields, on: stream.stream, to: delegate) == true
  }

  /// Makes an HTTP/1.1 request end with `requestClosed` when the client closes its side of the
  /// connection, as an HTTP/2 request does. A request that waits indefinitely needs this, because
  /// a closed socket looks like a half-closed one until something is written to it.
  public func cancelOnEOF(_ stream: HTTPStreamID) {
    connections[stream.connection]?.cancelOnEOF(stream.stream)
  }

  /// The head of a response whose body follows by `sendBody`.
  public func sendHead(_ status: StatusCode, _ fields: HeaderFields, on stream: HTTPStreamID) {
    connections[stream.connection]?.sendHead(status, fields, on: stream.stream)
  }

  public func sendBody(_ bytes: Bytes, isLast: Bool, on stream: HTTPStreamID) {
    connections[stream.connection]?.sendBody(bytes, isLast: isLast, on: stream.stream)
  }
}
