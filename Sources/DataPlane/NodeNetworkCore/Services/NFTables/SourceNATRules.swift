import Netlink

/// The rules that give a client the node's address wherever the endpoint's answer might otherwise
/// bypass this node, which has to translate it back. Both back ends need them.
///
/// They know a Service's connections by what conntrack remembers, so no packet is marked.
enum SourceNATRules {
  /// The frontends whose clients keep their addresses.
  static let preservingSource = NFTSet("keeping-clients", key: FrontendKey.current)
  /// The other node ports and external addresses. Even pods are hidden there, since they may have
  /// come from another node.
  static let masquerading = NFTSet("hiding-clients", key: FrontendKey.current)
  /// A rule cannot compare two fields. So it notes the pair "source . source" here, and then looks
  /// "source . destination" up: that finds a pod that was sent to itself.
  private static let hairpinPairs = NFTSet(
    "hairpin", key: [.sourceAddress, .destinationAddress], capacity: 65536, isDynamic: true)

  /// The first chain that translates a source has the last word, and most stand at 100.
  static let priority: Int32 = 90

  static func layout(_ network: NodeNetwork) -> NFTLayout {
    // Toward a pod, masquerading would pick the link-local address of the pod's gateway.
    let masqueradeChain = NFTChain(
      "hide-client",
      rules: [
        [.destinationIsLocal, .accept],
        [
          .within(.destinationAddress, network.clusterRange),
          .translateSource(to: network.nodeAddress),
        ],
        [.masquerade],
      ])
    let hairpin: NFTRule = [
      .within(.sourceAddress, network.clusterRange),
      .updateElement([.sourceAddress, .sourceAddress], in: hairpinPairs, seconds: 10),
      .isMember(hairpinPairs.key, in: hairpinPairs), .goto(masqueradeChain.name),
    ]
    let preserveChain = NFTChain("keep-client", rules: [hairpin])

    var rules = FrontendKey.rules(originallyIn: preservingSource, .goto(preserveChain.name))
    rules += FrontendKey.rules(originallyIn: masquerading, .goto(masqueradeChain.name))
    for range in network.serviceRanges {
      let toClusterIP = NFTStatement.within(.originalAddress, range)
      rules.append([
        toClusterIP, .outside(.sourceAddress, network.clusterRange), .goto(masqueradeChain.name),
      ])
      rules.append([toClusterIP, .goto(preserveChain.name)])
    }
    let entry = NFTChain("nat-postrouting", .nat(.postrouting, priority: priority), rules: rules)
    return NFTLayout(
      sets: [preservingSource, masquerading, hairpinPairs],
      chains: [masqueradeChain, preserveChain, entry])
  }
}
