import Base
public import EventLoop
import NetworkModel
public import NodeNetworkCore
public import StoreClient

/// The part of LoadBalancer Services that runs on each node, in the proxy process. It creates no
/// socket, timer or store key until a Service needs one. All methods must be called on the event
/// loop's thread.
public final class LoadBalancerNodeComponent {
  private let node: String
  private let client: StoreClient?
  private let loop: EventLoop
  private let logger: Logger
  private let healthPorts: HealthCheckPorts
  private var records: [IPAddress: LoadBalancerAddressRecord] = [:]
  private var announcer: AnnouncerRunner?
  private var mayAnnounce = false
  private var bgpFamilies: Set<IPFamily> = []

  /// If `client` is nil, as when the proxy reads its records from a file, only health checks are
  /// served.
  public init(
    node: String, client: StoreClient?, loop: EventLoop, logger: Logger,
    isProxyReady: @escaping () -> Bool
  ) {
    (self.node, self.client, self.loop, self.logger) = (node, client, loop, logger)
    healthPorts = HealthCheckPorts(
      node: node, loop: loop, logger: logger, isProxyReady: isProxyReady)
  }

  public func apply(_ batch: NetworkChangeBatch) {
    healthPorts.apply(batch.changes)
    guard let balancers = batch.balancers else { return }
    records = balancers
    updateAnnouncer()
  }

  /// Allows announcing IPs. Call it once the Service rules are in the kernel, or traffic is lost.
  public func startAnnouncing() {
    guard !mayAnnounce else { return }
    mayAnnounce = true
    updateAnnouncer()
  }

  func setBGPFamilies(_ families: Set<IPFamily>) {
    bgpFamilies = families
    updateAnnouncer()
  }

  private func updateAnnouncer() {
    guard mayAnnounce, let client, !records.isEmpty else {
      announcer.take()?.close()
      return
    }
    announcer = announcer ?? AnnouncerRunner(node: node, client: client, loop: loop, logger: logger)
    announcer?.update(records, bgpFamilies: bgpFamilies)
  }
}
