import Base
import NodeNetworkCore

/// Implements Services with nftables only.
final class NFTablesBackend: ProxyBackend {
  private let firewall: ServiceFirewall

  init(_ network: NodeNetworkSettings) throws(ProxyFailure) {
    firewall = try ServiceFirewall(network, mode: .nftables)
  }

  static func removeKernelState(_ family: IPFamily) throws(ProxyFailure) {
    try ServiceFirewall.removeTable(family, mode: .nftables)
  }

  func synchronize(
    with table: [Frontend: VirtualService], now: Instant
  ) throws(ProxyFailure) -> Int {
    try firewall.synchronize(with: table)
  }

  func apply(_ changes: [ServiceTableChange], now: Instant) throws(ProxyFailure) {
    try firewall.apply(changes)
  }

  /// Always nil. No draining is needed, because conntrack keeps open connections on their
  /// endpoints.
  var nextDue: Instant? { nil }

  func mayHaveDrifted() throws(ProxyFailure) -> Bool { try firewall.mayHaveDrifted() }
}
