public import Base
public import EventLoop
public import HTTP

/// Sends requests one after the other over one HTTP/1.1 connection that it keeps, to any of several
/// servers that are all alike.
///
/// A request that gets no answer, or 503, goes to the next server, so it must bear being repeated.
/// The caller bounds how many wait. Every verb is for the loop's thread.
public final class KeptHTTPClient {
  public typealias Outcome = Result<HTTPResponse, HTTPClientError>

  /// The first is the one in use.
  private var servers: [Endpoint]
  private let serverName: String?
  private let loop: EventLoop
  private let settings: ChannelSettings
  private let timeout: Duration
  /// The first is under way.
  private var requests = Deque<Request>()
  private var connection: KeptConnection?
  private var timer: LoopTimer?

  private struct Request {
    let method: Bytes
    let target: String
    let fields: HeaderFields
    let body: Bytes
    let completion: (Outcome) -> Void
  }

  /// Each server has `timeout` for an answer. Nothing is dialled before the first request.
  /// With `serverName`, certificates must bear that in place of the server's host.
  public init(
    servers: [Endpoint], serverName: String? = nil, loop: EventLoop, settings: ChannelSettings,
    timeout: Duration
  ) {
    precondition(!servers.isEmpty, "a client needs a server")
    self.servers = servers
    self.serverName = serverName
    self.loop = loop
    self.settings = settings
    self.timeout = timeout
  }

  /// Sends a request other than HEAD. `completion` runs once, never within this call.
  public func send(
    _ method: Bytes, _ target: String, fields: HeaderFields = HeaderFields(), body: Bytes = Bytes(),
    completion: @escaping (Outcome) -> Void
  ) {
    loop.preconditionOnLoop()
    requests.append(
      Request(method: method, target: target, fields: fields, body: body, completion: completion))
    if requests.count == 1 { sendFirst() }
  }

  /// Hangs up. Requests that wait are never completed.
  public func close() {
    requests.removeAll()
    cancelTimer()
    connection?.close()
  }

  private func sendFirst() {
    // A server may close an idle connection just now, and is then tried once more.
    attempt(retries: servers.count - (connection?.isUsable == true ? 0 : 1))
  }

  private func attempt(retries: Int) {
    guard let request = requests.first else { return }
    if connection?.isUsable != true {
      connection = KeptConnection(to: servers[0], named: serverName, loop: loop, settings: settings)
    }
    var fields = request.fields
    fields.append("host", Bytes(servers[0].description))
    fields.append("content-length", Bytes(String(request.body.count)))
    var message = ByteBuffer()
    HTTP1Writer.writeRequest(
      method: request.method, target: Bytes(request.target), fields, into: &message)
    message.write(request.body)
    timer = loop.schedule(after: timeout) { [self] in connection?.fail(.timedOut) }
    connection?.send(message.take()) { [self] in ended($0, retries: retries) }
  }

  private func ended(_ outcome: Outcome, retries: Int) {
    cancelTimer()
    if case .success(let response) = outcome, response.status.rawValue != 503 {
      let answered = requests.popFirst()
      sendFirst()
      answered?.completion(outcome)
      return
    }
    connection?.close()
    servers.append(servers.removeFirst())
    if retries > 0 { return attempt(retries: retries - 1) }
    // No server serves. Those behind need not each wait for that in their turn.
    var failed = requests
    requests.removeAll()
    while let request = failed.popFirst() { request.completion(outcome) }
  }

  private func cancelTimer() {
    if let timer { loop.cancel(timer) }
    timer = nil
  }
}
