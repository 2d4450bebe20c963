public import Base
public import EventLoop
public import HTTP
internal import Linux

/// The configuration of a gRPC client.
public struct GRPCClientSettings: Sendable {
  public var channel: ChannelSettings
  /// The idle time after which a connection with active calls is pinged. etcd servers allow one
  /// ping per 5 s.
  public var keepAliveInterval = Duration.seconds(10)
  public var keepAliveTimeout = Duration.seconds(5)
  public var messageBytesMax = Int(Int32.max)
  public var http2 = HTTP2Limits()

  public init(channel: ChannelSettings = ChannelSettings()) {
    self.channel = channel
    self.channel.connectTimeout = .seconds(2)
    // Responses can be large, such as a range of many megabytes.
    http2.streamWindow = 4 << 20
    http2.connectionWindow = 16 << 20
  }
}

/// A client for one gRPC server. Its single connection is established on demand, and again after a
/// failure.
///
/// Calls wait while it connects. If connecting fails, all waiting calls fail; the client does not
/// retry them.
public final class GRPCClient {
  public let endpoint: Endpoint
  let loop: EventLoop
  let settings: GRPCClientSettings
  private var state = State.idle
  /// Calls that wait for a stream, because there is no connection or the server's stream limit is
  /// reached.
  private var waiting = Deque<GRPCCall>()

  private enum State {
    case idle
    case dialing(Dialer)
    case connected(GRPCClientConnection)
    case closed
  }

  public init(_ endpoint: Endpoint, loop: EventLoop, settings: GRPCClientSettings) {
    self.endpoint = endpoint
    self.loop = loop
    self.settings = settings
  }

  public var isConnected: Bool {
    if case .connected = state { true } else { false }
  }

  /// Starts a call to `/package.Service/Method`. `handler` runs on the loop, never within this
  /// method. `metadata` has lowercase names. `timeout` includes connecting, and the server is told
  /// what remains of it.
  public func startCall(
    _ path: Bytes, metadata: HeaderFields = HeaderFields(), timeout: Duration?,
    handler: @escaping (GRPCCallEvent) -> Void
  ) -> GRPCCall {
    loop.preconditionOnLoop()
    let call = GRPCCall(
      path: path, metadata: metadata, timeout: timeout,
      messageBytesMax: settings.messageBytesMax, loop: loop, handler: handler)
    waiting.append(call)
    // Deferred, so that this method returns, and the caller can send messages, before the call
    // starts.
    loop.atIterationEnd { [self] in startWaitingCalls() }
    return call
  }

  /// Performs a call with one request and one response. `completion` runs once, on the loop.
  @discardableResult public func startUnaryCall(
    _ path: Bytes, _ request: Bytes, metadata: HeaderFields = HeaderFields(), timeout: Duration?,
    completion: @escaping (Result<Bytes, GRPCCallError>) -> Void
  ) -> GRPCCall {
    var response: Bytes?
    let call = startCall(path, metadata: metadata, timeout: timeout) { event in
      switch event {
      case .opened, .writable: break
      case .message(let message): response = message
      case .ended(let error?): completion(.failure(error))
      case .ended(nil):
        if let response { return completion(.success(response)) }
        let status = GRPCStatus(
          .internalError, "the server returned status OK without a response message")
        completion(.failure(.status(status)))
      }
    }
    call.send(request)
    call.halfClose()
    return call
  }

  /// Ends all calls and the connection; later calls fail.
  public func close() {
    loop.preconditionOnLoop()
    let last = state
    state = .closed
    failWaitingCalls(.cancelled)
    switch last {
    case .idle, .closed: break
    case .dialing(let dialer): dialer.cancel()
    case .connected(let connection): connection.close()
    }
  }

  // MARK: - Connection

  func startWaitingCalls() {
    while let call = waiting.first, call.isEnded { _ = waiting.popFirst() }
    guard !waiting.isEmpty else { return }
    switch state {
    case .closed: failWaitingCalls(.cancelled)
    case .dialing: break
    case .idle: dial()
    case .connected(let connection):
      while let call = waiting.first {
        guard call.isEnded || connection.start(call) else { return }
        _ = waiting.popFirst()
      }
    }
  }

  private func dial() {
    let connection = GRPCClientConnection(client: self)
    let dialer = Dialer(endpoint, loop: loop, settings: settings.channel) {
      connection
    } completion: { [self] outcome in
      guard case .dialing = state else {
        if case .success(let channel) = outcome { channel.abort() }
        return
      }
      switch outcome {
      case .success(let channel):
        // Plaintext connections have no ALPN. A server without HTTP/2 is detected from its
        // response.
        if channel.isSecure && channel.negotiatedProtocol != "h2" {
          channel.close()
          return dialFailed(.noCommonProtocol(channel.peerAddress))
        }
        state = .connected(connection)
      case .failure(let error): dialFailed(error)
      }
    }
    state = .dialing(dialer)
  }

  private func dialFailed(_ error: DialError) {
    state = .idle
    failWaitingCalls(.unreachable(error))
  }

  private func failWaitingCalls(_ error: GRPCCallError) {
    // Empty the queue first, so that calls started by the handlers do not fail too but use a new
    // connection.
    var failed = exchange(&waiting, with: Deque())
    while let call = failed.popFirst() { call.endCall(error) }
  }

  /// Fails the waiting calls after a connection ended before the server sent any data.
  func handshakeFailed(on connection: GRPCClientConnection, _ error: DialError) {
    guard case .connected(let current) = state, current === connection else { return }
    dialFailed(error)
  }

  func detach(_ connection: GRPCClientConnection) {
    guard case .connected(let current) = state, current === connection else { return }
    state = .idle
    startWaitingCalls()
  }
}
