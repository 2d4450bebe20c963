public import Base
public import EventLoop
public import HTTP
public import Linux

/// What comes of a request whose response is read as it arrives.
public enum HTTPStreamEvent: Sendable {
  case head(StatusCode, HeaderFields)
  case body(Bytes)
  /// The response is whole: the last event.
  case end
  /// There is no response, or no more of it: the last event.
  case failed(HTTPClientError)
}

/// One request over HTTP/1.1, whose response may last as long as it likes: a log that is followed.
/// `HTTPClient` gathers such a response whole, and `HTTPDownload` reads it by calls that block.
///
///     connecting -> head -> body ... -> end
///
/// On the loop's thread only.
public final class HTTPStream {
  private let loop: EventLoop
  private var handler: ((HTTPStreamEvent) -> Void)?
  private var request = ByteBuffer()
  private var parser = HTTP1Parser(role: .client)
  private var dialer: Dialer?
  private var channel: Channel?
  private var timer: LoopTimer?
  private var isPaused = false
  /// Has the connection once the server has switched protocols.
  private var successor: (any ChannelDelegate)?

  /// Where a request goes, and as whom the server has to prove itself.
  public struct Target: Sendable {
    public let endpoint: Endpoint
    /// The server's certificate must bear this name.
    public let serverName: String
    /// `/path?query`.
    public let path: Bytes
    /// `host` is added where it is missing. Without a `connection` among them, the connection ends
    /// with the answer.
    public let fields: HeaderFields

    public init(
      address: SocketAddress, serverName: String, path: Bytes, fields: HeaderFields = HeaderFields()
    ) {
      self.init(
        endpoint: Endpoint(host: address.host.description, port: address.port),
        serverName: serverName, path: path, fields: fields)
    }

    public init(endpoint: Endpoint, serverName: String, path: Bytes, fields: HeaderFields) {
      self.endpoint = endpoint
      self.serverName = serverName
      self.path = path
      self.fields = fields
    }

    init(_ url: URL, fields: HeaderFields) {
      endpoint = Endpoint(host: url.host, port: url.effectivePort ?? 80)
      serverName = url.host
      path = Bytes(url.target)
      self.fields = fields.withHost(url.authority)
    }
  }

  /// Begins to connect and sends the request. `handler` runs on the loop, never
  /// within this call; the stream lives until its last event, or until `cancel`.
  ///
  /// - Parameters:
  ///   - method: in upper case.
  ///   - target: where to connect, and what to ask for.
  ///   - body: the whole body of the request.
  ///   - settings: with TLS where they have a context.
  ///   - loop: on whose thread the caller is.
  ///   - headTimeout: from now to the response's head; nothing limits what follows.
  ///   - handler: gets what comes of it.
  public init(
    _ method: Bytes, _ target: Target, body: Bytes = Bytes(), settings: ChannelSettings,
    loop: EventLoop, headTimeout: Duration, handler: @escaping (HTTPStreamEvent) -> Void
  ) {
    loop.preconditionOnLoop()
    self.loop = loop
    self.handler = handler
    parser.nextResponseHasNoBody = method == "HEAD"
    var fields = target.fields.withHost(target.endpoint.description)
    if fields["connection"] == nil { fields.append("connection", "close") }
    // Methods that define a body tell its length also where it is empty (RFC 9110 §8.6).
    if !body.isEmpty || ["POST", "PUT", "PATCH"].contains(method) {
      fields.append("content-length", Bytes(String(body.count)))
    }
    HTTP1Writer.writeRequest(method: method, target: target.path, fields, into: &request)
    request.write(body)
    timer = loop.schedule(after: headTimeout) { [self] in finish(.failed(.timedOut)) }
    dialer = Dialer(
      target.endpoint, serverName: target.serverName, loop: loop, settings: settings
    ) { [self] in
      self
    } completion: { [self] outcome in
      dialer = nil
      if case .failure(let error) = outcome { finish(.failed(.unreachable(error))) }
    }
  }

  /// Delivers no more until `resume`, and so keeps the server from sending; what was read in this
  /// turn still comes.
  public func pause() {
    isPaused = true
    channel?.pauseReading()
  }

  public func resume() {
    isPaused = false
    channel?.resumeReading()
  }

  /// Gives the connection to `delegate`, which hears `opened` within this call. It is for the
  /// handler of a head with status 101, which then gets no further event.
  public func handOver(to delegate: any ChannelDelegate) {
    guard let channel else { preconditionFailure("a head comes over a connection") }
    self.channel = nil
    successor = delegate
    // The new protocol's first bytes may have come in one read with the head.
    handler = { [unowned channel] event in
      if case .body(let bytes) = event { delegate.received(bytes, on: channel) }
    }
    delegate.opened(channel)
  }

  /// Ends it without a further event.
  public func cancel() {
    loop.preconditionOnLoop()
    handler = nil
    release()
  }

  private func finish(_ last: HTTPStreamEvent) {
    guard let handler else { return }
    self.handler = nil
    release()
    handler(last)
  }

  private func release() {
    if let timer { loop.cancel(timer) }
    timer = nil
    dialer?.cancel()
    dialer = nil
    channel?.abort()
    channel = nil
  }

  private func handle(_ events: [HTTP1Event]) {
    for event in events {
      switch event {
      case .response(let head):
        if let timer { loop.cancel(timer) }
        timer = nil
        handler?(.head(head.status, head.fields))
      case .body(let bytes): handler?(.body(bytes))
      case .end: finish(.end)
      case .failed(.truncated): finish(.failed(.cutShort(.peer)))
      case .failed(let error): finish(.failed(.broken(error)))
      case .request: preconditionFailure("a client's parser reads responses")
      }
    }
  }
}

extension HTTPStream: ChannelDelegate {
  public func opened(_ channel: Channel) {
    guard handler != nil else { return channel.abort() }
    self.channel = channel
    if isPaused { channel.pauseReading() }
    channel.write(&request)
  }

  public func received(_ bytes: Bytes, on channel: Channel) {
    var events: [HTTP1Event] = []
    parser.receive(bytes, into: &events)
    handle(events)
  }

  public func peerClosed(_ channel: Channel) {
    if let successor { return successor.peerClosed(channel) }
    // A body may last until the end.
    var events: [HTTP1Event] = []
    parser.receiveEnd(into: &events)
    handle(events)
    finish(.failed(.cutShort(.peer)))
  }

  public func congestionChanged(_ channel: Channel) { successor?.congestionChanged(channel) }

  public func closed(_ channel: Channel, because reason: ChannelCloseReason) {
    self.channel = nil
    finish(.failed(.cutShort(reason)))
    successor?.closed(channel, because: reason)
  }
}

extension HeaderFields {
  fileprivate func withHost(_ host: String) -> HeaderFields {
    self["host"] == nil ? HeaderFields([HeaderField("host", Bytes(host))] + self) : self
  }
}
