import Base
import NodeNetworkCore

/// Carries the traffic to Services by nftables alone.
final class NFTablesBackend: ProxyBackend {
  private let firewall: ServiceFirewall

  init(_ network: NodeNetwork) throws(ProxyFailure) {
    firewall = try ServiceFirewall(network, mode: .nftables)
  }

  static func remove(_ family: IPFamily) throws(ProxyFailure) {
    try ServiceFirewall.remove(family, mode: .nftables)
  }

  func synchronize(
    with table: [Frontend: VirtualService], now: Instant
  ) throws(ProxyFailure) -> Int {
    try firewall.synchronize(with: table)
  }

  func apply(_ changes: [TableChange], now: Instant) throws(ProxyFailure) {
    try firewall.apply(changes)
  }

  /// Nothing needs draining: conntrack keeps an open connection with its endpoint.
  var nextDue: Instant? { nil }

  func mayHaveDrifted() throws(ProxyFailure) -> Bool { try firewall.mayHaveDrifted() }
}
