public import Base
internal import Cryptography
internal import EventLoop
internal import HTTP

/// A connection of an `HTTPClient`, with at most one request in flight. Use it on the loop only.
public final class HTTPConnection {
  let server: HTTPClient.Server
  private(set) var isUsable = true
  /// Whether any part of the response to the last request has arrived.
  private(set) var hasReceivedBytes = false
  private let keepsAlive: Bool
  private let loop: EventLoop
  private var handler: ((HTTPStreamEvent) -> Void)?
  private var unsent = ByteBuffer()
  private var parser = HTTP1Parser(role: .client)
  private var head: HTTP1ResponseHead?
  private var dialer: Dialer?
  private var channel: Channel?
  private var timer: LoopTimer?
  private var isPaused = false
  /// The TLS context for the handshake with the server inside a proxy tunnel. Nil after the
  /// handshake, or if there is no tunnel.
  private var tunnelTLS: TLSContext?
  private var tunnelRequest: TunnelRequest?
  /// The proxy that forwards each request without a tunnel. It is set only for plain HTTP.
  private let forwardProxy: HTTPProxy?
  /// The receiver of the channel's events after the server has switched protocols.
  private var upgradeDelegate: (any ChannelDelegate)?

  init(to server: HTTPClient.Server, keepsAlive: Bool, loop: EventLoop, settings: ChannelSettings) {
    loop.preconditionOnLoop()
    self.server = server
    self.keepsAlive = keepsAlive
    self.loop = loop
    var (endpoint, settings) = (server.endpoint, settings)
    forwardProxy = settings.tls == nil ? server.proxy : nil
    if let proxy = server.proxy {
      (endpoint, tunnelTLS) = (HTTPClient.Server(proxy.url).endpoint, settings.tls.take())
    }
    dialer = Dialer(endpoint, serverName: server.name, loop: loop, settings: settings) {
      self
    } completion: { [self] outcome in
      dialer = nil
      if case .failure(let error) = outcome { finishRequest(.failed(.unreachable(error))) }
    }
  }

  func fetch(
    _ request: HTTPClient.Request, timeout: Duration, bodyBytesMax: Int,
    completion: @escaping (HTTPClient.Outcome) -> Void
  ) {
    var body = ByteBuffer()
    send(request, timeout: timeout) { [self] event in
      switch event {
      case .head: break
      case .body(let bytes) where body.count + bytes.count > bodyBytesMax:
        finishRequest(.failed(.bodyTooLarge(bytesMax: bodyBytesMax)))
      case .body(let bytes): body.write(bytes)
      case .end:
        guard let head else { preconditionFailure("a response begins with its head") }
        completion(.success(.init(status: head.status, fields: head.fields, body: body.take())))
      case .failed(let error): completion(.failure(error))
      }
    }
  }

  func stream(
    _ request: HTTPClient.Request, headTimeout: Duration,
    handler: @escaping (HTTPStreamEvent) -> Void
  ) {
    send(request, timeout: headTimeout) { [self] event in
      cancelTimer()
      handler(event)
    }
  }

  /// Stops reading until `resumeReading`. Bytes that were read in this loop iteration are still
  /// delivered.
  public func pauseReading() {
    isPaused = true
    channel?.pauseReading()
  }

  public func resumeReading() {
    isPaused = false
    channel?.resumeReading()
  }

  /// Transfers the connection to `delegate`, which receives `opened` within this call. Call it from
  /// the handler of a 101 response; that handler gets no further events.
  public func handOver(to delegate: any ChannelDelegate) {
    guard let channel else { preconditionFailure("a head comes over a connection") }
    self.channel = nil
    upgradeDelegate = delegate
    // The first bytes of the new protocol may have arrived in the same read as the response head.
    handler = { [unowned channel] event in
      if case .body(let bytes) = event { delegate.received(bytes, on: channel) }
    }
    delegate.opened(channel)
  }

  /// Closes the connection without a further event.
  public func cancel() {
    loop.preconditionOnLoop()
    isUsable = false
    handler = nil
    cancelTimer()
    let (dialer, channel) = (dialer.take(), channel.take())
    dialer?.cancel()
    channel?.abort()
  }

  private func send(
    _ request: HTTPClient.Request, timeout: Duration, handler: @escaping (HTTPStreamEvent) -> Void
  ) {
    self.handler = handler
    hasReceivedBytes = false
    parser.nextResponseHasNoBody = request.method == "HEAD"
    var fields = request.withDefaultHost(server.endpoint.description).fields
    if let value = forwardProxy?.authorization {
      fields.append("proxy-authorization", Bytes(value))
    }
    // A proxy needs the absolute URL (RFC 9112 §3.2.2).
    let origin = forwardProxy == nil ? "" : "http://" + (fields["host"]?.text ?? "")
    if !keepsAlive, fields["connection"] == nil { fields.append("connection", "close") }
    // Methods that define a body state its length even if it is empty (RFC 9110 §8.6).
    if !request.body.isEmpty || ["POST", "PUT", "PATCH"].contains(request.method) {
      fields.append("content-length", Bytes(String(request.body.count)))
    }
    HTTP1Writer.writeRequest(
      method: request.method, target: Bytes(origin + request.target), fields, into: &unsent)
    unsent.write(request.body)
    timer = loop.schedule(after: timeout) { [self] in finishRequest(.failed(.timedOut)) }
    if tunnelTLS == nil { channel?.write(&unsent) }
  }

  private func handleTunnelResponse(with bytes: Bytes, _ tls: TLSContext, on channel: Channel) {
    switch tunnelRequest?.receive(bytes) {
    case nil: break
    case .rejected(let status): finishRequest(.failed(.rejectedByProxy(status)))
    case .invalid(let error): finishRequest(.failed(.invalidResponse(error)))
    case .open:
      tunnelRequest = nil
      do throws(CryptoError) {
        channel.startTLS(try tls.makeSession(serverName: server.name))
      } catch {
        finishRequest(.failed(.unreachable(.channel(.crypto(error)))))
      }
    }
  }

  private func handle(_ events: [HTTP1Event]) {
    for (index, event) in events.enumerated() {
      switch event {
      case .response(let head) where forwardProxy != nil && head.status.rawValue == 407:
        finishRequest(.failed(.rejectedByProxy(head.status)))
      case .response(let head):
        self.head = head
        handler?(.head(head.status, head.fields))
      case .body(let bytes): handler?(.body(bytes))
      case .end:
        let isPersistent = head?.keepAlive == true
        finishRequest(.end, staysOpen: keepsAlive && isPersistent && index == events.count - 1)
      case .failed(.truncated): finishRequest(.failed(.truncated(.peer)))
      case .failed(let error): finishRequest(.failed(.invalidResponse(error)))
      case .request: preconditionFailure("a client's parser reads responses")
      }
    }
  }

  private func finishRequest(_ last: HTTPStreamEvent, staysOpen: Bool = false) {
    let handler = handler.take()
    if staysOpen { cancelTimer() } else { cancel() }
    handler?(last)
  }

  private func cancelTimer() {
    if let timer = timer.take() { loop.cancel(timer) }
  }
}

extension HTTPConnection: ChannelDelegate {
  public func opened(_ channel: Channel) {
    guard handler != nil else { return channel.abort() }
    // With a tunnel, `opened` is called twice: after connecting to the proxy, and after the TLS
    // handshake with the server.
    if exchange(&self.channel, with: channel) == nil, tunnelTLS != nil, let proxy = server.proxy {
      var request = ByteBuffer()
      tunnelRequest = TunnelRequest(to: "\(server.endpoint)", through: proxy, into: &request)
      return channel.write(&request)
    }
    tunnelTLS = nil
    if isPaused { channel.pauseReading() }
    channel.write(&unsent)
  }

  public func received(_ bytes: Bytes, on channel: Channel) {
    // Unsolicited bytes must not become the response to the next request.
    guard handler != nil else { return cancel() }
    if let tunnelTLS { return handleTunnelResponse(with: bytes, tunnelTLS, on: channel) }
    hasReceivedBytes = true
    var events: [HTTP1Event] = []
    parser.receive(bytes, into: &events)
    handle(events)
  }

  public func peerClosed(_ channel: Channel) {
    if let upgradeDelegate { return upgradeDelegate.peerClosed(channel) }
    isUsable = false
    // The end of the stream completes a body that has no declared length.
    var events: [HTTP1Event] = []
    parser.receiveEnd(into: &events)
    handle(events)
    finishRequest(.failed(.truncated(.peer)))
  }

  public func congestionChanged(_ channel: Channel) { upgradeDelegate?.congestionChanged(channel) }

  public func closed(_ channel: Channel, because reason: ChannelCloseReason) {
    // Some servers end a response that has no declared length by closing the connection without
    // close_notify. Go's client accepts that too.
    if keepsAlive, case .tls(.truncated) = reason { return peerClosed(channel) }
    self.channel = nil
    finishRequest(.failed(.truncated(reason)))
    upgradeDelegate?.closed(channel, because: reason)
  }
}
