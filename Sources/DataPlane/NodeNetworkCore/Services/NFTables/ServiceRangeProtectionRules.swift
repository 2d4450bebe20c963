import Netlink

/// The rules that prevent host ports from intercepting traffic to the Service CIDR. Both backends
/// need them.
///
/// The DNS server's address is local to the host, and with IPVS the entire CIDR is. A host port 53
/// of a pod or of Docker would therefore also capture that port on these addresses. A connection's
/// destination is translated only once, so these rules run first and translate it to itself.
enum ServiceRangeProtectionRules {
  /// Runs before the host port chains, which have priority -100.
  static let priority: Int32 = -110

  static func setsAndChains(_ network: NodeNetworkSettings) -> NFTTableLayout {
    let claims: [NFTRule] = network.serviceRanges.map {
      [.within(.destinationAddress, $0), .keepDestination]
    }
    return NFTTableLayout(
      sets: [],
      chains: [
        NFTChain("claim-prerouting", .nat(.prerouting, priority: priority), rules: claims),
        NFTChain("claim-output", .nat(.output, priority: priority), rules: claims),
      ])
  }
}
