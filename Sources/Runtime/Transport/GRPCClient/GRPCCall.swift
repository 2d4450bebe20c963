public import Base
internal import EventLoop
public import HTTP
internal import Linux

/// The reason why a gRPC call failed.
public enum GRPCCallError: Error, Hashable, Sendable {
  case status(GRPCStatus)
  /// The call was never sent.
  case unreachable(DialError)
  /// The server guarantees that it did not process the call (RFC 9113 section 8.7).
  case notProcessed
  /// The connection or stream ended during the call. The server may have processed it.
  case lost(CallInterruptionReason)
  /// The deadline expired. If the call was sent, the server may have processed it.
  case deadlineExceeded(wasSent: Bool)
  case cancelled
}

/// The reason why a call in progress was interrupted.
public enum CallInterruptionReason: Hashable, Sendable {
  case closed(ChannelCloseReason)
  case reset(HTTP2ErrorCode)
  case protocolError
  case pingTimeout
}

/// An event of a gRPC call. No event follows `.ended`.
public enum GRPCCallEvent: Sendable {
  /// The server's response headers arrived.
  case opened
  case message(Bytes)
  /// Unsent messages fell to the low watermark.
  case writable
  /// A nil error means status OK.
  case ended(GRPCCallError?)
}

/// One call of a client, confined to its loop.
public final class GRPCCall {
  let path: Bytes
  let metadata: HeaderFields
  private let handler: (GRPCCallEvent) -> Void
  /// Nil before the stream opens and after the call ends.
  var stream: UInt32?
  weak var connection: GRPCClientConnection?
  private(set) var isEnded = false
  private(set) var wasSent = false
  var httpStatus: Bytes?
  var reader: GRPCMessageReader
  var deadline: Instant?
  private var timer: LoopTimer?
  private let loop: EventLoop
  /// Messages that were sent before the stream was opened.
  private var pendingMessages: [Bytes] = []
  private var isHalfClosed = false

  init(
    path: Bytes, metadata: HeaderFields, timeout: Duration?, messageBytesMax: Int,
    loop: EventLoop, handler: @escaping (GRPCCallEvent) -> Void
  ) {
    self.path = path
    self.metadata = metadata
    self.handler = handler
    self.loop = loop
    reader = GRPCMessageReader(messageBytesMax: messageBytesMax)
    if let timeout {
      deadline = Machine.now() + timeout
      timer = loop.schedule(after: timeout) { [self] in handleDeadlineExceeded() }
    }
  }

  /// Sends a message; ignored once the call has ended.
  public func send(_ message: Bytes) {
    loop.preconditionOnLoop()
    precondition(!isHalfClosed, "nothing is sent after the end")
    guard !isEnded else { return }
    if let stream, let connection {
      connection.http2.sendMessage(stream: stream, message)
      connection.scheduleFlush()
    } else {
      pendingMessages.append(message)
    }
  }

  /// Ends the request stream. Responses can still arrive.
  public func halfClose() {
    loop.preconditionOnLoop()
    guard !isEnded, !isHalfClosed else { return }
    isHalfClosed = true
    guard let stream, let connection else { return }
    connection.http2.sendData(stream: stream, Bytes(), endStream: true)
    connection.scheduleFlush()
  }

  /// Cancels the call. Its handler receives `.ended(.cancelled)` immediately.
  public func cancel() {
    loop.preconditionOnLoop()
    endCall(.cancelled, resetting: true)
  }

  /// Whether unsent messages exceeded the high watermark. If so, `.writable` will follow.
  public var isCongested: Bool {
    guard let stream, let connection else { return false }
    return connection.http2.isCongested(stream: stream)
  }

  /// Withholds HTTP/2 window updates until `resumeReceiving`, so the server soon stops sending.
  public func pauseReceiving() {
    guard let stream, let connection else { return }
    connection.http2.pauseWindowUpdates(stream: stream)
  }

  public func resumeReceiving() {
    guard let stream, let connection else { return }
    connection.http2.resumeWindowUpdates(stream: stream)
    connection.scheduleFlush()
  }

  // MARK: - Called by the connection

  /// Starts the call on a new stream and sends the pending messages.
  func start(on connection: GRPCClientConnection, stream: UInt32) {
    self.connection = connection
    self.stream = stream
    wasSent = true
    let headers = connection.headers(for: self, timeout: remaining)
    connection.http2.sendHeaders(stream: stream, encoded: headers, endStream: false)
    for (position, message) in pendingMessages.enumerated() {
      let isLast = isHalfClosed && position == pendingMessages.count - 1
      connection.http2.sendMessage(stream: stream, message, endStream: isLast)
    }
    if isHalfClosed && pendingMessages.isEmpty {
      connection.http2.sendData(stream: stream, Bytes(), endStream: true)
    }
    pendingMessages.removeAll()
  }

  private var remaining: Duration? { deadline.map { max($0 - Machine.now(), .nanoseconds(1)) } }

  func emit(_ event: GRPCCallEvent) {
    if !isEnded { handler(event) }
  }

  func endCall(_ error: GRPCCallError?, resetting: Bool = false) {
    guard !isEnded else { return }
    isEnded = true
    if let timer = timer.take() { loop.cancel(timer) }
    pendingMessages.removeAll()
    let connection = connection
    self.connection = nil
    if let stream, let connection { connection.removeCall(stream, resetting: resetting) }
    stream = nil
    handler(.ended(error))
  }

  private func handleDeadlineExceeded() {
    timer = nil
    endCall(.deadlineExceeded(wasSent: wasSent), resetting: true)
  }
}
