import ClusterCore
import CommandKit
import EventLoop
import Linux
import Transport

extension HealthServer {
  /// Listens on the address of `--metrics-address`. A default address that is in use is replaced by
  /// a free port, so that several copies can run on one host.
  static func startListening(
    on address: SocketAddress, isDefault: Bool = false, loop: EventLoop, logger: Logger,
    constants: [String: String] = [:], metrics: @escaping () -> String,
    notReadyReasons: @escaping () -> [String]
  ) throws(InvalidFlagError) -> HealthServer {
    do {
      return try HealthServer(
        on: address, loop: loop, logger: logger, staticPages: constants, metrics: metrics,
        notReadyReasons: notReadyReasons)
    } catch {
      guard isDefault, error == .addressInUse else {
        throw InvalidFlagError("--metrics-address: cannot listen on \(address): \(error)")
      }
    }
    let port = try startListening(
      on: SocketAddress(address.host, port: 0), loop: loop, logger: logger, constants: constants,
      metrics: metrics, notReadyReasons: notReadyReasons)
    logger.info(
      "the default metrics port is in use; using a free port",
      ["default": address, "metrics": port.address])
    return port
  }
}
