import Base
public import EventLoop
public import HTTP
public import Linux

/// A plain HTTP server that responds to each request immediately with a short page.
public final class PlainHTTPServer {
  private let pages: PlainHTTPResponder
  private let server: HTTPServer
  /// The listening address, with the port that the kernel chose if 0 was requested.
  public let address: SocketAddress

  public struct Response {
    fileprivate let status: StatusCode
    fileprivate let fields: HeaderFields
    fileprivate let body: String

    public init(_ status: StatusCode, _ fields: HeaderFields, _ body: String) {
      (self.status, self.fields, self.body) = (status, fields, body)
    }
  }

  public init(
    on address: SocketAddress, limits: HTTPServerLimits = HTTPServerLimits(), loop: EventLoop,
    logger: Logger, page: @escaping (HTTPRequest) -> Response
  ) throws(Errno) {
    pages = PlainHTTPResponder(page)
    server = HTTPServer(loop: loop, delegate: pages, logger: logger, limits: limits)
    pages.server = server
    do {
      self.address = try server.listen(on: address, settings: ChannelSettings(tls: nil))
    } catch {
      server.close()
      throw error
    }
  }

  public func close() { server.close() }
}

private final class PlainHTTPResponder: PlainHTTPDelegate {
  private let page: (HTTPRequest) -> PlainHTTPServer.Response
  weak var server: HTTPServer?

  init(_ page: @escaping (HTTPRequest) -> PlainHTTPServer.Response) {
    self.page = page
  }

  func received(_ request: HTTPRequest, on stream: HTTPStreamID) {
    let page = page(request)
    server?.respond(page.status, page.fields, body: Bytes(page.body), on: stream)
  }

  func requestClosed(on stream: HTTPStreamID) {
    // Responses are sent immediately, so there is no state to release.
  }

  var grpcRejectionMessage: String { "this port serves health and metrics only" }
}
