public import Base
public import EventLoop
public import HTTP
internal import Linux

/// An HTTP/1.1 client. It returns responses of any status and does not follow redirects.
///
/// The async methods may be called on any thread, and the others only on the loop's. Callbacks run
/// on the loop, never within the call that passes them.
public struct HTTPClient: Sendable {
  public typealias Outcome = Result<HTTPResponse, HTTPClientError>

  private let loop: EventLoop
  private let settings: ChannelSettings
  private let bodyBytesMax: Int
  private let shared: LoopBound<State>
  private var state: State { shared.value }

  private static let idleCountMax = 64
  private static let idleTimeout = Duration.seconds(60)

  public struct Server: Hashable, Sendable {
    let endpoint: Endpoint
    let name: String
    let proxy: HTTPProxy?

    /// The certificate must be valid for `name`, which defaults to the endpoint's host.
    public init(_ endpoint: Endpoint, named name: String? = nil, through proxy: HTTPProxy? = nil) {
      self.endpoint = endpoint
      self.name = name ?? endpoint.host
      self.proxy = proxy
    }

    init(_ url: URL, through proxy: HTTPProxy? = nil) {
      self.init(Endpoint(host: url.host, port: url.effectivePort ?? 80), through: proxy)
    }
  }

  public struct Request: Sendable {
    public var method: Bytes
    /// The path and the query.
    public var target: String
    /// The client adds `content-length`, and `host` if it is missing.
    public var fields: HeaderFields
    public var body: Bytes

    public init(
      _ method: Bytes, _ target: String, fields: HeaderFields = [:], body: Bytes = Bytes()
    ) {
      (self.method, self.target, self.fields, self.body) = (method, target, fields, body)
    }

    func withDefaultHost(_ host: String) -> Request {
      guard fields["host"] == nil else { return self }
      let fields = HeaderFields([HeaderField("host", Bytes(host))] + fields)
      return Request(method, target, fields: fields, body: body)
    }
  }

  private final class State {
    /// The pool of idle connections, with the most recently used one last.
    var idle: [(connection: HTTPConnection, timer: LoopTimer)] = []
    var isClosed = false
    /// The pending requests that were passed to `enqueue`. The first is in flight.
    var queue = Deque<
      (request: Request, servers: [Server], timeout: Duration, completion: (Outcome) -> Void)
    >()
    var queueConnection: HTTPConnection?
    var failoverCount = 0
  }

  /// A TLS context in `settings` should offer the protocol `http/1.1`, or none.
  public init(loop: EventLoop, settings: ChannelSettings, bodyBytesMax: Int = 16 << 20) {
    self.loop = loop
    self.settings = settings
    self.bodyBytesMax = bodyBytesMax
    shared = LoopBound(on: loop) { State() }
  }

  /// Closes the idle connections, and drops queued requests without calling their completions.
  public func close() {
    state.isClosed = true
    while !state.idle.isEmpty { removeIdleConnection(at: 0).cancel() }
    state.queue.removeAll()
    state.queueConnection?.cancel()
  }

  // MARK: - One connection for each request

  /// Sends a request once. The scheme selects TLS, and `timeout` covers the complete response.
  public func send(
    _ method: Bytes = "GET", _ url: URL, fields: HeaderFields = [:], body: Bytes = Bytes(),
    timeout: Duration, completion: @escaping (Outcome) -> Void
  ) {
    var settings = settings
    switch url.scheme {
    case "http": settings.tls = nil
    case "https" where settings.tls != nil: break
    default: return loop.submitLocally { completion(.failure(.unsupportedScheme(url.scheme))) }
    }
    let request = Request(method, url.target, fields: fields, body: body)
    HTTPConnection(to: Server(url), keepsAlive: false, loop: loop, settings: settings).fetch(
      request.withDefaultHost(url.authority), timeout: timeout, bodyBytesMax: bodyBytesMax,
      completion: completion)
  }

  /// Sends a request once and returns the response. Cancelling the task does not cancel the
  /// request.
  public func send(
    _ method: Bytes = "GET", _ url: URL, fields: HeaderFields = [:], body: Bytes = Bytes(),
    timeout: Duration
  ) async throws(HTTPClientError) -> HTTPResponse {
    try await awaitResponse {
      send(method, url, fields: fields, body: body, timeout: timeout, completion: $0)
    }
  }

  private func awaitResponse(
    _ start: @escaping @Sendable (@escaping (Outcome) -> Void) -> Void
  ) async throws(HTTPClientError) -> HTTPResponse {
    try await withCheckedContinuation { (continuation: CheckedContinuation<Outcome, Never>) in
      loop.submit { start { continuation.resume(returning: $0) } }
    }.get()
  }

  /// Sends a request once and delivers the response as it arrives. The body has no size or time
  /// limit: the connection stays open until the last event or `cancel`.
  public func stream(
    _ request: Request, to server: Server, headTimeout: Duration,
    handler: @escaping (HTTPStreamEvent) -> Void
  ) -> HTTPConnection {
    let connection = HTTPConnection(to: server, keepsAlive: false, loop: loop, settings: settings)
    connection.stream(request, headTimeout: headTimeout, handler: handler)
    return connection
  }

  // MARK: - Pooled connections

  /// Sends a request over an idle or a new connection. `timeout` covers the complete response.
  ///
  /// A server may close an idle connection at any time. If a reused connection ends before the
  /// first byte of the response, the request is therefore sent once more, whatever its method.
  public func send(
    _ request: Request, to server: Server, timeout: Duration,
    completion: @escaping (Outcome) -> Void
  ) {
    let authority = "\(Endpoint(host: server.name, port: server.endpoint.port))"
    let defaultPort = settings.tls == nil ? ":80" : ":443"
    let request = request.withDefaultHost(authority.removingSuffix(defaultPort) ?? authority)
    let deadline = Machine.now() + timeout
    func attemptRequest(over reused: HTTPConnection?) {
      let connection = reused ?? connect(to: server)
      let remaining = max(deadline - Machine.now(), .zero)
      connection.fetch(request, timeout: remaining, bodyBytesMax: bodyBytesMax) { outcome in
        if reused != nil, !connection.hasReceivedBytes, case .failure(.truncated) = outcome {
          return attemptRequest(over: nil)
        }
        addIdleConnection(connection)
        completion(outcome)
      }
    }
    let index = state.idle.lastIndex { $0.connection.server == server && $0.connection.isUsable }
    attemptRequest(over: index.map(removeIdleConnection))
  }

  /// Sends a request over an idle or a new connection and returns the response. Cancelling the task
  /// does not cancel the request.
  public func send(
    _ request: Request, to server: Server, timeout: Duration
  ) async throws(HTTPClientError) -> HTTPResponse {
    try await awaitResponse { send(request, to: server, timeout: timeout, completion: $0) }
  }

  private func connect(to server: Server) -> HTTPConnection {
    HTTPConnection(to: server, keepsAlive: true, loop: loop, settings: settings)
  }

  private func addIdleConnection(_ connection: HTTPConnection) {
    guard connection.isUsable, !state.isClosed else { return connection.cancel() }
    if state.idle.count == Self.idleCountMax { removeIdleConnection(at: 0).cancel() }
    let timer = loop.schedule(after: Self.idleTimeout) {
      state.idle.removeAll { $0.connection === connection }
      connection.cancel()
    }
    state.idle.append((connection, timer))
  }

  private func removeIdleConnection(at index: Int) -> HTTPConnection {
    let entry = state.idle.remove(at: index)
    loop.cancel(entry.timer)
    return entry.connection
  }

  // MARK: - Ordered requests with failover

  /// Sends requests in order, over one persistent connection to any of several equivalent servers.
  ///
  /// After a failure or a 503 the request goes to the next server, so it must be safe to repeat.
  /// Each attempt has `timeout`. If all fail, the queued requests fail too, so all should name the
  /// same servers. The caller bounds the queue.
  public func enqueue(
    _ request: Request, toAnyOf servers: [Server], timeout: Duration,
    completion: @escaping (Outcome) -> Void
  ) {
    precondition(!servers.isEmpty, "a request needs a server")
    state.queue.append((request, servers, timeout, completion))
    if state.queue.count == 1 { sendFirstQueuedRequest() }
  }

  private func sendFirstQueuedRequest(failures: Int = 0) {
    guard let (request, servers, timeout, completion) = state.queue.first else { return }
    let server = servers[state.failoverCount % servers.count]
    if state.queueConnection?.server != server { state.queueConnection?.cancel() }
    let isReused = state.queueConnection?.isUsable == true
    if !isReused { state.queueConnection = connect(to: server) }
    state.queueConnection?.fetch(request, timeout: timeout, bodyBytesMax: bodyBytesMax) { outcome in
      if case .success(let response) = outcome, response.status != .serviceUnavailable {
        _ = state.queue.popFirst()
        sendFirstQueuedRequest()
        return completion(outcome)
      }
      state.queueConnection?.cancel()
      state.failoverCount += 1
      // A failure on a reused connection is not counted, because the server may just have closed
      // the idle connection.
      let failures = isReused ? failures : failures + 1
      if failures < servers.count { return sendFirstQueuedRequest(failures: failures) }
      var failed = exchange(&state.queue, with: Deque())
      while let queued = failed.popFirst() { queued.completion(outcome) }
    }
  }
}
