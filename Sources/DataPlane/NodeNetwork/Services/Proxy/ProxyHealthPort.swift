import Base
public import EventLoop
import HTTP
import JSON
public import Linux
import Transport

/// kube-proxy's health port, 10256. External load balancers use it to decide whether to send
/// traffic to this node.
public final class ProxyHealthPort {
  private let address: SocketAddress
  private let proxy: ProxyProcess
  private let loop: EventLoop
  private let logger: Logger
  private var port: PlainHTTPServer?
  private var retry: LoopTimer?

  /// Services work without this port, so a failure is logged and retried.
  public init(on address: SocketAddress, for proxy: ProxyProcess, loop: EventLoop, logger: Logger) {
    (self.address, self.proxy, self.loop, self.logger) = (address, proxy, loop, logger)
    listen(isFirstAttempt: true)
  }

  public func close() {
    if let retry { loop.cancel(retry) }
    port.take()?.close()
  }

  private func listen(isFirstAttempt: Bool) {
    do {
      port = try PlainHTTPServer(
        on: address, limits: HealthCheckPorts.limits, loop: loop, logger: logger
      ) { [proxy] in Self.respond(to: $0, for: proxy) }
    } catch {
      if isFirstAttempt {
        logger.warn(
          "failed to listen on --healthz-bind-address; retrying",
          ["address": address, "error": error])
      }
      retry = loop.schedule(after: .seconds(5)) { [self] in listen(isFirstAttempt: false) }
    }
  }

  private static func respond(to request: HTTPRequest, for proxy: ProxyProcess)
    -> PlainHTTPServer.Response
  {
    guard request.path == "/healthz" || request.path == "/livez" else {
      return PlainHTTPServer.Response(
        .notFound, ["content-type": "text/plain"], "404 page not found\n")
    }
    let isHealthy = proxy.isForwarding
    let body: JSONValue = [
      "lastUpdated": .string(proxy.lastWriteTime.rfc3339),
      "currentTime": .string(Machine.wallTime().rfc3339), "healthy": .bool(isHealthy),
    ]
    return PlainHTTPServer.Response(
      isHealthy ? .ok : .serviceUnavailable, ["content-type": "application/json"], body.text())
  }
}
