import Netlink

/// The rules with which nftables keeps a client with its endpoint.
///
/// The kernel itself remembers the endpoint's address, and checks at each new connection that the
/// frontend still has it. So clients stay while the proxy restarts or other endpoints change, and
/// leave an endpoint with the very transaction that removes it.
///
/// A rule has no variable in which to carry the address from the first lookup to the second, and
/// the packet's mark belongs to other programs. The packet's destination serves instead, which is
/// about to be replaced anyway.
enum AffinityRules {
  /// The endpoints of frontends with affinity, by their address.
  static let endpoints = NFTSet(
    "affinity-endpoints", key: FrontendKey.current + [.destinationAddress],
    value: [.destinationAddress, .destinationPort])
  private static let clients = NFTSet(
    "affinity-clients", key: FrontendKey.current + [.sourceAddress], value: [.destinationAddress],
    capacity: 262_144, isDynamic: true)

  /// Sends a known client to its endpoint. Any other packet goes on as it came.
  static let lookUpClient: NFTRule = [
    .rewriteDestination(clients.key, by: clients), .jump(check.name),
  ]

  private static let check = NFTChain(
    "check-endpoint",
    rules: [
      [
        .translateDestination(
          [.originalAddress, .transport, .destinationPort, .destinationAddress], by: endpoints)
      ],
      [.restoreDestination, .deleteElement(clients.key, in: clients)],
    ])

  /// Declares the set of the frontends that remember their clients for this long.
  static func frontends(seconds: UInt32) -> NFTSet {
    NFTSet("affinity-\(seconds)s", key: FrontendKey.current)
  }

  static func layout(timeouts: [UInt32]) -> NFTLayout {
    let rules = timeouts.flatMap { seconds in
      FrontendKey.rules(
        originallyIn: frontends(seconds: seconds),
        .updateElement(
          FrontendKey.original + [.sourceAddress], value: clients.value, in: clients,
          seconds: seconds))
    }
    let remember = NFTChain("remember-endpoint", rules: rules)
    // At these two places a packet has its endpoint already, and still has its client's address.
    let priority = SourceNATRules.priority - 1
    let entry: NFTRule = [.goto(remember.name)]
    return NFTLayout(
      sets: [endpoints, clients] + timeouts.map(frontends),
      chains: [
        check, remember,
        NFTChain("affinity-input", .nat(.input, priority: priority), rules: [entry]),
        NFTChain("affinity-postrouting", .nat(.postrouting, priority: priority), rules: [entry]),
      ])
  }
}
