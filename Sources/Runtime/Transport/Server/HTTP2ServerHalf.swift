internal import Base
internal import EventLoop
internal import HTTP
internal import Linux

/// The HTTP/2 side of a server's connection: streams become gRPC calls or plain requests.
///
/// A stream that is in neither table was turned away or is over, and what still comes on it is
/// dropped.
final class HTTP2ServerHalf {
  unowned let connection: ServerConnection
  /// The connection's number is kept here, since each use of an unowned reference is costly.
  private let number: UInt64
  let peer: HTTPPeer
  let limits: HTTPServerLimits
  var http2: HTTP2Connection
  var calls: OpenCalls
  var requests = IntegerMap<UInt32, PlainRequest>()
  /// Bytes kept of plain requests that are not whole yet.
  var heldRequestBytes = 0
  private var pingedAt: Instant?
  /// Since the ping.
  private var reader: ReaderWatch?
  private var hasFailed = false

  /// The server's user. It is handed down from where bytes come in, which spares each request
  /// several weak loads.
  typealias User = (any HTTPServerDelegate)?

  init(connection: ServerConnection, peer: HTTPPeer, limits: HTTPServerLimits) {
    self.connection = connection
    number = connection.number
    self.peer = peer
    self.limits = limits
    http2 = HTTP2Connection(role: .server, limits: limits.http2)
    calls = OpenCalls(messageBytesMax: limits.messageBytesMax)
  }

  var user: User { connection.server.delegate }

  func id(_ stream: UInt32) -> HTTPStreamID {
    HTTPStreamID(connection: number, stream: stream)
  }

  // MARK: - What comes in

  func receive(_ bytes: Bytes) {
    var input = bytes
    let user = user
    while !hasFailed, let event = http2.next(from: &input) { handle(event, for: user) }
  }

  private func handle(_ event: borrowing HTTP2Event, for user: User) {
    switch event {
    case .headers(let stream, let fields, let endStream):
      if beginCall(stream, fields, for: user) {
        if endStream { halfClose(stream, for: user) }
      } else {
        beginRequest(stream, fields)
        take(Bytes(), on: stream, endStream: endStream, for: user)
      }
    case .oversizedHeaders(let stream, _):
      answer(stream, .headerFieldsTooLarge, user?.refusal(.headerFieldsTooLarge, of: nil))
    case .data(let stream, let bytes, let endStream):
      take(bytes, on: stream, endStream: endStream, for: user)
    case .trailers(let stream, _): take(Bytes(), on: stream, endStream: true, for: user)
    case .reset(let stream, _): close(stream)
    case .writable(let stream):
      if let call = calls.call(stream) { user?.callWritable(on: id(stream), tag: call.tag) }
      if case .answering = requests[stream] { user?.requestWritable(on: id(stream)) }
    case .pong: break
    // A client that goes away closes when its streams have ended.
    case .goAway: break
    case .failed(let error):
      hasFailed = true
      connection.server.figures.protocolErrors += 1
      connection.server.logger.debug(
        "HTTP/2 connection failed",
        ["peer": connection.peerAddress.description, "reason": "\(error)"])
      // What explains it is in the output; the flush closes behind it.
      connection.scheduleFlush()
    }
  }

  private func take(_ bytes: Bytes, on stream: UInt32, endStream: Bool, for user: User) {
    if let call = calls.call(stream) {
      takeMessages(bytes, of: call, on: stream, for: user)
      if endStream { halfClose(stream, for: user) }
    } else {
      takeBody(bytes, on: stream, for: user)
      if endStream { finishRequest(stream, for: user) }
    }
    // Many streams with a part of a message each must not add up to all memory.
    guard !endStream, calls.heldBytes + heldRequestBytes > limits.heldBytesMax,
      calls.contains(stream) || requests[stream] != nil
    else { return }
    http2.reset(stream: stream, .enhanceYourCalm)
    close(stream)
  }

  /// The stream is gone without our doing.
  func close(_ stream: UInt32) {
    if let call = calls.remove(stream) { user?.callClosed(on: id(stream), tag: call.tag) }
    if case .answering = removeRequest(stream) { user?.requestClosed(on: id(stream)) }
  }

  func connectionClosed() {
    hasFailed = true
    for stream in (calls.streams + requests.keys).sorted() { close(stream) }
  }

  // MARK: - Time

  func sweep(_ now: Instant) {
    http2.replenish()
    let silence = now - connection.lastReceived
    if let pinged = pingedAt {
      if connection.lastReceived > pinged {
        pingedAt = nil
      } else if now - pinged >= limits.keepAliveTimeout, !isReading(now, pinged: pinged) {
        connection.abort()
      }
    } else if silence >= limits.keepAliveInterval {
      pingedAt = now
      reader = connection.progress.map { ReaderWatch($0, at: now) }
      http2.ping(1)
    }
  }

  /// A slow reader comes to the ping behind all that was sent before.
  private func isReading(_ now: Instant, pinged: Instant) -> Bool {
    guard let progress = connection.progress else { return false }
    guard progress.inFlightCount == 0, progress.waitingCount == 0 else {
      return reader?.mayRead(progress, at: now, hostPatience: limits.keepAliveTimeout) == true
    }
    // Its host holds the rest, and does not tell how much of it was read: 8 KiB a second, say.
    let unread = Duration.seconds(connection.sentSinceReceived >> 13)
    return now - pinged < min(unread, Self.unreadPatience)
  }

  private static let unreadPatience = Duration.seconds(600)

  func drain() {
    http2.goAway(.noError)
  }

  // MARK: - What goes out

  /// Hands what may be sent to the channel; the rest follows when the channel has room.
  func flush() {
    var writable: [HTTP2Event] = []
    while !connection.isCongested, let output = http2.takeOutput(into: &writable) {
      connection.send(output)
    }
    for event in writable { handle(event, for: user) }
    if hasFailed || http2.isDrained && !http2.hasOutput { connection.close() }
  }

  func reset(_ stream: UInt32, _ code: HTTP2ErrorCode) {
    guard calls.remove(stream) != nil || removeRequest(stream) != nil else { return }
    http2.reset(stream: stream, code)
  }
}
