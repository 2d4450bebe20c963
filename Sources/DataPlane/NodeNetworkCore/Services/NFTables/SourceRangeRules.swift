import Base
import Netlink

/// The rules that restrict an external IP to certain clients, as for `loadBalancerSourceRanges`.
/// Both backends need them.
///
/// Each distinct source range has one rule, and a set of the frontends that it may access.
enum SourceRangeRules {
  static let restricted = NFTSet("restricted", key: FrontendKey.current)

  /// At this priority, a connection is already tracked, but not yet translated or rejected.
  private static let priority: Int32 = -160

  static func frontendSet(openTo range: IPRange) -> NFTSet {
    // `nft` does not accept a colon in a name.
    NFTSet("open-to-" + String("\(range)".map { $0 == ":" ? "_" : $0 }), key: FrontendKey.current)
  }

  static func setsAndChains(ranges: [IPRange]) -> NFTTableLayout {
    let admissions: [NFTRule] = ranges.map { range in
      let frontends = frontendSet(openTo: range)
      return [
        .within(.sourceAddress, range), .isMember(FrontendKey.current, in: frontends), .accept,
      ]
    }
    let check = NFTChain("check-client", rules: admissions + [[.drop]])
    let entry: NFTRule = [
      .connection(.new), .isMember(FrontendKey.current, in: restricted), .goto(check.name),
    ]
    return NFTTableLayout(
      sets: [restricted] + ranges.map(frontendSet),
      chains: [
        check,
        NFTChain("clients-prerouting", .filter(.prerouting, priority: priority), rules: [entry]),
        NFTChain("clients-output", .filter(.output, priority: priority), rules: [entry]),
      ])
  }
}
