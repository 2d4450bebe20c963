import Base
public import CommandKit
import EventLoop
import KubeClient
import Linux
import Monitoring

extension Command {
  public static let monitor = Command(
    "monitor", summary: "Scrape and store metrics, and serve PromQL queries."
  ) {
    MonitorFlags.declared
  } runWithValues: { values in
    runDaemon("monitor") { try runMonitor(values) }
  }
}

private func runMonitor(_ values: FlagValues) throws {
  let settings = try MonitorFlags(values: values).settings()
  let logger = Logger("monitor", minimum: try values.logLevel())
  let loop = try EventLoop()
  try loop.respondToLivenessProbes()
  var isStopping = false
  let signals = try loop.handleTermination { isStopping = true }
  try Machine.raiseOpenFilesLimit()
  let client = try values.nonEmptyText("kubeconfig").map {
    try APIClient(kubeconfig: $0, loop: loop)
  }
  let monitor = try MonitoringServer(settings, client: client, loop: loop, logger: logger)
  for address in monitor.addresses { logger.info("serving", ["address": address]) }
  loop.run { isStopping }
  logger.info("shutting down")
  monitor.stop()
  signals.close()
}
