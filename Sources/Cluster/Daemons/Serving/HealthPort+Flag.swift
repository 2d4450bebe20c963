import CommandKit
import EventLoop
import Linux
import Transport

extension HealthPort {
  /// Listens where `--metrics-address` says, and names that flag if it cannot.
  convenience init(
    metricsAddress address: SocketAddress, loop: EventLoop, logger: Logger,
    metrics: @escaping () -> String, obstacles: @escaping () -> [String]
  ) throws(BadFlag) {
    do {
      try self.init(on: address, loop: loop, logger: logger, metrics: metrics, obstacles: obstacles)
    } catch {
      throw BadFlag("--metrics-address: cannot listen on \(address): \(error)")
    }
  }
}
