import Base
public import EventLoop
import HTTP
public import Linux

/// A component's health and metrics endpoints over plain HTTP, as kube-controller-manager and
/// kube-scheduler serve them.
public final class HealthPort {
  private let port: PlainHTTPPort

  /// Listens on `address`. `notReadyReasons` returns the reasons why the component is not ready.
  /// `staticPages` has the responses for additional paths.
  public init(
    on address: SocketAddress, loop: EventLoop, logger: Logger, staticPages: [String: String] = [:],
    metrics: @escaping () -> String, notReadyReasons: @escaping () -> [String]
  ) throws(Errno) {
    port = try PlainHTTPPort(on: address, loop: loop, logger: logger) { request in
      guard request.method == "GET" else {
        return Self.page(.methodNotAllowed, "Method Not Allowed\n")
      }
      switch request.path.text {
      case "/metrics": return Self.page(.ok, metrics())
      case "/healthz", "/livez": return Self.page(.ok, "ok")
      case "/readyz":
        let lines = notReadyReasons().map { "[-]\($0)\n" }
        if lines.isEmpty { return Self.page(.ok, "ok") }
        return Self.page(.internalServerError, lines.joined() + "readyz check failed\n")
      case let path:
        return staticPages[path].map { Self.page(.ok, $0) }
          ?? Self.page(.notFound, "404 page not found\n")
      }
    }
  }

  /// The listening address, with the port that the kernel chose if 0 was requested.
  public var address: SocketAddress { port.address }

  public func close() { port.close() }

  private static func page(_ status: StatusCode, _ body: String) -> PlainHTTPPort.Page {
    PlainHTTPPort.Page(status, ["content-type": "text/plain; version=0.0.4; charset=utf-8"], body)
  }
}
