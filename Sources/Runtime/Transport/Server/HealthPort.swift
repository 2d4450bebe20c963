import Base
public import EventLoop
import HTTP
public import Linux

/// The pages of a component over plain HTTP, for a loopback address: health as
/// kube-controller-manager and kube-scheduler tell it, and metrics.
public final class HealthPort {
  private let pages: HealthPages
  private let server: HTTPServer
  /// Where it listens, with the port that the kernel chose if 0 was asked for.
  public let address: SocketAddress

  /// `obstacles` gives the reasons for which the component is not ready, and none once it is.
  public init(
    on address: SocketAddress, loop: EventLoop, logger: Logger,
    metrics: @escaping () -> String, obstacles: @escaping () -> [String]
  ) throws(Errno) {
    pages = HealthPages(metrics: metrics, obstacles: obstacles)
    server = HTTPServer(loop: loop, delegate: pages, logger: logger)
    pages.server = server
    self.address = try server.listen(on: address, settings: ChannelSettings(tls: nil))
  }

  public func close() {
    server.close()
  }
}

private final class HealthPages: HTTPServerDelegate {
  private let metrics: () -> String
  private let obstacles: () -> [String]
  weak var server: HTTPServer?

  init(metrics: @escaping () -> String, obstacles: @escaping () -> [String]) {
    self.metrics = metrics
    self.obstacles = obstacles
  }

  func received(_ request: HTTPRequest, on stream: HTTPStreamID) {
    guard request.method == "GET" else {
      return respond(.methodNotAllowed, "Method Not Allowed\n", on: stream)
    }
    switch request.path.text {
    case "/metrics": respond(.ok, metrics(), on: stream)
    case "/healthz", "/livez": respond(.ok, "ok", on: stream)
    case "/readyz":
      let lines = obstacles().map { "[-]\($0)\n" }
      if lines.isEmpty { return respond(.ok, "ok", on: stream) }
      respond(.internalServerError, lines.joined() + "readyz check failed\n", on: stream)
    default: respond(.notFound, "404 page not found\n", on: stream)
    }
  }

  private func respond(_ status: StatusCode, _ body: String, on stream: HTTPStreamID) {
    server?.respond(
      status, ["content-type": "text/plain; version=0.0.4; charset=utf-8"], body: Bytes(body),
      on: stream)
  }

  func requestClosed(on stream: HTTPStreamID) {
    // Answers are whole: nothing is kept for a request.
  }

  // MARK: - No calls

  func callOpened(
    _ call: GRPCRequest, on stream: HTTPStreamID, from peer: HTTPPeer
  ) -> CallAdmission {
    .refuse(GRPCStatus(.unimplemented, "this port serves health and metrics only"))
  }

  func callReceived(_ message: Bytes, on stream: HTTPStreamID, tag: UInt32) {}
  func callHalfClosed(on stream: HTTPStreamID, tag: UInt32) {}
  func callClosed(on stream: HTTPStreamID, tag: UInt32) {}
  func callWritable(on stream: HTTPStreamID, tag: UInt32) {}
}
