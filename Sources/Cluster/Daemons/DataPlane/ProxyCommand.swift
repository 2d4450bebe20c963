import Base
public import CommandKit
import EventLoop
import Linux
import NodeAgent
import NodeNetwork
import NodeNetworkCore
import Transport

extension Command {
  public static let proxy = Command(
    "proxy", summary: "Run the node's Service proxy (like kube-proxy)."
  ) {
    ProxyFlags.declared
  } runWithValues: { values in
    runDaemon("proxy") {
      if values.boolean("cleanup") {
        try ProxyKernelWriter.removeAllKernelState()
        try IngressServer.removeHAProxy()
        try BGPSpeaker.stopAndRemoveFiles()
      } else {
        try runProxy(values)
      }
    }
  }
}

private func runProxy(_ values: FlagValues) throws {
  let settings = try ProxyFlags(values: values).settings()
  let address = try values.socketAddress("metrics-address")
  let healthAddress =
    values.text("healthz-bind-address").isEmpty
    ? nil : try values.socketAddress("healthz-bind-address")
  let logger = Logger("proxy", minimum: try values.logLevel())
  let loop = try EventLoop()
  try loop.respondToLivenessProbes()
  let shutdown = GracefulShutdown(loop: loop) {
    logger.info("shutting down; the forwarding rules stay in place")
  }
  let signals = try loop.handleTermination { shutdown.begin() }
  let proxy = try ProxyProcess(
    settings, origin: values.networkRecordOrigin(loop: loop), loop: loop, logger: logger)
  let port = try HealthServer.startListening(
    on: address, loop: loop, logger: logger, constants: ["/proxyMode": proxy.mode.rawValue],
    metrics: { proxy.metricsPage }, notReadyReasons: { proxy.notReadyReasons })
  let socket = values.nonEmptyText("agent-dir").map {
    ProxyMetricsSocket(at: NodeDirectory($0).proxyMetricsSocket, loop: loop, logger: logger) {
      proxy.metricsPage + proxy.ingressMetricsPage
    }
  }
  let health = healthAddress.map { ProxyHealthPort(on: $0, for: proxy, loop: loop, logger: logger) }
  logger.info(
    "proxy started", ["node": settings.node, "mode": proxy.mode.rawValue, "metrics": port.address])
  shutdown.stop = proxy.stop
  loop.run()
  health?.close()
  socket?.close()
  port.close()
  signals.close()
}
