import Base
import Netlink

/// The rules with which nftables picks an endpoint for a new connection.
///
/// A frontend's endpoints fill the slots `0..<count` of one map. There is a rule for each count
/// that occurs, highest first, which picks a random slot below that count. The rule either hits one
/// of the slots with uniform probability, or misses and passes the packet to the next rule. The
/// rule for the frontend's own count cannot miss. An endpoint of weight n fills n slots.
///
/// A verdict map could jump directly to that rule, but the kernel checks the entire map for loops
/// on each insertion, so the cost of a change would grow with the table size.
enum BalancingRules {
  // A declared capacity makes the kernel allocate a set's hash table once: 10 MiB for these two
  // sets. Growing them incrementally would make loading all Services three times as expensive.

  static let served = NFTSet("services", key: FrontendKey.current, capacity: 190_000)
  static let endpoints = NFTSet(
    "endpoints", key: FrontendKey.current + [.randomNumber(below: 1)],
    value: [.destinationAddress, .destinationPort], capacity: 750_000)

  /// Runs before `ServiceRangeProtectionRules`, because a connection's destination can be
  /// translated only once.
  private static let priority = ServiceRangeProtectionRules.priority - 10

  static func setsAndChains(endpointCounts: Set<UInt32>, hasAffinity: Bool) -> NFTTableLayout {
    // Always end with a rule for slot 0, which is always filled. It matches a packet whose frontend
    // loses endpoints between two rules.
    let draws: [NFTRule] = endpointCounts.union([1]).sorted(by: >).map {
      [.translateDestination(FrontendKey.current + [.randomNumber(below: $0)], by: endpoints)]
    }
    let pick = NFTChain(
      "pick-endpoint", rules: (hasAffinity ? [AffinityRules.lookUpClient] : []) + draws)
    let entry: NFTRule = [.isMember(FrontendKey.current, in: served), .goto(pick.name)]
    return NFTTableLayout(
      sets: [served, endpoints],
      chains: [
        pick, NFTChain("nat-prerouting", .nat(.prerouting, priority: priority), rules: [entry]),
        NFTChain("nat-output", .nat(.output, priority: priority), rules: [entry]),
      ])
  }
}
