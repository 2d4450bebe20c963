import Netlink

/// The rules that keep host ports off the service range. Both back ends need them.
///
/// The name server's address counts as the host's own, and under IPVS the whole range does. So a
/// host port 53, be it a pod's or Docker's, would take that port there too. A connection's
/// destination is translated only once, and these rules come first and translate it into itself.
enum ClaimRules {
  /// The chains of host ports stand at -100.
  static let priority: Int32 = -110

  static func layout(_ network: NodeNetwork) -> NFTLayout {
    let claims: [NFTRule] = network.serviceRanges.map {
      [.within(.destinationAddress, $0), .keepDestination]
    }
    return NFTLayout(
      sets: [],
      chains: [
        NFTChain("claim-prerouting", .nat(.prerouting, priority: priority), rules: claims),
        NFTChain("claim-output", .nat(.output, priority: priority), rules: claims),
      ])
  }
}
