public import Base
import CommandKit
public import EventLoop
public import KubeClient
import Linux

extension FlagSet {
  public mutating func declareAddOnProcessFlags() {
    declareAPIAccessFlags()
    declareLogLevel()
  }
}

/// Runs an add-on's process. Its state is in API objects, so any signal may terminate it safely.
///
/// `start` returns the object that does the work. This function returns only if the start fails.
public func runAddOnProcess(
  _ name: String, _ values: FlagValues, start: (APIClient, EventLoop, Logger) throws -> AnyObject
) -> Int32 {
  runDaemon(name) {
    let loop = try EventLoop()
    try loop.respondToLivenessProbes()
    Signal.pipe.ignore()
    let logger = Logger(name, minimum: try values.logLevel())
    try SelectedCluster(values).requireWritable()
    let worker = try start(values.apiClient(loop: loop), loop, logger)
    withExtendedLifetime(worker) { loop.run() }
  }
}
