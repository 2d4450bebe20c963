internal import Base
internal import Cryptography
internal import EventLoop
internal import HTTP
internal import Linux

/// The HTTP/1.1 handler of a server connection. It serves one request at a time, in order.
///
///     reading -> responding -> reading | closing
final class HTTP1ServerHandler {
  private unowned let connection: ServerConnection
  private let limits: HTTPServerLimits
  private var parser: HTTP1Parser
  /// Events parsed after the request that is being served.
  private var pendingEvents = Deque<HTTP1Event>()
  /// The events of one read; empty between reads.
  private var events: [HTTP1Event] = []
  private var state = State.reading
  private var nextStream: UInt32 = 1
  private var isDraining: Bool { !connection.keepsAlive }
  private var hasPeerClosed = false
  /// When the current head started to arrive, or the body last made progress.
  private var readingSince: Instant?
  private var idleSince: Instant

  // Allocated once, because a literal allocates on each use.
  private static let head: Bytes = "HEAD"
  private static let host: Bytes = "host"

  private enum State {
    case reading
    case body(HTTP1RequestHead, ByteBuffer)
    case responding(ResponseState)
    case closing
  }

  private struct ResponseState {
    let stream: UInt32
    let isHead: Bool
    let keepAlive: Bool
    let isChunkable: Bool
    var body = BodyFraming.none
    var isCancelledByEOF = false

    enum BodyFraming {
      case none
      case chunks
      case untilClose
    }
  }

  init(connection: ServerConnection, limits: HTTPServerLimits) {
    self.connection = connection
    self.limits = limits
    parser = HTTP1Parser(role: .server, limits: limits.http1)
    idleSince = connection.server.loop.now
  }

  // MARK: - Receiving

  func receive(_ bytes: Bytes) {
    if case .closing = state { return }
    if readingSince == nil { readingSince = connection.server.loop.now }
    parser.receive(bytes, into: &events)
    for event in events { pendingEvents.append(event) }
    events.removeAll(keepingCapacity: true)
    processPendingEvents()
  }

  func handleEndOfInput() {
    hasPeerClosed = true
    var events: [HTTP1Event] = []
    parser.receiveEnd(into: &events)
    for event in events { pendingEvents.append(event) }
    processPendingEvents()
    switch state {
    // A client may close its side and still read the response.
    case .responding(let response): if response.isCancelledByEOF { connection.abort() }
    case .reading, .body, .closing: connection.close()
    }
  }

  func cancelOnEOF(_ stream: UInt32) {
    guard var response = activeResponse(to: stream) else { return }
    response.isCancelledByEOF = true
    state = .responding(response)
    if hasPeerClosed { connection.abort() }
  }

  private func processPendingEvents() {
    while true {
      if case .responding = state { break }
      if case .closing = state { return }
      guard let event = pendingEvents.popFirst() else { break }
      handle(event)
    }
    // Stop reading pipelined requests until the current response is complete.
    if case .responding = state, !pendingEvents.isEmpty { connection.pauseReading() }
  }

  func resumeReadingIfPossible() {
    if case .responding = state, !pendingEvents.isEmpty { return }
    guard !connection.isClosed, !connection.isCongested else { return }
    connection.resumeReading()
  }

  /// Called when the connection is no longer congested.
  func handleWritable() {
    guard case .responding(let response) = state else { return }
    guard response.body != .none else { return }
    connection.server.delegate?.requestWritable(on: connection.streamID(response.stream))
  }

  private var bodyBytesMax: Int {
    guard !limits.bodyBytesMaxByClient.isEmpty, let name = connection.client?.identity?.commonName
    else { return limits.bodyBytesMax }
    return limits.bodyBytesMaxByClient[name] ?? limits.bodyBytesMax
  }

  private func handle(_ event: HTTP1Event) {
    switch event {
    case .request(let head):
      state = .body(head, ByteBuffer())
      // Reject an oversized body before the client sends it.
      if let length = head.contentLength, length > UInt64(bodyBytesMax) {
        return reject(.contentTooLarge, head)
      }
      if head.expectsContinue {
        var buffer = ByteBuffer()
        HTTP1Writer.writeContinue(into: &buffer)
        connection.write(&buffer)
      }
    case .body(let bytes):
      guard case .body(let head, var body) = state else { return }
      guard body.count + bytes.count <= bodyBytesMax else { return reject(.contentTooLarge, head) }
      // Reset the timeout, so that a slow upload is not aborted while it makes progress.
      readingSince = connection.server.loop.now
      state = .reading
      body.write(bytes)
      state = .body(head, body)
    case .end:
      guard case .body(let head, var body) = state else { return }
      dispatchRequest(head, body.take())
    case .failed(let error):
      connection.server.metrics.protocolErrors += 1
      sendErrorAndClose(error.status)
    case .response: preconditionFailure("a server's parser reads requests")
    }
  }

  /// Returns the next request number. It wraps around after 2^31 requests, which is safe because
  /// only one is active.
  static func nextStreamID(after stream: UInt32) -> UInt32 { stream &+ 2 }

  private func makeRequest(_ head: HTTP1RequestHead, _ body: Bytes) -> HTTPRequest? {
    guard let peer = connection.client,
      let target = HTTPRequestTarget(head.target, method: head.method)
    else { return nil }
    return HTTPRequest(
      method: head.method, target: target.path,
      authority: target.authority ?? head.fields[Self.host] ?? Bytes(), fields: head.fields,
      body: body, peer: peer)
  }

  private func dispatchRequest(_ head: HTTP1RequestHead, _ body: Bytes) {
    guard let request = makeRequest(head, body) else { return reject(.badRequest, head) }
    let stream = nextStream
    nextStream = Self.nextStreamID(after: stream)
    readingSince = nil
    state = .responding(
      ResponseState(
        stream: stream, isHead: head.method == Self.head, keepAlive: head.keepAlive,
        isChunkable: head.minorVersion >= 1))
    guard !request.isServerWide else { return respond(.ok, HeaderFields(), Bytes(), on: stream) }
    connection.server.delegate?.received(request, on: connection.streamID(stream))
  }

  /// Rejects a request and closes the connection, to avoid reading the rest of it.
  private func reject(_ status: StatusCode, _ head: HTTP1RequestHead) {
    let rejectedRequest = makeRequest(head, Bytes())
    sendErrorAndClose(
      status, connection.server.delegate?.rejectionResponse(status, of: rejectedRequest),
      head.method == Self.head)
  }

  private func sendErrorAndClose(
    _ status: StatusCode, _ rejection: HTTPRejection? = nil, _ isHead: Bool = false
  ) {
    state = .closing
    pendingEvents.removeAll()
    var buffer = ByteBuffer()
    let content =
      rejection ?? connection.server.delegate?.rejectionResponse(status, of: nil)
      ?? HTTPRejection(status)
    HTTP1Writer.writeResponse(
      status, content.fields, body: content.body, keepAlive: false, isHead: isHead, into: &buffer)
    connection.write(&buffer)
    connection.close()
  }

  func connectionClosed() {
    if case .responding(let response) = state {
      connection.server.delegate?.requestClosed(on: connection.streamID(response.stream))
    }
    state = .closing
  }

  // MARK: - Timeouts

  func checkTimeouts(_ now: Instant) {
    switch state {
    case .reading, .body:
      if let since = readingSince {
        if now - since >= limits.headTimeout { sendErrorAndClose(StatusCode(rawValue: 408)) }
      } else if now - idleSince >= limits.idleTimeout {
        connection.close()
      }
    case .responding, .closing: break
    }
  }

  func drain() {
    if case .reading = state, readingSince == nil { connection.close() }
  }

  // MARK: - Sending

  private func activeResponse(to stream: UInt32) -> ResponseState? {
    guard case .responding(let response) = state, response.stream == stream else { return nil }
    return response
  }

  func respond(_ status: StatusCode, _ fields: HeaderFields, _ body: Bytes, on stream: UInt32) {
    guard let response = activeResponse(to: stream) else { return }
    var head = ByteBuffer(capacity: 256 + min(body.count, Limits.sharedBytesMin))
    let keepAlive = response.keepAlive && !isDraining
    HTTP1Writer.writeResponseHead(
      status, fields, bodyBytes: body.count, keepAlive: keepAlive, into: &head)
    connection.write(&head, body: response.isHead || status.forbidsBody ? Bytes() : body)
    finishResponse(keepAlive: keepAlive)
  }

  func sendHead(_ status: StatusCode, _ fields: HeaderFields, on stream: UInt32) {
    guard var response = activeResponse(to: stream) else { return }
    var all = fields
    // Without chunked encoding, the end of the body can be signaled only by closing the connection
    // (RFC 9112 section 6.3).
    response.body = response.isChunkable ? .chunks : .untilClose
    if response.isChunkable {
      all.append("transfer-encoding", "chunked")
    }
    if !response.isChunkable || !response.keepAlive || isDraining {
      all.append("connection", "close")
    }
    var buffer = ByteBuffer()
    HTTP1Writer.writeResponse(status, all, into: &buffer)
    connection.write(&buffer)
    state = .responding(response)
  }

  func sendBody(_ bytes: Bytes, isLast: Bool, on stream: UInt32) {
    guard let response = activeResponse(to: stream) else { return }
    var buffer = ByteBuffer()
    switch response.body {
    case .none: preconditionFailure("a body follows a head")
    case .chunks:
      // An empty chunk would end the body.
      if !response.isHead && !bytes.isEmpty {
        HTTP1Writer.writeChunkSize(bytes.count, into: &buffer)
        connection.write(&buffer, body: bytes, suffix: HTTP1Writer.lineEnd)
      }
      if isLast && !response.isHead { HTTP1Writer.writeLastChunk(into: &buffer) }
    case .untilClose: if !response.isHead { buffer.write(bytes) }
    }
    connection.write(&buffer)
    if isLast {
      finishResponse(keepAlive: response.keepAlive && response.isChunkable && !isDraining)
    }
  }

  /// Sends the 101 response. Rejects a client that has sent more data already, because those bytes
  /// were parsed as a request.
  func switchProtocols(_ fields: HeaderFields, on stream: UInt32) -> Bool {
    guard activeResponse(to: stream) != nil else { return false }
    guard pendingEvents.isEmpty, parser.isBetweenMessages, !hasPeerClosed else {
      sendErrorAndClose(.badRequest)
      return false
    }
    var buffer = ByteBuffer()
    HTTP1Writer.writeResponse(.switchingProtocols, fields, into: &buffer)
    connection.write(&buffer)
    state = .closing
    return true
  }

  /// Aborts a response. In HTTP/1.1, this requires closing the connection.
  func reset(_ stream: UInt32) {
    guard activeResponse(to: stream) != nil else { return }
    state = .closing
    connection.abort()
  }

  private func finishResponse(keepAlive: Bool) {
    guard keepAlive, !(hasPeerClosed && pendingEvents.isEmpty) else {
      state = .closing
      return connection.close()
    }
    state = .reading
    idleSince = connection.server.loop.now
    readingSince = pendingEvents.isEmpty ? nil : idleSince
    // Avoid an extra loop iteration if no further request is pending.
    guard !pendingEvents.isEmpty else { return resumeReadingIfPossible() }
    // The delegate is inside a call to the server, so deliver the next request from the loop.
    // Capture the connection, because it may be closed and released by then.
    connection.server.loop.submitLocally { [self, connection] in
      guard !connection.isClosed else { return }
      processPendingEvents()
      resumeReadingIfPossible()
    }
  }
}
