import Base
import EventLoop
import HTTP
import JSON
import Linux
import NetworkModel
import NodeNetworkCore
import Objects
import Transport

/// Serves each Service's `healthCheckNodePort`, at all addresses of the node.
final class HealthCheckPorts {
  private let loop: EventLoop
  private let logger: Logger
  private let isProxyReady: () -> Bool
  private var checks: NodePortHealthChecks
  private var ports: [ServiceName: PlainHTTPServer] = [:]
  private var isRetryScheduled = false

  private static let retryDelay = Duration.seconds(5)
  /// Low limits, because unauthenticated clients must not use up descriptors or memory.
  static var limits: HTTPServerLimits {
    var limits = HTTPServerLimits()
    (limits.connectionsMax, limits.bodyBytesMax) = (128, 4096)
    return limits
  }

  init(node: String, loop: EventLoop, logger: Logger, isProxyReady: @escaping () -> Bool) {
    (self.loop, self.logger, self.isProxyReady) = (loop, logger, isProxyReady)
    checks = NodePortHealthChecks(node: node)
  }

  func apply(_ changes: [NetworkChange]) {
    let before = checks.ports
    checks.apply(changes)
    if checks.ports != before { updateListeners() }
  }

  private func updateListeners() {
    for (service, port) in ports where checks.ports[service] != port.address.port {
      ports.removeValue(forKey: service)?.close()
    }
    for (service, number) in checks.ports where ports[service] == nil {
      do {
        ports[service] = try PlainHTTPServer(
          on: SocketAddress(.anyV4, port: number), limits: Self.limits, loop: loop, logger: logger
        ) { [self] _ in healthPage(of: service) }
      } catch {
        logger.warn(
          "failed to listen on the healthCheckNodePort of a Service",
          ["service": service, "port": number, "error": error])
        scheduleListenRetry()
      }
    }
  }

  private func scheduleListenRetry() {
    guard !isRetryScheduled else { return }
    isRetryScheduled = true
    _ = loop.schedule(after: Self.retryDelay) { [self] in
      isRetryScheduled = false
      updateListeners()
    }
  }

  private func healthPage(of service: ServiceName) -> PlainHTTPServer.Response {
    let count = checks.endpointCount(of: service)
    return PlainHTTPServer.Response(
      count > 0 && isProxyReady() ? .ok : .serviceUnavailable,
      ["content-type": "application/json", "x-load-balancing-endpoint-weight": Bytes("\(count)")],
      checks.responseBody(of: service, isProxyReady: isProxyReady()).text() + "\n")
  }
}
