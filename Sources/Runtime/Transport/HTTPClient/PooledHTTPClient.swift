public import Base
public import EventLoop
public import HTTP

/// Sends requests side by side, each over an HTTP/1.1 connection of its own, and keeps connections
/// for later requests to the same server.
///
/// A request is sent a second time only if a kept connection ends without a byte of an answer,
/// because a server may close an idle connection at any moment. Every verb is for the loop's
/// thread.
public final class PooledHTTPClient {
  public typealias Outcome = Result<HTTPResponse, HTTPClientError>

  private let loop: EventLoop
  private let settings: ChannelSettings
  /// The connection that was used last comes last.
  private var idle: [(server: Server, connection: KeptConnection, timer: LoopTimer)] = []
  private var isClosed = false

  public struct Server: Hashable, Sendable {
    /// This is dialled.
    public let endpoint: Endpoint
    /// The certificate must bear this name, and the `Host` field carries it.
    public let name: String

    public init(_ endpoint: Endpoint, named name: String) {
      self.endpoint = endpoint
      self.name = name
    }
  }

  public struct Request: Sendable {
    public var method: Bytes
    public var target: String
    /// The client adds `host` and `content-length`.
    public var fields = HeaderFields()
    public var body = Bytes()

    /// The method is in upper case, and is not HEAD.
    public init(_ method: Bytes, _ target: String) {
      self.method = method
      self.target = target
    }
  }

  private enum Bounds {
    static let idleCountMax = 64
    static let idleTime = Duration.seconds(60)
  }

  /// One request that is under way.
  private final class Flight {
    var connection: KeptConnection?
  }

  public init(loop: EventLoop, settings: ChannelSettings) {
    self.loop = loop
    self.settings = settings
  }

  /// `completion` runs once, never within this call. `timeout` counts from now to the answer's end.
  public func send(
    _ request: Request, to server: Server, timeout: Duration,
    completion: @escaping (Outcome) -> Void
  ) {
    loop.preconditionOnLoop()
    var fields = request.fields
    fields.append(
      "host", Bytes(Endpoint(host: server.name, port: server.endpoint.port).description))
    fields.append("content-length", Bytes(String(request.body.count)))
    var message = ByteBuffer()
    HTTP1Writer.writeRequest(
      method: request.method, target: Bytes(request.target), fields, into: &message)
    message.write(request.body)
    let flight = Flight()
    let timer = loop.schedule(after: timeout) { flight.connection?.fail(.timedOut) }
    send(message.take(), to: server, over: takeIdle(server), in: flight) { [loop] outcome in
      loop.cancel(timer)
      completion(outcome)
    }
  }

  /// Hangs up the idle connections, and keeps none from now on.
  public func close() {
    isClosed = true
    while !idle.isEmpty { removeIdle(at: 0).close() }
  }

  private func send(
    _ message: Bytes, to server: Server, over kept: KeptConnection?, in flight: Flight,
    completion: @escaping (Outcome) -> Void
  ) {
    let connection =
      kept
      ?? KeptConnection(to: server.endpoint, named: server.name, loop: loop, settings: settings)
    flight.connection = connection
    connection.send(message) { [self] outcome in
      if kept != nil, !connection.hasHeard, case .failure(.cutShort) = outcome {
        return send(message, to: server, over: nil, in: flight, completion: completion)
      }
      keep(connection, to: server)
      completion(outcome)
    }
  }

  private func takeIdle(_ server: Server) -> KeptConnection? {
    idle.lastIndex { $0.server == server && $0.connection.isUsable }.map(removeIdle)
  }

  private func keep(_ connection: KeptConnection, to server: Server) {
    guard connection.isUsable, !isClosed else { return connection.close() }
    if idle.count == Bounds.idleCountMax { removeIdle(at: 0).close() }
    let timer = loop.schedule(after: Bounds.idleTime) { [self] in
      idle.removeAll { $0.connection === connection }
      connection.close()
    }
    idle.append((server, connection, timer))
  }

  private func removeIdle(at index: Int) -> KeptConnection {
    let entry = idle.remove(at: index)
    loop.cancel(entry.timer)
    return entry.connection
  }
}
