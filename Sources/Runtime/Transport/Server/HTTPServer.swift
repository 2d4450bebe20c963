public import Base
public import Cryptography
public import EventLoop
public import HTTP
public import Linux

/// A request's stream on one of the server's connections.
public struct HTTPStreamID: Hashable, Sendable {
  /// The connection ID, unique for the lifetime of the process.
  public let connection: UInt64
  /// HTTP/2's stream identifier; over HTTP/1.1 the requests of a connection are 1, 3, 5, ...
  public let stream: UInt32

  public init(connection: UInt64, stream: UInt32) {
    self.connection = connection
    self.stream = stream
  }
}

/// The client that sent a request.
public struct HTTPPeer: Hashable, Sendable {
  public let address: SocketAddress
  /// The address without the port, formatted for logs.
  public let host: String
  public let identity: CertificateIdentity?
  public let isSecure: Bool

  init(address: SocketAddress, identity: CertificateIdentity?, isSecure: Bool) {
    self.address = address
    host = address.host.description
    self.identity = identity
    self.isSecure = isSecure
  }
}

/// A complete HTTP request that is not a gRPC call.
public struct HTTPRequest: Sendable {
  public let method: Bytes
  /// The raw `/path?query`, without any scheme and host.
  public let target: Bytes
  /// The requested host, from the target, `:authority` or the HTTP/1.1 `Host` header.
  public let authority: Bytes
  /// The header fields, without pseudo-header fields.
  public let fields: HeaderFields
  public let body: Bytes
  public let peer: HTTPPeer

  public var path: Bytes {
    target.prefix(target.firstOffset { $0 == UInt8(ascii: "?") } ?? target.count)
  }

  /// Whether this is `OPTIONS *`, which the server handles itself.
  var isServerWide: Bool { target.count == 1 && target[0] == UInt8(ascii: "*") }

  /// The part after the `?`, or empty if there is none.
  public var query: Bytes { target.dropFirst(path.count + 1) }
}

/// The response to a request that the server itself rejects, for example because the body exceeds
/// `HTTPServerLimits.bodyBytesMax`.
public struct HTTPRejection: Sendable {
  public var fields: HeaderFields
  public var body: Bytes

  public init(fields: HeaderFields, body: Bytes) {
    self.fields = fields
    self.body = body
  }

  public init(_ status: StatusCode) {
    self.init(
      fields: ["content-type": "text/plain; charset=utf-8"],
      body: Bytes("\(status.rawValue) \(status.reason)\n"))
  }
}

/// The decision to accept or reject a gRPC call.
public enum CallAdmission: Sendable {
  /// `tag` is passed back with every event of the call.
  case accept(tag: UInt32)
  case reject(GRPCStatus)
  /// Resets the stream with REFUSED_STREAM. Clients then retry even a write, at another server.
  case rejectUnprocessed
}

/// A snapshot of a client's progress in reading a response. Two equal snapshots mean that it read
/// nothing.
public struct ResponseReadProgress: Hashable, Sendable {
  let pendingBytes: Int
  /// The bytes acknowledged on the connection if it is congested; otherwise 0.
  let acknowledgedCount: UInt64
}

/// Receives the events of a server, on the loop's thread.
public protocol HTTPServerDelegate: AnyObject {
  /// A gRPC call has started. Its messages follow.
  func callOpened(
    _ call: GRPCRequest, on stream: HTTPStreamID, from peer: HTTPPeer
  ) -> CallAdmission
  /// A message of a call. `message` may share the read buffer with other data, so copy it before
  /// storing it for long.
  func callReceived(_ message: Bytes, on stream: HTTPStreamID, tag: UInt32)
  /// The client has finished sending on this call, but still expects responses.
  func callHalfClosed(on stream: HTTPStreamID, tag: UInt32)
  /// The call ended before its status was sent, because of a reset, its deadline or a closed
  /// connection. Nothing more can be sent on it.
  func callClosed(on stream: HTTPStreamID, tag: UInt32)
  /// The unsent output of a congested call fell to its low watermark.
  func callWritable(on stream: HTTPStreamID, tag: UInt32)
  /// A complete plain request. Respond with `respond`, or with `sendHead` and `sendBody`.
  func received(_ request: HTTPRequest, on stream: HTTPStreamID)
  /// Returns the response for a request that the server rejects with `status`. No other event
  /// follows. `request` has no body, and is nil if its head could not be parsed.
  func rejectionResponse(_ status: StatusCode, of request: HTTPRequest?) -> HTTPRejection
  /// A plain request's stream was closed before its response was complete.
  func requestClosed(on stream: HTTPStreamID)
  /// The unsent output of a congested response fell to its low watermark.
  func requestWritable(on stream: HTTPStreamID)
}

extension HTTPServerDelegate {
  /// Delegates that send only complete responses do not need this event.
  public func requestWritable(on stream: HTTPStreamID) {}

  public func rejectionResponse(_ status: StatusCode, of request: HTTPRequest?) -> HTTPRejection {
    HTTPRejection(status)
  }
}

/// The delegate of a server that rejects all gRPC calls.
public protocol PlainHTTPDelegate: HTTPServerDelegate {
  /// The message of the UNIMPLEMENTED status that a gRPC client receives.
  var grpcRejectionMessage: String { get }
}

extension PlainHTTPDelegate {
  public func callOpened(
    _ call: GRPCRequest, on stream: HTTPStreamID, from peer: HTTPPeer
  ) -> CallAdmission {
    .reject(GRPCStatus(.unimplemented, grpcRejectionMessage))
  }

  public func callReceived(_ message: Bytes, on stream: HTTPStreamID, tag: UInt32) {}
  public func callHalfClosed(on stream: HTTPStreamID, tag: UInt32) {}
  public func callClosed(on stream: HTTPStreamID, tag: UInt32) {}
  public func callWritable(on stream: HTTPStreamID, tag: UInt32) {}
}

/// The limits of a server. Waits without a timeout here rely on TCP keep-alive and pings.
public struct HTTPServerLimits: Sendable {
  public var connectionsMax = 20_000
  public var priority = TCPListener.Priority.client
  /// The timeout from the start of a connection to the first request's head, including the TLS
  /// handshake. Over HTTP/1.1, it also applies to each later head once started, and between parts
  /// of a body.
  public var headTimeout = Duration.seconds(10)
  public var idleTimeout = Duration.seconds(120)
  /// The idle time after which an HTTP/2 connection is pinged, like etcd's
  /// `--grpc-keepalive-interval`.
  public var keepAliveInterval = Duration.seconds(7200)
  /// How long to wait for any activity after a ping, like etcd's `--grpc-keepalive-timeout`.
  public var keepAliveTimeout = Duration.seconds(20)
  public var bodyBytesMax = 2 << 20
  /// Replaces `bodyBytesMax` for HTTP/1.1 clients, by the common name of their certificate.
  public var bodyBytesMaxByClient: [String: Int] = [:]
  /// The size limit of a gRPC message. etcd uses `--max-request-bytes` + 512 KiB.
  public var messageBytesMax = Limits.requestBytesMax + (512 << 10)
  /// The maximum total size of incomplete messages and bodies on one connection.
  public var bufferedBytesMax = 64 << 20
  public var http2 = HTTP2Limits()
  public var http1 = HTTP1Limits()

  public init() {}
}

/// The counters of an HTTP server.
public struct HTTPServerMetrics: Hashable, Sendable {
  public var connectionsAccepted: UInt64 = 0
  public var connectionsRejected: UInt64 = 0
  public var handshakesFailed: UInt64 = 0
  public var protocolErrors: UInt64 = 0
  public var bytesReceived: UInt64 = 0
  public var bytesSent: UInt64 = 0
}

/// Serves HTTP/2, HTTP/1.1 and gRPC on one loop, over TCP and TLS.
///
/// The protocol is chosen by ALPN, or else detected from the first bytes. Output is batched into
/// one write per connection at the end of each loop iteration.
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

  /// How often deadlines and idle connections are checked, and HTTP/2 frame rate limits are reset.
  private static let sweepInterval = Duration.seconds(1)

  /// The server does not retain its delegate. `firstConnection` keeps the connection IDs of several
  /// servers in one process distinct.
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

  /// Listens on an additional address and returns it, with the port that the kernel chose. For
  /// `families`, see `Socket.listen`.
  @discardableResult
  public func listen(
    on address: SocketAddress, families: ListeningFamilies = .both, settings: ChannelSettings
  ) throws(Errno) -> SocketAddress {
    try accept(
      from: try Socket.listen(on: address, families: families), at: address.host,
      settings: settings)
  }

  /// Serves a socket that is already listening at `host`, and returns its address.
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
    // One timer for all connections is cheaper than one per connection.
    if sweepTimer == nil {
      sweepTimer = loop.scheduleRepeating(every: Self.sweepInterval, tolerance: .milliseconds(100))
      { [self] in checkTimeouts() }
    }
    return listener.address
  }

  public var connectionCount: Int { connections.count }

  /// Stops accepting, but keeps serving existing connections. Each later HTTP/1.1 response closes
  /// its connection.
  public func stopAccepting() {
    for listener in listeners { listener.close() }
    listeners.removeAll()
    for number in connections.keys { connections[number]?.disableKeepAlive() }
  }

  /// Returns whether `drain` could interrupt a client that is about to send a request: one that has
  /// just connected, or was active over HTTP/1.1 within `pause`. HTTP/1.1 has no GOAWAY.
  public func expectsRequests(within pause: Duration) -> Bool {
    connections.keys.contains { connections[$0]?.expectsRequest(within: pause) == true }
  }

  /// Stops accepting, sends GOAWAY, and closes each connection after its last open stream ends.
  public func drain() {
    stopAccepting()
    for number in connections.keys.sorted() { connections[number]?.drain() }
  }

  /// Closes all listeners and connections, after sending their pending output.
  public func close() {
    isClosing = true
    for listener in listeners { listener.close() }
    listeners.removeAll()
    sweepTimer?.cancel()
    sweepTimer = nil
    for number in connections.keys.sorted() { connections[number]?.flushAndClose() }
  }

  // MARK: - Connections

  private func accept(
    _ socket: consuming Socket, _ peer: SocketAddress, _ settings: ChannelSettings
  ) {
    guard connections.count < limits.connectionsMax, !isClosing else {
      // Dropping the socket closes it.
      metrics.connectionsRejected += 1
      return
    }
    let number = nextConnection
    nextConnection += 1
    do {
      let connection = try ServerConnection(
        socket, from: peer, settings, number: number, server: self)
      metrics.connectionsAccepted += 1
      connections[number] = connection
    } catch {
      metrics.connectionsRejected += 1
      logger.warn("failed to set up an incoming connection", ["peer": peer, "reason": "\(error)"])
    }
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

  private func checkTimeouts() {
    while let first = deadlines.first, first.instant <= loop.now {
      _ = deadlines.popFirst()
      withHTTP2Handler(of: first.stream) { $0.handleDeadlineExceeded(first.stream.stream) }
    }
    for number in connections.keys { connections[number]?.checkTimeouts() }
  }

  func setDeadline(_ instant: Instant, _ stream: HTTPStreamID) {
    deadlines.insert(CallDeadline(instant: instant, stream: stream))
  }

  // MARK: - gRPC responses

  private func withHTTP2Handler(of stream: HTTPStreamID, _ body: (HTTP2ServerHandler) -> Void) {
    connections[stream.connection]?.withHandler(http1: { _ in }, http2: body)
  }

  /// Sends the complete response of a unary call: the headers, the message and status OK.
  public func sendUnaryResponse(_ message: Bytes, on stream: HTTPStreamID) {
    withHTTP2Handler(of: stream) { $0.sendUnaryResponse(message, on: stream.stream) }
  }

  /// Sends a message on a stream, preceded by the headers if they were not sent yet.
  public func sendMessage(_ message: Bytes, on stream: HTTPStreamID) {
    withHTTP2Handler(of: stream) { $0.sendMessage(message, on: stream.stream) }
  }

  /// Starts a message whose bytes are sent with `sendMessagePart`. Nothing else may be sent on the
  /// stream until the message is complete.
  public func startMessage(byteCount: UInt32, on stream: HTTPStreamID) {
    withHTTP2Handler(of: stream) { $0.startMessage(byteCount: byteCount, on: stream.stream) }
  }

  /// Sends the next bytes of the message that `startMessage` announced.
  public func sendMessagePart(_ part: Bytes, on stream: HTTPStreamID) {
    withHTTP2Handler(of: stream) { $0.sendMessagePart(part, on: stream.stream) }
  }

  /// Sends a stream's headers before its first message, so that the client knows that the stream is
  /// established.
  public func sendCallHeaders(on stream: HTTPStreamID) {
    withHTTP2Handler(of: stream) { $0.sendCallHeaders(on: stream.stream) }
  }

  public func sendStatus(_ status: GRPCStatus, on stream: HTTPStreamID) {
    withHTTP2Handler(of: stream) { $0.sendStatus(status, on: stream.stream) }
  }

  /// Whether the call's unsent output exceeded its high watermark, so `callWritable` will follow.
  /// False if it is closed.
  public func isCongested(_ stream: HTTPStreamID) -> Bool {
    connections[stream.connection]?.isCongested(stream.stream) ?? false
  }

  public func pendingBytes(_ stream: HTTPStreamID) -> Int {
    connections[stream.connection]?.pendingBytes(stream.stream) ?? 0
  }

  /// Returns the client's progress in reading a congested response. Queries the kernel.
  public func progress(of stream: HTTPStreamID) -> ResponseReadProgress? {
    connections[stream.connection]?.progress(stream.stream)
  }

  /// Withholds this call's HTTP/2 window updates until `resumeWindowUpdates`, as backpressure.
  public func pauseWindowUpdates(on stream: HTTPStreamID) {
    withHTTP2Handler(of: stream) { $0.http2.pauseWindowUpdates(stream: stream.stream) }
  }

  public func resumeWindowUpdates(on stream: HTTPStreamID) {
    withHTTP2Handler(of: stream) { $0.http2.resumeWindowUpdates(stream: stream.stream) }
  }

  /// Ends a call or a request without a response.
  public func reset(_ stream: HTTPStreamID, _ code: HTTP2ErrorCode) {
    connections[stream.connection]?.reset(stream.stream, code)
  }

  // MARK: - Plain responses

  /// Sends a complete response and adds `content-length`.
  public func respond(
    _ status: StatusCode, _ fields: HeaderFields = HeaderFields(), body: Bytes = Bytes(),
    on stream: HTTPStreamID
  ) {
    connections[stream.connection]?.withHandler(
      http1: { $0.respond(status, fields, body, on: stream.stream) },
      http2: { $0.respond(status, fields, body, on: stream.stream) })
  }

  /// Responds to an HTTP/1.1 request with 101 and transfers its connection to `delegate`, which
  /// receives `opened` within this call (RFC 9110 §7.8). Returns false if the client has
  /// disconnected or already sent more data. The request ends either way. `drain` and `close` end
  /// upgraded connections immediately.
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

  /// Sends the head of a response whose body follows through `sendBody`.
  public func sendHead(_ status: StatusCode, _ fields: HeaderFields, on stream: HTTPStreamID) {
    connections[stream.connection]?.withHandler(
      http1: { $0.sendHead(status, fields, on: stream.stream) },
      http2: { $0.sendHead(status, fields, on: stream.stream) })
  }

  public func sendBody(_ bytes: Bytes, isLast: Bool, on stream: HTTPStreamID) {
    connections[stream.connection]?.withHandler(
      http1: { $0.sendBody(bytes, isLast: isLast, on: stream.stream) },
      http2: { $0.sendBody(bytes, isLast: isLast, on: stream.stream) })
  }
}
