import Base
import Linux
import NodeNetworkCore

/// Writes the proxy's nftables table. In nftables mode, it is the entire backend. In IPVS mode, it
/// only rejects connections and performs source NAT for `IPVSBackend`.
final class NFTablesBackend: ProxyBackend {
  private var plan: NFTablesPlan
  private var writer: NFTableWriter

  init(_ network: NodeNetworkSettings, mode: ProxyMode) throws(ProxyFailure) {
    plan = NFTablesPlan(network, mode: mode)
    writer = try Self.makeWriter(network.family, for: mode)
  }

  static func removeTable(_ family: IPFamily, mode: ProxyMode) throws(ProxyFailure) {
    var writer = try makeWriter(family, for: mode)
    try mapErrorToProxyFailure(to: "remove the nftables table \(writer.name)") {
      try writer.removeTable()
    }
  }

  func synchronize(with table: [Frontend: VirtualService], now: Instant) throws(ProxyFailure) -> Int
  {
    let elements = plan.resetToTable(table)
    return try mapErrorToProxyFailure(to: "write the nftables table \(writer.name)") {
      try writer.synchronize(plan.layout, elements: elements)
    }
  }

  func apply(_ changes: [ServiceTableChange], now: Instant) throws(ProxyFailure) {
    try mapErrorToProxyFailure(to: "update the nftables table \(writer.name)") {
      _ = try writer.commit(plan.apply(changes))
    }
  }

  /// Always nil. Endpoints need no draining, because conntrack preserves their open connections.
  var nextDue: Instant? { nil }

  func mayHaveDrifted() throws(ProxyFailure) -> Bool {
    try mapErrorToProxyFailure(to: "check nftables for changes") { try writer.mayHaveDrifted() }
  }

  private static func makeWriter(_ family: IPFamily, for mode: ProxyMode) throws(ProxyFailure)
    -> NFTableWriter
  {
    try mapErrorToProxyFailure(to: "access nftables") {
      try NFTableWriter(table: NFTablesPlan.tableName(for: mode), family: family)
    }
  }
}
