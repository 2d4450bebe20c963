public import Base
public import Cryptography
internal import EventLoop
public import HTTP
public import Linux

/// A persistent HTTP/1.1 connection with blocking calls, for response bodies of any size.
///
/// One thread at a time may use it, and the thread may change between requests. The socket is read
/// only while a call waits, so a slow reader slows the server down.
public final class BlockingHTTPConnection: Sendable {
  private let loop: EventLoop
  private let shared: LoopBound<State>
  private let timeout: Duration
  private var state: State { shared.value }

  private final class State {
    let connection: HTTPConnection
    /// The events that the loop has produced and the caller has not read yet.
    var events = Deque<HTTPStreamEvent>()
    var isReading = false

    init(_ connection: HTTPConnection) {
      self.connection = connection
    }
  }

  /// Connects to the host and port of `url` when the first request is sent. `tls` is nil for plain
  /// HTTP. `timeout` limits each wait for data, not the complete response.
  public init(
    to url: URL, through proxy: HTTPProxy? = nil, tls: TLSContext?, timeout: Duration
  ) throws(Errno) {
    let loop = try EventLoop()
    let connection = HTTPConnection(
      to: .init(url, through: proxy), keepsAlive: true, loop: loop,
      settings: ChannelSettings(tls: tls))
    self.loop = loop
    self.timeout = timeout
    shared = LoopBound(State(connection), on: loop)
  }

  deinit {
    moveToCurrentThread()
    state.connection.cancel()
    // Run the pending work, because it retains the loop and would keep the loop's descriptors open.
    runOneIteration()
  }

  /// Whether the last response was read completely and the server has not closed the connection.
  public func isReusable() -> Bool {
    moveToCurrentThread()
    guard !state.isReading else { return false }
    runOneIteration()
    return state.connection.isUsable
  }

  /// Sends a request and waits for the status and header fields of the response.
  public func send(
    _ request: HTTPClient.Request
  ) throws(HTTPClientError) -> (status: StatusCode, fields: HeaderFields) {
    moveToCurrentThread()
    let state = state
    precondition(!state.isReading, "the previous response must be read first")
    guard state.connection.isUsable else { throw .truncated(.peer) }
    state.isReading = true
    state.connection.stream(request, headTimeout: timeout) { [unowned state] in
      state.events.append($0)
    }
    guard case .head(let status, let fields) = try waitForNextEvent() else {
      preconditionFailure("a response begins with its head")
    }
    return (status, fields)
  }

  /// Returns the next part of the response body, or nil at its end.
  public func readBodyChunk() throws(HTTPClientError) -> Bytes? {
    guard state.isReading else { return nil }
    if case .body(let bytes) = try waitForNextEvent() { return bytes }
    state.isReading = false
    return nil
  }

  private func waitForNextEvent() throws(HTTPClientError) -> HTTPStreamEvent {
    let state = state
    _ = loop.run(atMost: timeout) { !state.events.isEmpty }
    guard let event = state.events.popFirst() else { throw .timedOut }
    if case .failed(let error) = event { throw error }
    return event
  }

  private func moveToCurrentThread() { loop.run { true } }

  private func runOneIteration() {
    loop.stop()
    loop.run()
  }
}
