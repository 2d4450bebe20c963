public import Base
public import Crypto
internal import EventLoop
public import HTTP
public import Linux

/// A blocking reader of `HTTPClient.stream`, for a GET whose body may have any size.
///
/// Every call blocks, and all belong on one thread. The socket is read only while a call waits, so
/// a slow reader slows the server down.
public final class HTTPDownload {
  private let loop: EventLoop
  private let inbox = Inbox()
  private let stream: HTTPConnection
  private let patience: Duration

  /// Keeps what one turn of the loop has read until it is asked for.
  private final class Inbox {
    var events = Deque<HTTPStreamEvent>()
  }

  /// Prepares the request. `tls` is nil for plain HTTP; `patience` bounds each silence of the
  /// server, not the whole download.
  public init(_ url: URL, fields: HeaderFields, tls: TLSContext?, patience: Duration) throws(Errno)
  {
    loop = try EventLoop()
    self.patience = patience
    let request = HTTPClient.Request("GET", url.target, fields: fields)
    stream = HTTPClient(loop: loop, settings: ChannelSettings(tls: tls)).stream(
      request.withDefaultHost(url.authority), to: .init(url), headTimeout: patience
    ) { [inbox] in inbox.events.append($0) }
  }

  deinit {
    stream.cancel()
    // Work that is left in the loop refers to the loop, and would keep its descriptors open.
    loop.stop()
    loop.run()
  }

  /// Sends the request and waits for the response's head. Call it once, before `read`.
  public func head() throws(HTTPClientError) -> (status: StatusCode, fields: HeaderFields) {
    guard case .head(let status, let fields) = try next() else {
      preconditionFailure("a response begins with its head")
    }
    return (status, fields)
  }

  /// The next part of the body, or nil at its end.
  public func read() throws(HTTPClientError) -> Bytes? {
    if case .body(let bytes) = try next() { bytes } else { nil }
  }

  private func next() throws(HTTPClientError) -> HTTPStreamEvent {
    _ = loop.run(atMost: patience) { !inbox.events.isEmpty }
    guard let event = inbox.events.popFirst() else { throw .timedOut }
    if case .failed(let error) = event { throw error }
    return event
  }
}
