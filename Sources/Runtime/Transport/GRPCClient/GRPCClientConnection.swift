internal import Base
internal import EventLoop
internal import HTTP
internal import Linux

/// One connection of a client: its HTTP/2 state and the calls on it.
final class GRPCClientConnection: ChannelDelegate {
  private weak var client: GRPCClient?
  private let loop: EventLoop
  private let settings: GRPCClientSettings
  private let authority: Bytes
  private let scheme: Bytes
  private var channel: Channel?
  var http2: HTTP2Connection
  private var calls: [UInt32: GRPCCall] = [:]
  private var events: [HTTP2Event] = []
  /// The events being handled. It is swapped with `events`, so that both keep their capacity.
  private var currentEvents: [HTTP2Event] = []
  /// Encoded header sections by path.
  private var sharedBlocks: [Bytes: Bytes] = [:]
  private var lastTimeout: (nanoseconds: UInt64, header: Bytes) = (0, Bytes())
  private var isHandling = false
  private var isFlushScheduled = false
  private var isClosing = false
  private var loss: CallInterruptionReason?
  private var lastReceived: Instant
  private var lastReplenished: Instant
  private var pingedAt: Instant?
  /// The bytes that the server's host had acknowledged at `pingedAt`.
  private var acknowledgedAtPing: UInt64 = 0
  private var keepAlive: RepeatingTimer?
  /// Limits the wait for the server's first bytes. The kernel still accepts connections for a
  /// frozen process, and calls on them would be lost instead of retried elsewhere.
  private var firstByteTimer: LoopTimer?
  private var hasReceivedData = false

  // Allocated once, because a literal allocates on each use.
  private static let statusOK: Bytes = "200"

  /// The maximum number of cached header blocks. It exceeds the method count of any service, and
  /// limits memory if a caller uses arbitrary paths.
  private static let sharedBlocksMax = 64

  init(client: GRPCClient) {
    self.client = client
    loop = client.loop
    settings = client.settings
    authority = Bytes(client.endpoint.description)
    scheme = client.settings.channel.tls == nil ? "http" : "https"
    http2 = HTTP2Connection(role: .client, limits: client.settings.http2)
    lastReceived = client.loop.now
    lastReplenished = client.loop.now
  }

  /// Returns the encoded headers of a call. The part that depends only on the path is cached.
  func headers(for call: GRPCCall, timeout: Duration?) -> Bytes {
    let shared = sharedHeaders(call.path)
    guard timeout != nil || !call.metadata.isEmpty else { return shared }
    var block = ByteBuffer(capacity: shared.count + 24)
    block.write(shared)
    if let timeout { block.write(timeoutHeader(timeout)) }
    if !call.metadata.isEmpty { HPACKEncoder.encode(call.metadata, into: &block) }
    return block.take()
  }

  /// Encodes `grpc-timeout`. Values of a second or more are rounded up to milliseconds, so that
  /// consecutive calls can reuse the header.
  private func timeoutHeader(_ timeout: Duration) -> Bytes {
    var nanoseconds = UInt64(clamping: timeout.nanoseconds)
    if nanoseconds >= 1_000_000_000 {
      nanoseconds = (nanoseconds - 1) / 1_000_000 * 1_000_000 + 1_000_000
    }
    if nanoseconds == lastTimeout.nanoseconds { return lastTimeout.header }
    let value = GRPCRequest.timeoutValue(nanoseconds: nanoseconds)
    let header = HPACKEncoder.encode([FieldName.grpcTimeout: value])
    lastTimeout = (nanoseconds, header)
    return header
  }

  private func sharedHeaders(_ path: Bytes) -> Bytes {
    if let known = sharedBlocks[path] { return known }
    let block = HPACKEncoder.encode(
      GRPCRequest.headers(path: path, authority: authority, scheme: scheme))
    if sharedBlocks.count < Self.sharedBlocksMax { sharedBlocks[path] = block }
    return block
  }

  /// Starts a call. Returns false until the server has sent data, or while it allows no more
  /// streams.
  func start(_ call: GRPCCall) -> Bool {
    guard hasReceivedData, !isClosing, channel != nil, let stream = http2.openStream() else {
      return false
    }
    // Measure idle time only from when a response is expected.
    if calls.isEmpty { lastReceived = loop.now }
    calls[stream] = call
    call.start(on: self, stream: stream)
    scheduleFlush()
    return true
  }

  func removeCall(_ stream: UInt32, resetting: Bool) {
    guard calls.removeValue(forKey: stream) != nil else { return }
    if resetting {
      // Sends nothing if the stream has already ended on both sides.
      http2.reset(stream: stream, .cancel)
      if http2.hasOutput { scheduleFlush() }
    }
    client?.startWaitingCalls()
  }

  func close() {
    guard !isClosing else { return }
    isClosing = true
    http2.goAway(.noError)
    flush()
    channel?.close()
  }

  // MARK: - The channel's events

  func opened(_ channel: Channel) {
    self.channel = channel
    lastReceived = loop.now
    let interval = settings.keepAliveInterval / 2
    keepAlive = loop.scheduleRepeating(every: interval) { [self] in checkKeepAlive() }
    let limit = settings.channel.connectTimeout
    firstByteTimer = loop.schedule(after: limit) { [self] in
      firstByteTimer = nil
      client?.handshakeFailed(on: self, .closed(channel.peerAddress, .connectTimedOut))
      channel.abort()
    }
    flush()
  }

  func received(_ bytes: Bytes, on channel: Channel) {
    lastReceived = loop.now
    if !hasReceivedData {
      hasReceivedData = true
      if let timer = firstByteTimer.take() { loop.cancel(timer) }
      client?.startWaitingCalls()
    }
    pingedAt = nil
    if loop.now - lastReplenished >= .seconds(1) {
      lastReplenished = loop.now
      http2.replenishAbuseBudgets()
    }
    http2.receive(bytes, into: &events)
    handleEvents()
    // A response usually produces no output.
    if http2.hasOutput || http2.isDrained { scheduleFlush() }
  }

  func peerClosed(_ channel: Channel) {
    channel.close()
  }

  func congestionChanged(_ channel: Channel) {
    if !channel.isCongested { scheduleFlush() }
  }

  func closed(_ channel: Channel, because reason: ChannelCloseReason) {
    // Do not redial for the waiting calls. A server that accepts and then closes connections, for
    // example because it requires a certificate, would cause an endless loop.
    if !hasReceivedData { client?.handshakeFailed(on: self, .closed(channel.peerAddress, reason)) }
    handleConnectionLoss(loss ?? .closed(reason))
  }

  private func handleConnectionLoss(_ loss: CallInterruptionReason) {
    isClosing = true
    channel = nil
    keepAlive?.cancel()
    keepAlive = nil
    if let timer = firstByteTimer.take() { loop.cancel(timer) }
    client?.detach(self)
    // End the calls in the order in which they started.
    for (_, call) in calls.sorted(by: { $0.key < $1.key }) { call.endCall(.lost(loss)) }
    calls.removeAll()
  }

  private func checkKeepAlive() {
    guard !calls.isEmpty, !isClosing else {
      pingedAt = nil
      return
    }
    if let pinged = pingedAt {
      guard loop.now - pinged >= settings.keepAliveTimeout else { return }
      // Extend the timeout while the server's host acknowledges data, because the ping may be
      // queued behind a large request.
      if let acknowledged = channel?.progress?.acknowledgedCount, acknowledged > acknowledgedAtPing
      {
        acknowledgedAtPing = acknowledged
        pingedAt = loop.now
        return
      }
      loss = .pingTimeout
      channel?.abort()
    } else if loop.now - lastReceived >= settings.keepAliveInterval {
      pingedAt = loop.now
      acknowledgedAtPing = channel?.progress?.acknowledgedCount ?? 0
      http2.ping(1)
      scheduleFlush()
    }
  }

  // MARK: - HTTP/2

  private func handleEvents() {
    guard !isHandling else { return }
    isHandling = true
    while !events.isEmpty {
      swap(&currentEvents, &events)
      for event in currentEvents { handle(event) }
      currentEvents.removeAll(keepingCapacity: true)
    }
    isHandling = false
  }

  private func handle(_ event: HTTP2Event) {
    switch event {
    case .headers(let stream, let fields, let endStream):
      guard let call = calls[stream] else { return }
      call.httpStatus = fields[FieldName.status]
      if endStream {
        return finishCall(call, GRPCStatus(trailers: fields, httpStatus: call.httpStatus))
      }
      call.emit(.opened)
    case .data(let stream, let bytes, let endStream):
      guard let call = calls[stream] else { return }
      handleData(bytes, call)
      if endStream, !call.isEnded {
        finishCall(call, GRPCStatus(trailers: HeaderFields(), httpStatus: call.httpStatus))
      }
    case .trailers(let stream, let fields):
      guard let call = calls[stream] else { return }
      finishCall(call, GRPCStatus(trailers: fields, httpStatus: call.httpStatus))
    case .reset(let stream, let code):
      guard let call = calls[stream] else { return }
      call.endCall(code == .refusedStream ? .notProcessed : .lost(.reset(code)))
    case .writable(let stream): calls[stream]?.emit(.writable)
    case .pong, .oversizedHeaders: break
    case .goAway:
      client?.detach(self)
    case .failed:
      loss = .protocolError
      client?.detach(self)
      flush()
      channel?.close()
    }
  }

  private func handleData(_ bytes: Bytes, _ call: GRPCCall) {
    // The body of an HTTP error response is not a gRPC message.
    guard call.httpStatus == Self.statusOK else { return }
    var messages: [Bytes] = []
    do {
      try call.reader.receive(bytes, into: &messages)
    } catch {
      return call.endCall(.status(error), resetting: true)
    }
    for message in messages { call.emit(.message(message)) }
  }

  private func finishCall(_ call: GRPCCall, _ status: GRPCStatus) {
    // Reset the stream, because the server may end a call while the client's side is still open.
    guard status.code == GRPCStatus.ok.code else {
      return call.endCall(.status(status), resetting: true)
    }
    guard call.reader.isAtBoundary else {
      let truncated = GRPCStatus(.internalError, "the response contains a truncated message")
      return call.endCall(.status(truncated), resetting: true)
    }
    call.endCall(nil, resetting: true)
  }

  func scheduleFlush() {
    guard !isFlushScheduled else { return }
    isFlushScheduled = true
    loop.atIterationEnd { [self] in
      isFlushScheduled = false
      flush()
    }
  }

  private func flush() {
    while let channel, !channel.isCongested, let output = http2.takeOutput(into: &events) {
      channel.send(output)
    }
    handleEvents()
    if http2.isDrained && !http2.hasOutput { channel?.close() }
  }
}
