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
  } run: { flags, arguments in
    runCommand(flags, arguments, environment: environmentVariables()) { values in
      runDaemon("monitor") { try runMonitor(values) }
    }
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
  let kubeconfig = values.text("kubeconfig")
  let client = kubeconfig.isEmpty ? nil : try APIClient(kubeconfig: kubeconfig, loop: loop)
  let monitor = try Monitor(settings, client: client, loop: loop, logger: logger)
  for address in monitor.addresses { logger.info("serving", ["address": address]) }
  loop.run { isStopping }
  logger.info("shutting down")
  monitor.stop()
  signals.close()
}
