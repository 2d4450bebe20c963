public import Base
public import EventLoop
public import HTTP
internal import Linux

/// A whole response.
public struct HTTPResponse: Hashable, Sendable {
  public let status: StatusCode
  public let fields: HeaderFields
  public let body: Bytes
}

/// Why a request got no response.
public enum HTTPClientError: Error, Hashable, Sendable {
  case unreachable(DialError)
  /// Neither `http` nor `https`, or `https` without a TLS context.
  case unsupportedScheme(String)
  /// The response is no HTTP/1.1.
  case broken(HTTP1Error)
  /// The connection ended before the response was whole.
  case cutShort(ChannelCloseReason)
  case bodyTooLarge(bytesMax: Int)
  case timedOut
}

/// Plain requests: one over HTTP/1.1 and one connection each, for probes and the odd question.
public final class HTTPClient {
  private let loop: EventLoop
  private let settings: ChannelSettings
  private let bodyBytesMax: Int

  /// `settings` hold the TLS context for `https`; its protocols should name `http/1.1` or none.
  public init(loop: EventLoop, settings: ChannelSettings, bodyBytesMax: Int = 16 << 20) {
    self.loop = loop
    self.settings = settings
    self.bodyBytesMax = bodyBytesMax
  }

  /// Sends a request; `completion` runs once on the loop, never within this call.
  ///
  /// - Parameters:
  ///   - method: in upper case.
  ///   - url: `http://` or `https://`.
  ///   - fields: beside `content-length` and `connection`, which are added; so is `host` where it
  ///     is not among them.
  ///   - body: empty for none.
  ///   - timeout: from now to the whole response.
  ///   - completion: gets the response, of any status; redirects are not followed.
  public func send(
    _ method: Bytes = "GET", _ url: URL, fields: HeaderFields = HeaderFields(),
    body: Bytes = Bytes(), timeout: Duration,
    completion: @escaping (Result<HTTPResponse, HTTPClientError>) -> Void
  ) {
    loop.preconditionOnLoop()
    var channel = settings
    switch url.scheme {
    case "http": channel.tls = nil
    case "https" where channel.tls != nil: break
    default:
      let error = HTTPClientError.unsupportedScheme(url.scheme)
      return loop.submitLocally { completion(.failure(error)) }
    }
    let response = WholeResponse(bodyBytesMax: bodyBytesMax, loop: loop, completion: completion)
    response.timer = loop.schedule(after: timeout) { response.finish(.failure(.timedOut)) }
    response.stream = HTTPStream(
      method, HTTPStream.Target(url, fields: fields), body: body, settings: channel, loop: loop,
      headTimeout: timeout, handler: response.take)
  }
}

/// Gathers the parts of one response.
private final class WholeResponse {
  var stream: HTTPStream?
  var timer: LoopTimer?
  private let bodyBytesMax: Int
  private let loop: EventLoop
  private let completion: (Result<HTTPResponse, HTTPClientError>) -> Void
  private var head: (status: StatusCode, fields: HeaderFields)?
  private var body = ByteBuffer()

  init(
    bodyBytesMax: Int, loop: EventLoop,
    completion: @escaping (Result<HTTPResponse, HTTPClientError>) -> Void
  ) {
    self.bodyBytesMax = bodyBytesMax
    self.loop = loop
    self.completion = completion
  }

  func take(_ event: HTTPStreamEvent) {
    switch event {
    case .head(let status, let fields): head = (status, fields)
    case .body(let bytes) where body.count + bytes.count > bodyBytesMax:
      finish(.failure(.bodyTooLarge(bytesMax: bodyBytesMax)))
    case .body(let bytes): body.write(bytes)
    case .end:
      guard let head else { preconditionFailure("a response begins with its head") }
      finish(.success(HTTPResponse(status: head.status, fields: head.fields, body: body.take())))
    case .failed(let error): finish(.failure(error))
    }
  }

  /// Neither the timer nor the stream calls again afterwards.
  func finish(_ outcome: Result<HTTPResponse, HTTPClientError>) {
    if let timer = timer.take() { loop.cancel(timer) }
    stream.take()?.cancel()
    completion(outcome)
  }
}

/// The async face of `HTTPClient`, for tasks on any thread.
public struct AsyncHTTPClient: Sendable {
  private let loop: EventLoop
  private let client: LoopBound<HTTPClient>

  public init(loop: EventLoop, settings: ChannelSettings, bodyBytesMax: Int = 16 << 20) {
    self.loop = loop
    client = LoopBound(on: loop) {
      HTTPClient(loop: loop, settings: settings, bodyBytesMax: bodyBytesMax)
    }
  }

  /// Sends a request, see `HTTPClient.send`; a cancelled task still waits for the time-out at most.
  public func send(
    _ method: Bytes = "GET", _ url: URL, fields: HeaderFields = HeaderFields(),
    body: Bytes = Bytes(), timeout: Duration
  ) async throws(HTTPClientError) -> HTTPResponse {
    let outcome: Result<HTTPResponse, HTTPClientError> = await withCheckedContinuation {
      continuation in
      loop.submit {
        client.value.send(method, url, fields: fields, body: body, timeout: timeout) {
          continuation.resume(returning: $0)
        }
      }
    }
    return try outcome.get()
  }
}
