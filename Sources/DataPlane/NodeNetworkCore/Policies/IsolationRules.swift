import Base
import Netlink
import NetworkModel

/// The nftables chains that check new connections of isolated pods against their policies.
///
/// They use the postrouting hook, because IPVS traffic never passes the forward hook. At that
/// point, the Service address has been translated to an endpoint, and the client address is not yet
/// masqueraded.
enum IsolationRules {
  /// Matches hairpin traffic, which a Service sends back to the same pod. A rule cannot compare two
  /// fields, so each element has an isolated pod's address twice.
  static let hairpin = NFTSet("selves", key: [.sourceAddress, .destinationAddress])

  /// The priorities of the egress and ingress chains, which run before source NAT (priority 90 and
  /// later). Two chains are needed, because `accept` ends a chain.
  private static let egressPriority: Int32 = 49
  private static let ingressPriority: Int32 = 50
  /// The priority of the input chain. It runs after IPVS (99), and after the rejection of ports
  /// that belong to no Service (101).
  private static let inputAfterServices: Int32 = 102

  /// The rules that accept neighbor solicitations and advertisements. Unlike ARP, these are IP
  /// packets, and an isolated pod needs them to find its gateway. Hosts discard those that a router
  /// has forwarded (RFC 4861 section 7.1).
  private static let neighbourDiscovery: [NFTRule] = [135, 136].map { [.icmpType($0), .accept] }

  static func isolatedPodSet(_ direction: NetworkPolicy.Direction) -> NFTSet {
    NFTSet("isolated-\(direction.rawValue)", key: [direction.selectedPodField])
  }

  static func setsAndChains(_ policies: [PolicyRules], family: IPFamily) -> NFTTableLayout {
    var layout = NFTTableLayout(
      sets: [hairpin, isolatedPodSet(.ingress), isolatedPodSet(.egress)],
      chains: [
        makeHookChain("leaving", .egress, .filter(.postrouting, priority: egressPriority)),
        makeHookChain("to-node", .egress, .filter(.input, priority: inputAfterServices)),
        makeHookChain("entering", .ingress, .filter(.postrouting, priority: ingressPriority)),
      ])
    for direction in NetworkPolicy.Direction.allCases {
      // Always accept traffic from the pod's own node, so that probes work.
      var rules: [NFTRule] = direction == .ingress ? [[.sourceIsLocal, .accept]] : []
      if family == .v6 { rules += neighbourDiscovery }
      rules.append([.isMember(hairpin.key, in: hairpin), .accept])
      rules += policies.compactMap { $0.jumpToPolicyChainRule(direction) }
      layout.chains.append(NFTChain(direction.rawValue, rules: rules + [[.drop]]))
    }
    var ports: Set<NFTSet> = []
    for policy in policies {
      layout.sets += [policy.selectedPods] + policy.peers.map(\.set)
      layout.sets += policy.namedPorts.filter { ports.insert($0).inserted }
      layout.chains += policy.chains
    }
    return layout
  }

  private static func makeHookChain(
    _ name: String, _ direction: NetworkPolicy.Direction, _ entry: NFTChain.EntryPoint
  ) -> NFTChain {
    let set = isolatedPodSet(direction)
    return NFTChain(
      name, entry,
      rules: [
        [.connection(.establishedOrRelated), .accept],
        [.isMember(set.key, in: set), .goto(direction.rawValue)],
      ])
  }
}
