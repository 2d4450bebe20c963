import Base
import Netlink

/// The rules with which nftables picks an endpoint for a new connection.
///
/// A frontend's endpoints fill the slots `0..<count` of one map. There is a rule for each count
/// that occurs, the highest first, which draws a slot below that count. A draw either finds one of
/// the slots, each as likely as the others, or misses and leaves the packet to the next rule.
/// The rule of the frontend's own count cannot miss. An endpoint of weight n fills n slots.
///
/// A map of verdicts could lead straight to that rule, but the kernel checks all of such a map for
/// loops whenever it gains an element, so that one change would cost the table's size.
enum BalancingRules {
  // With a capacity the kernel makes a set's hash table once, 10 MiB for these two. Growing them
  // step by step would make a whole load three times as dear.

  /// The frontends that have endpoints.
  static let served = NFTSet("services", key: FrontendKey.current, capacity: 190_000)
  static let endpoints = NFTSet(
    "endpoints", key: FrontendKey.current + [.random(below: 1)],
    value: [.destinationAddress, .destinationPort], capacity: 750_000)

  /// A connection that has been claimed could not be translated any more.
  private static let priority = ClaimRules.priority - 10

  static func layout(endpointCounts: Set<UInt32>, hasAffinity: Bool) -> NFTLayout {
    // Slot 0 is always filled. It catches a packet whose frontend shrinks between two rules.
    let draws: [NFTRule] = endpointCounts.union([1]).sorted(by: >).map {
      [.translateDestination(FrontendKey.current + [.random(below: $0)], by: endpoints)]
    }
    let pick = NFTChain(
      "pick-endpoint", rules: (hasAffinity ? [AffinityRules.lookUpClient] : []) + draws)
    let entry: NFTRule = [.isMember(FrontendKey.current, in: served), .goto(pick.name)]
    return NFTLayout(
      sets: [served, endpoints],
      chains: [
        pick, NFTChain("nat-prerouting", .nat(.prerouting, priority: priority), rules: [entry]),
        NFTChain("nat-output", .nat(.output, priority: priority), rules: [entry]),
      ])
  }
}
