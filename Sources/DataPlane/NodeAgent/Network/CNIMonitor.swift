import Base
import EventLoop
import Linux
import NodeAgentCore

/// Runs the periodic CNI operations of a node: STATUS, GC and CHECK. Use it on the loop's thread.
final class CNIMonitor {
  /// The reason why the network is not ready; nil if it is ready.
  private(set) var problem: String?
  var onChange: () -> Void = {}
  private let network: PodNetwork
  private let loop: EventLoop
  private let logger: Logger
  private let record: (PodEventRecord) -> Void
  /// The worker pool. It has two threads, so that a slow GC or CHECK does not delay STATUS.
  private let workers: WorkerPool
  private var timer: RepeatingTimer?
  /// When to run STATUS and maintenance next. Each time is nil while its operation is running.
  private var statusDue: Instant? = Machine.now()
  private var maintenanceDue: Instant? = Machine.now()

  /// The interval at which the kubelet polls the status of its runtime.
  private static let statusInterval = Duration.seconds(5)
  private static let maintenanceInterval = Duration.seconds(300)

  /// Blocks until the first STATUS call returns, so that a restart of the agent does not make the
  /// node NotReady.
  init(
    _ network: PodNetwork, loop: EventLoop, logger: Logger,
    record: @escaping (PodEventRecord) -> Void
  ) throws(Errno) {
    self.network = network
    self.loop = loop
    self.logger = logger
    self.record = record
    workers = try WorkerPool(threads: 2)
    problem = network.readinessProblem()
    timer = loop.scheduleRepeating(every: .seconds(1)) { [weak self] in
      self?.updateStatus()
      self?.runMaintenanceIfDue()
    }
  }

  func close() {
    timer?.cancel()
    onChange = {}
  }

  private func updateStatus() {
    guard let due = statusDue, problem != nil || due <= Machine.now() else { return }
    statusDue = nil
    loop.runInBackground(
      to: workers, { [network] in network.readinessProblem() },
      completion: { [self] current in
        statusDue = Machine.now() + Self.statusInterval
        guard current != problem else { return }
        problem = current
        logger.info("CNI network status changed", ["status": current ?? "ready"])
        onChange()
      })
  }

  private func runMaintenanceIfDue() {
    guard problem == nil, let due = maintenanceDue, due <= Machine.now() else { return }
    maintenanceDue = nil
    loop.runInBackground(
      to: workers, { [network] in network.runMaintenance() },
      completion: { [self] outcome in
        maintenanceDue = Machine.now() + Self.maintenanceInterval
        for failure in outcome.failures {
          logger.warn("periodic CNI operation failed", ["error": failure.message])
        }
        for warning in outcome.warnings { record(warning) }
      })
  }
}
