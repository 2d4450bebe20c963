import Base
import EventLoop
import HTTP
import Linux
import Transport

/// Serves all of the proxy's metrics to the node agent, on a Unix socket that only root can use.
/// The metrics port omits those that name Ingresses, because it requires no credentials.
final class ProxyMetricsSocket: PlainHTTPDelegate {
  private let page: () -> String
  private var server: HTTPServer?

  /// A failure is only logged, because the proxy must forward traffic without the metrics.
  init(at path: String, loop: EventLoop, logger: Logger, page: @escaping () -> String) {
    self.page = page
    let server = HTTPServer(loop: loop, delegate: self, logger: logger)
    self.server = server
    do throws(Errno) {
      try Files.makeDirectories(Files.directory(of: path))
      let socket = try Socket.listen(atPath: path)
      try Files.setMode(path, 0o600)
      try server.accept(from: socket, at: .anyV4, settings: ChannelSettings())
    } catch {
      logger.warn("cannot serve the Ingress metrics", ["socket": path, "error": "\(error)"])
    }
  }

  func close() { server.take()?.close() }

  func received(_ request: HTTPRequest, on stream: HTTPStreamID) {
    server?.respond(.ok, body: Bytes(page()), on: stream)
  }

  func requestClosed(on stream: HTTPStreamID) {}

  var grpcRejectionMessage: String { "this socket serves metrics only" }
}
