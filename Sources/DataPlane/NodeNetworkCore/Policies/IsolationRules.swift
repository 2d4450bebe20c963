import Base
import Netlink
import NetworkModel

/// The chains that hold the new connections of isolated pods against their policies.
///
/// They stand at postrouting, because what IPVS carries never passes forward. There a Service's
/// address is an endpoint's already, and the client's is not yet hidden.
enum IsolationRules {
  /// A rule cannot compare two fields, so this holds each isolated pod's address twice. A pod that
  /// a Service leads to itself is found here.
  static let hairpin = NFTSet("selves", key: [.sourceAddress, .destinationAddress])

  /// Sources are translated at 90 and later. Two chains are needed, since `accept` ends a chain.
  private static let egressPriority: Int32 = 49
  private static let ingressPriority: Int32 = 50
  /// IPVS has taken its packets at 99, and what is no Service's port is refused at 101.
  private static let inputAfterServices: Int32 = 102

  /// Unlike ARP, solicitations and advertisements are IP packets, and an isolated pod needs them to
  /// find its gateway. Hosts discard those that a router has forwarded (RFC 4861 section 7.1).
  private static let neighbourDiscovery: [NFTRule] = [135, 136].map { [.icmpType($0), .accept] }

  static func isolated(_ direction: NetworkPolicy.Direction) -> NFTSet {
    NFTSet("isolated-\(direction.rawValue)", key: [direction.subject])
  }

  static func layout(_ policies: [PolicyRules], family: IPFamily) -> NFTLayout {
    var layout = NFTLayout(
      sets: [hairpin, isolated(.ingress), isolated(.egress)],
      chains: [
        hook("leaving", .egress, .filter(.postrouting, priority: egressPriority)),
        hook("to-node", .egress, .filter(.input, priority: inputAfterServices)),
        hook("entering", .ingress, .filter(.postrouting, priority: ingressPriority)),
      ])
    for direction in NetworkPolicy.Direction.allCases {
      // A pod's own node must always get through, for probes.
      var rules: [NFTRule] = direction == .ingress ? [[.sourceIsLocal, .accept]] : []
      if family == .v6 { rules += neighbourDiscovery }
      rules.append([.isMember(hairpin.key, in: hairpin), .accept])
      rules += policies.compactMap { $0.entry(direction) }
      layout.chains.append(NFTChain(direction.rawValue, rules: rules + [[.drop]]))
    }
    var ports: Set<NFTSet> = []
    for policy in policies {
      layout.sets += [policy.subjects] + policy.peers.map(\.set)
      layout.sets += policy.namedPorts.filter { ports.insert($0).inserted }
      layout.chains += policy.chains
    }
    return layout
  }

  private static func hook(
    _ name: String, _ direction: NetworkPolicy.Direction, _ entry: NFTChain.Entry
  ) -> NFTChain {
    let set = isolated(direction)
    return NFTChain(
      name, entry,
      rules: [
        [.connection(.establishedOrRelated), .accept],
        [.isMember(set.key, in: set), .goto(direction.rawValue)],
      ])
  }
}
