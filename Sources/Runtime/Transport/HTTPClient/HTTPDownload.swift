public import Base
public import Crypto
internal import EventLoop
public import HTTP
public import Linux

/// One GET over HTTP/1.1 whose body is read part by part, so that it may have any size.
///
/// Every call blocks, and all belong on one thread. The socket is read only while a call waits, so
/// a slow reader slows the server down.
public final class HTTPDownload {
  private let loop: EventLoop
  private let inbox = Inbox()
  private let dialer: Dialer
  private let patience: Duration

  /// Prepares the request. `tls` is nil for plain HTTP; `patience` bounds each silence of the
  /// server, not the whole download.
  public init(_ url: URL, fields: HeaderFields, tls: TLSContext?, patience: Duration) throws(Errno)
  {
    loop = try EventLoop()
    self.patience = patience
    var all: HeaderFields = ["host": Bytes(url.authority), "connection": "close"]
    for field in fields { all.append(field) }
    HTTP1Writer.writeRequest(method: "GET", target: Bytes(url.target), all, into: &inbox.request)
    let endpoint = Endpoint(host: url.host, port: url.effectivePort ?? 80)
    dialer = Dialer(endpoint, loop: loop, settings: ChannelSettings(tls: tls)) { [inbox] in
      inbox
    } completion: { [inbox] outcome in
      if case .failure(let error) = outcome { inbox.failure = .unreachable(error) }
    }
  }

  deinit {
    dialer.cancel()
    inbox.channel?.abort()
    // Work that is left in the loop refers to the loop, and would keep its descriptors open.
    loop.stop()
    loop.run()
  }

  /// Sends the request and waits for the answer's head. Call it once, before `read`.
  public func head() throws(HTTPClientError) -> HTTP1ResponseHead {
    guard case .response(let head) = try next() else {
      preconditionFailure("a response begins with its head")
    }
    return head
  }

  /// The next part of the body, or nil at its end.
  public func read() throws(HTTPClientError) -> Bytes? {
    if case .body(let bytes) = try next() { bytes } else { nil }
  }

  private func next() throws(HTTPClientError) -> HTTP1Event {
    _ = loop.run(atMost: patience) { !inbox.events.isEmpty || inbox.failure != nil }
    guard let event = inbox.events.popFirst() else { throw inbox.failure ?? .timedOut }
    if case .failed(let error) = event {
      throw error == .truncated ? .cutShort(.peer) : .broken(error)
    }
    return event
  }
}

/// Keeps what one turn of the loop has read until it is asked for.
private final class Inbox: ChannelDelegate {
  var request = ByteBuffer()
  var events = Deque<HTTP1Event>()
  var failure: HTTPClientError?
  var channel: Channel?
  private var parser = HTTP1Parser(role: .client)

  func opened(_ channel: Channel) {
    self.channel = channel
    channel.write(&request)
  }

  func received(_ bytes: Bytes, on channel: Channel) {
    var parsed: [HTTP1Event] = []
    parser.receive(bytes, into: &parsed)
    for event in parsed { events.append(event) }
  }

  func peerClosed(_ channel: Channel) {
    var parsed: [HTTP1Event] = []
    parser.receiveEnd(into: &parsed)
    for event in parsed { events.append(event) }
    failure = .cutShort(.peer)
  }

  func congestionChanged(_ channel: Channel) {}

  func closed(_ channel: Channel, because reason: ChannelCloseReason) {
    self.channel = nil
    failure = failure ?? .cutShort(reason)
  }
}
