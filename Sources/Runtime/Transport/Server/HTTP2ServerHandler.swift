internal import Base
internal import EventLoop
internal import HTTP
internal import Linux

/// The HTTP/2 handler of a server connection. Each stream is a gRPC call or a plain request.
///
/// A stream that is in neither `calls` nor `requests` was rejected or has ended, and its remaining
/// input is dropped.
final class HTTP2ServerHandler {
  unowned let connection: ServerConnection
  /// A copy of the connection's number, since each use of an unowned reference is costly.
  private let number: UInt64
  let peer: HTTPPeer
  let limits: HTTPServerLimits
  var http2: HTTP2Connection
  var calls: OpenCalls
  var requests = IntegerMap<UInt32, NonGRPCRequestState>()
  /// The buffered bytes of incomplete plain requests.
  var bufferedRequestBytes = 0
  private var pingedAt: Instant?
  /// Monitors whether the client keeps reading while a keep-alive ping is unanswered.
  private var progressMonitor: PeerProgressMonitor?
  private var hasFailed = false

  /// The server's delegate. It is loaded once per read and passed down, which saves several weak
  /// loads per request.
  typealias Delegate = (any HTTPServerDelegate)?

  init(connection: ServerConnection, peer: HTTPPeer, limits: HTTPServerLimits) {
    self.connection = connection
    number = connection.number
    self.peer = peer
    self.limits = limits
    http2 = HTTP2Connection(role: .server, limits: limits.http2)
    calls = OpenCalls(messageBytesMax: limits.messageBytesMax)
  }

  var delegate: Delegate { connection.server.delegate }

  func streamID(_ stream: UInt32) -> HTTPStreamID {
    HTTPStreamID(connection: number, stream: stream)
  }

  // MARK: - Receiving

  func receive(_ bytes: Bytes) {
    var input = bytes
    let delegate = delegate
    while !hasFailed, let event = http2.nextEvent(from: &input) { handle(event, for: delegate) }
  }

  private func handle(_ event: borrowing HTTP2Event, for delegate: Delegate) {
    switch event {
    case .headers(let stream, let fields, let endStream):
      if startCall(stream, fields, for: delegate) {
        if endStream { halfClose(stream, for: delegate) }
      } else {
        startRequest(stream, fields)
        receiveData(Bytes(), on: stream, endStream: endStream, for: delegate)
      }
    case .oversizedHeaders(let stream, _):
      reject(
        stream, .headerFieldsTooLarge, delegate?.rejectionResponse(.headerFieldsTooLarge, of: nil))
    case .data(let stream, let bytes, let endStream):
      receiveData(bytes, on: stream, endStream: endStream, for: delegate)
    case .trailers(let stream, _): receiveData(Bytes(), on: stream, endStream: true, for: delegate)
    case .reset(let stream, _): handleStreamClosed(stream)
    case .writable(let stream):
      if let call = calls.call(stream) {
        delegate?.callWritable(on: streamID(stream), tag: call.tag)
      }
      if case .responding = requests[stream] { delegate?.requestWritable(on: streamID(stream)) }
    case .pong: break
    // A client that sends GOAWAY closes the connection when its streams have ended.
    case .goAway: break
    case .failed(let error):
      hasFailed = true
      connection.server.metrics.protocolErrors += 1
      connection.server.logger.debug(
        "HTTP/2 connection failed",
        ["peer": connection.peerAddress.description, "reason": "\(error)"])
      // A GOAWAY frame is already queued. The flush sends it and then closes the connection.
      connection.scheduleFlush()
    }
  }

  private func receiveData(
    _ bytes: Bytes, on stream: UInt32, endStream: Bool, for delegate: Delegate
  ) {
    if let call = calls.call(stream) {
      receiveMessages(bytes, of: call, on: stream, for: delegate)
      if endStream { halfClose(stream, for: delegate) }
    } else {
      receiveBody(bytes, on: stream, for: delegate)
      if endStream { finishRequest(stream, for: delegate) }
    }
    // Limit the total memory that partial messages on many streams can use.
    guard !endStream, calls.bufferedBytes + bufferedRequestBytes > limits.bufferedBytesMax,
      calls.contains(stream) || requests[stream] != nil
    else { return }
    http2.reset(stream: stream, .enhanceYourCalm)
    handleStreamClosed(stream)
  }

  /// Removes a stream that ended unexpectedly, and notifies the delegate.
  func handleStreamClosed(_ stream: UInt32) {
    if let call = calls.remove(stream) { delegate?.callClosed(on: streamID(stream), tag: call.tag) }
    if case .responding = removeRequest(stream) { delegate?.requestClosed(on: streamID(stream)) }
  }

  func connectionClosed() {
    hasFailed = true
    for stream in (calls.streams + requests.keys).sorted() { handleStreamClosed(stream) }
  }

  // MARK: - Timeouts

  func checkTimeouts(_ now: Instant) {
    http2.replenishAbuseBudgets()
    let idleTime = now - connection.lastReceived
    if let pinged = pingedAt {
      if connection.lastReceived > pinged {
        pingedAt = nil
      } else if now - pinged >= limits.keepAliveTimeout, !isClientStillReading(now, pinged: pinged)
      {
        connection.abort()
      }
    } else if idleTime >= limits.keepAliveInterval {
      pingedAt = now
      progressMonitor = connection.progress.map { PeerProgressMonitor($0, at: now) }
      http2.ping(1)
    }
  }

  /// Whether the client may still be reading. A slow reader reaches the ping only after all earlier
  /// output.
  private func isClientStillReading(_ now: Instant, pinged: Instant) -> Bool {
    guard let progress = connection.progress else { return false }
    guard progress.inFlightCount == 0, progress.unsentCount == 0 else {
      return progressMonitor?.isPeerReading(progress, at: now, ackTimeout: limits.keepAliveTimeout)
        == true
    }
    // The client's host has acknowledged all output, but how much the client has read is unknown.
    // Assume that it reads 8 KiB per second.
    let unread = Duration.seconds(connection.sentSinceReceived >> 13)
    return now - pinged < min(unread, Self.unreadTimeoutMax)
  }

  private static let unreadTimeoutMax = Duration.seconds(600)

  func drain() {
    http2.goAway(.noError)
  }

  // MARK: - Sending

  /// Passes output to the channel until it is congested. The rest is sent when congestion ends.
  func flush() {
    var writable: [HTTP2Event] = []
    while !connection.isCongested, let output = http2.takeOutput(into: &writable) {
      connection.send(output)
    }
    for event in writable { handle(event, for: delegate) }
    if hasFailed || http2.isDrained && !http2.hasOutput { connection.close() }
  }

  func reset(_ stream: UInt32, _ code: HTTP2ErrorCode) {
    guard calls.remove(stream) != nil || removeRequest(stream) != nil else { return }
    http2.reset(stream: stream, code)
  }
}
