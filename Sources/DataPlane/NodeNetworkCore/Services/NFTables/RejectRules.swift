import Base
import Netlink

/// The rules that immediately reject traffic that has no endpoint. Both backends need them.
enum RejectRules {
  static let noEndpoints = NFTSet("no-endpoints", key: FrontendKey.current)

  // The priorities of the chains around IPVS, which handles packets at input priority 99 and output
  // priority -99. Frontends without endpoints are rejected before it, because IPVS would let
  // clients time out. The input guard chain runs after it, and so sees only ports that belong to no
  // Service.
  private static let inputAfterIPVS: Int32 = 101
  private static let outputBeforeIPVS: Int32 = -150

  static func setsAndChains(_ network: NodeNetworkSettings, mode: ProxyMode) -> NFTTableLayout {
    // Drop invalid packets instead of rejecting them. Conntrack has not translated such a packet,
    // and a reset would close its connection.
    let rejectChain = NFTChain(
      "refuse", rules: [[.connection(.invalid), .drop], [.transport(.tcp), .reset], [.reject]])
    let withoutEndpoints: NFTRule = [
      .connection(.new), .isMember(FrontendKey.current, in: noEndpoints), .goto(rejectChain.name),
    ]
    let untranslated: [NFTRule] = network.serviceRanges.map {
      [.within(.destinationAddress, $0), .goto(rejectChain.name)]
    }
    let nameServer = IPRange(only: network.nameServer)
    let dnsQueries: [NFTRule] = [IPProtocol.udp, .tcp].map {
      [.within(.destinationAddress, nameServer), .transport($0), .destinationPort(53), .accept]
    }
    // Without IPVS, the Service CIDR is not local, so the host cannot send itself an ICMP error
    // from a Service address.
    let outputGuard = NFTChain(
      "output-guard", .filter(.output, priority: 0), rules: dnsQueries + untranslated)
    return NFTTableLayout(
      sets: [noEndpoints],
      chains: [
        rejectChain,
        NFTChain("filter-input", .filter(.input, priority: 0), rules: [withoutEndpoints]),
        NFTChain(
          "filter-forward", .filter(.forward, priority: 0),
          rules: [withoutEndpoints] + untranslated),
        NFTChain(
          "filter-output", .filter(.output, priority: outputBeforeIPVS), rules: [withoutEndpoints]),
        NFTChain(
          "guard", .filter(.input, priority: inputAfterIPVS), rules: dnsQueries + untranslated),
      ] + (mode == .nftables ? [outputGuard] : []))
  }
}
