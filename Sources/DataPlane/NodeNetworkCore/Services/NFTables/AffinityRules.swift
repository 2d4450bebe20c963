import Netlink

/// The nftables rules for session affinity.
///
/// The kernel stores each client's endpoint address, and checks for each new connection that the
/// frontend still has that endpoint. Affinity therefore survives proxy restarts and changes to
/// other endpoints, and ends with the transaction that removes the endpoint.
///
/// A rule has no variable to pass the address from the first lookup to the second, and the packet
/// mark belongs to other programs. The packet's destination is used instead, because it is about to
/// be replaced anyway.
enum AffinityRules {
  /// The endpoints of frontends with affinity, by their address.
  static let endpoints = NFTSet(
    "affinity-endpoints", key: FrontendKey.current + [.destinationAddress],
    value: [.destinationAddress, .destinationPort])
  private static let clients = NFTSet(
    "affinity-clients", key: FrontendKey.current + [.sourceAddress], value: [.destinationAddress],
    capacity: 262_144, isDynamic: true)

  /// Sends a known client to its endpoint. Other packets continue unchanged.
  static let lookUpClient: NFTRule = [
    .rewriteDestination(clients.key, by: clients), .jump(check.name),
  ]

  private static let check = NFTChain(
    "check-endpoint",
    rules: [
      [
        .translateDestination(
          [.originalAddress, .transport, .destinationPort, .destinationAddress], by: endpoints)
      ], [.restoreDestination, .deleteElement(clients.key, in: clients)],
    ])

  static func frontendSet(seconds: UInt32) -> NFTSet {
    NFTSet("affinity-\(seconds)s", key: FrontendKey.current)
  }

  static func setsAndChains(timeouts: [UInt32]) -> NFTTableLayout {
    let rules = timeouts.flatMap { seconds in
      FrontendKey.rules(
        originallyIn: frontendSet(seconds: seconds),
        .updateElement(
          FrontendKey.original + [.sourceAddress], value: clients.value, in: clients,
          seconds: seconds))
    }
    let remember = NFTChain("remember-endpoint", rules: rules)
    // Run just before source NAT, when a packet already has its endpoint as the destination and
    // still has its client as the source.
    let priority = SourceNATRules.priority - 1
    let entry: NFTRule = [.goto(remember.name)]
    return NFTTableLayout(
      sets: [endpoints, clients] + timeouts.map(frontendSet),
      chains: [
        check, remember,
        NFTChain("affinity-input", .nat(.input, priority: priority), rules: [entry]),
        NFTChain("affinity-postrouting", .nat(.postrouting, priority: priority), rules: [entry]),
      ])
  }
}
