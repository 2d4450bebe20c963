import Base
public import EventLoop
public import HTTP
internal import Linux

/// The client for servers outside the cluster. It uses the proxy that the environment specifies,
/// and one connection for each request. `BlockingHTTPConnection` does the same for large bodies.
public struct ExternalHTTPClient: Sendable {
  public let proxies = HTTPProxySettings(environment: Machine.environmentValue)
  private let loop: EventLoop
  private let settings: ChannelSettings
  private let bodyBytesMax: Int

  /// A TLS context in `settings` should offer the protocol `http/1.1`, or none.
  public init(loop: EventLoop, settings: ChannelSettings, bodyBytesMax: Int = 16 << 20) {
    (self.loop, self.settings, self.bodyBytesMax) = (loop, settings, bodyBytesMax)
  }

  /// Sends a request once. A `server` replaces the URL's host and the environment's proxy. Call it
  /// on the loop. `completion` never runs within the call.
  public func send(
    _ request: ExternalRequest, to server: HTTPClient.Server? = nil, timeout: Duration,
    completion: @escaping (HTTPClient.Outcome) -> Void
  ) {
    var settings = settings
    let route: HTTPClient.Server
    do throws(HTTPClientError) {
      switch request.url.scheme {
      case "http": settings.tls = nil
      case "https" where settings.tls != nil: break
      default: throw .unsupportedScheme(request.url.scheme)
      }
      route = if let server { server } else { try self.server(of: request.url) }
    } catch {
      return loop.submitLocally { completion(.failure(error)) }
    }
    // With `keepsAlive`, the connection accepts a response that ends without a TLS close_notify.
    let connection = HTTPConnection(to: route, keepsAlive: true, loop: loop, settings: settings)
    connection.fetch(HTTPClient.Request(request), timeout: timeout, bodyBytesMax: bodyBytesMax) {
      connection.cancel()
      completion($0)
    }
  }

  /// Sends a request once and returns the response. Cancelling the task does not cancel the
  /// request.
  public func send(_ request: ExternalRequest, timeout: Duration) async throws(HTTPClientError)
    -> HTTPResponse
  {
    try await withCheckedContinuation {
      (continuation: CheckedContinuation<HTTPClient.Outcome, Never>) in
      loop.submit { send(request, timeout: timeout) { continuation.resume(returning: $0) } }
    }.get()
  }

  /// Sends a GET request, follows redirects, and retries if the status indicates a temporary
  /// failure.
  public func get(_ url: URL, fields: HeaderFields = [:], timeout: Duration) async throws
    -> HTTPResponse
  {
    var (request, retry) = (ExternalRequest("GET", url, fields: fields), RetryPolicy(retriesMax: 3))
    while true {
      let response = try await send(request, timeout: timeout)
      let requested = RetryPolicy.retryAfter(response.fields, now: Machine.wallTime())
      if let next = try request.redirected(by: response.status, fields: response.fields) {
        request = next
      } else if RetryPolicy.isTemporary(response.status),
        let delay = retry.nextDelay(atLeast: requested)
      {
        try await Task.sleep(for: delay)
      } else {
        return response
      }
    }
  }

  private func server(of url: URL) throws(HTTPClientError) -> HTTPClient.Server {
    do {
      return HTTPClient.Server(url, through: try proxies.proxy(for: url))
    } catch {
      throw .invalidProxy(error)
    }
  }
}

extension HTTPClient.Request {
  public init(_ request: ExternalRequest) {
    self.init(request.method, request.url.target, fields: request.fields, body: request.body)
  }
}
