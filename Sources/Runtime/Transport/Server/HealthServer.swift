import Base
public import EventLoop
import HTTP
public import Linux

/// A component's health and metrics endpoints over plain HTTP, as kube-controller-manager and
/// kube-scheduler serve them.
public final class HealthServer {
  private let port: PlainHTTPServer

  /// Listens on `address`. `notReadyReasons` returns the reasons why the component is not ready.
  /// `staticPages` has the responses for additional paths.
  public init(
    on address: SocketAddress, loop: EventLoop, logger: Logger, staticPages: [String: String] = [:],
    metrics: @escaping () -> String, notReadyReasons: @escaping () -> [String]
  ) throws(Errno) {
    port = try PlainHTTPServer(on: address, loop: loop, logger: logger) { request in
      guard request.method == "GET" else {
        return Self.makeTextResponse(.methodNotAllowed, "Method Not Allowed\n")
      }
      switch request.path.text {
      case "/metrics": return Self.makeTextResponse(.ok, metrics())
      case "/healthz", "/livez": return Self.makeTextResponse(.ok, "ok")
      case "/readyz":
        let lines = notReadyReasons().map { "[-]\($0)\n" }
        if lines.isEmpty { return Self.makeTextResponse(.ok, "ok") }
        return Self.makeTextResponse(.internalServerError, lines.joined() + "readyz check failed\n")
      case let path:
        return staticPages[path].map { Self.makeTextResponse(.ok, $0) }
          ?? Self.makeTextResponse(.notFound, "404 page not found\n")
      }
    }
  }

  /// The listening address, with the port that the kernel chose if 0 was requested.
  public var address: SocketAddress { port.address }

  public func close() { port.close() }

  private static func makeTextResponse(_ status: StatusCode, _ body: String)
    -> PlainHTTPServer.Response
  {
    PlainHTTPServer.Response(
      status, ["content-type": "text/plain; version=0.0.4; charset=utf-8"], body)
  }
}
