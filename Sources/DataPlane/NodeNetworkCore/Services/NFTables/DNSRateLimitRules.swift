import Base
import Netlink

/// The rule that rate-limits pods' queries to the DNS server. Both backends need it.
///
/// The server limits each namespace, but must read a query to drop it. That takes CPU time, and
/// once its socket's buffer is full, the kernel drops the queries of all pods.
enum DNSRateLimitRules {
  private static let clients = NFTSet(
    "dns-clients", key: [.sourceAddress], capacity: 65536, isDynamic: true)
  private static let servers = NFTSet(
    "dns-servers", key: [.destinationAddress], capacity: 65536, isDynamic: true)
  /// The queries per second of one pod that always pass.
  private static let reserve: UInt32 = 1000
  /// The additional queries per second that all pods share. It is above the DNS server's limit for
  /// one namespace, so that the server can detect and report a namespace that exceeds that limit.
  private static let shared = UInt32(2 * NameServer.queriesPerSecond)
  /// The burst size in packets: about a fifth of what the socket's buffer holds.
  private static let burst: UInt32 = 1000

  static func setsAndChains(_ network: NodeNetworkSettings) -> NFTTableLayout {
    let rule: NFTRule = [
      .within(.destinationAddress, IPRange(only: network.nameServer)), .transport(.udp),
      .destinationPort(53), .within(.sourceAddress, network.clusterRange),
      .exceeds(clients.key, perSecond: reserve, burst: burst, in: clients),
      .exceeds(servers.key, perSecond: shared, burst: burst, in: servers), .drop,
    ]
    return NFTTableLayout(
      sets: [clients, servers],
      chains: [NFTChain("dns-rate", .filter(.input, priority: 0), rules: [rule])])
  }
}
