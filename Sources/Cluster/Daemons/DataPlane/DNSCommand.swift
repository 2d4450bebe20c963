import Base
import ClusterCore
public import CommandKit
import EventLoop
import Linux
import NodeNetwork
import NodeNetworkCore
import Transport

extension Command {
  public static let dns = Command("dns", summary: "Run the node's DNS server.") {
    DNSFlags.declared
  } runWithValues: { values in
    runDaemon("dns") { try runDNSServer(values) }
  }
}

private func runDNSServer(_ values: FlagValues) throws {
  let settings = try DNSFlags(values: values).settings()
  let address = try values.socketAddress("metrics-address")
  let predecessor = try values.predecessorPID()
  let logger = Logger("dns", minimum: try values.logLevel())
  let loop = try EventLoop()
  try loop.respondToLivenessProbes()
  var isStopping = false
  let signals = try loop.handleTermination { isStopping = true }
  try Machine.raiseOpenFilesLimit()
  let server = try DNSServer(settings, loop: loop, worker: WorkerPool(threads: 1), logger: logger)
  let feed = try NetworkRecordSource(
    values.networkRecordOrigin(loop: loop), loop: loop, logger: logger
  ) {
    server.apply($0.changes)
  }
  if let predecessor {
    // The old server has newer records than the copy on disk, so it keeps serving until this server
    // has listed the current records.
    loop.run { isStopping || server.hasListed }
    if isStopping { return }
    try takeOverProcess(predecessor, at: SocketAddress(settings.address), by: server, loop: loop)
  } else {
    try server.listen(inheriting: nil)
    Privileges.dropCapabilities()
  }
  let port = try HealthServer.startListening(
    on: address, loop: loop, logger: logger, metrics: server.renderMetrics,
    notReadyReasons: { server.isReady ? [] : ["Services have not been loaded yet"] })
  logger.info(
    "serving", ["address": settings.address, "domain": settings.domain, "metrics": port.address])
  loop.run { isStopping }
  logger.info("shutting down")
  feed.close()
  server.close()
  port.close()
  signals.close()
}

/// Starts `server` on the address of the process `pid`, and stops that process. Returns after it
/// has exited, because it uses the metrics port until then.
private func takeOverProcess(
  _ pid: Int32, at address: SocketAddress, by server: DNSServer, loop: EventLoop
) throws {
  var hasExited = false
  do {
    let process = try ProcessDescriptor(pid: pid)
    let watcher = try ProcessWatcher(pid: pid, loop: loop) { hasExited = true }
    defer { watcher.cancel() }
    try server.listen(inheriting: try process.listeningSocket(at: address, of: pid))
    try process.signal(.terminate)
    Privileges.dropCapabilities()
    _ = loop.run(atMost: .seconds(10)) { hasExited }
  } catch let error as Errno {
    throw InvalidFlagError("--take-over: cannot replace the process \(pid): \(error)")
  }
}
