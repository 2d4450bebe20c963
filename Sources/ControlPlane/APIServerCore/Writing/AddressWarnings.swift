import JSON
import ObjectRules
import Objects

/// Of addresses that are taken as they always were, and not written as they should be
/// (api/service/warnings.go, api/pod/warnings.go, api/networkpolicy/warnings.go).
enum AddressWarnings {
  /// `place`: where the spec stands in its object.
  static func pod(_ spec: JSONObject, at place: String) -> [String] {
    texts(spec["dnsConfig"]?["nameservers"], at: "\(place).dnsConfig.nameservers")
      + elements(spec["hostAliases"], at: "\(place).hostAliases").flatMap { alias, place in
        AddressSyntax.warnings(alias["ip"]?.string ?? "", at: "\(place).ip")
      }
  }

  static func service(_ spec: JSONValue?) -> [String] {
    let networks = elements(
      spec?["loadBalancerSourceRanges"], at: "spec.loadBalancerSourceRanges")
    return texts(spec?["clusterIPs"] ?? spec?["clusterIP"].map { [$0] }, at: "spec.clusterIPs")
      + externalAddresses(spec?["externalIPs"])
      + AddressSyntax.warnings(spec?["loadBalancerIP"]?.string ?? "", at: "spec.loadBalancerIP")
      + networks.flatMap { AddressSyntax.networkWarnings($0.string ?? "", at: $1) }
  }

  /// Whoever may set the field can intercept traffic (CVE-2020-8554), so Kubernetes 1.36 warns.
  private static func externalAddresses(_ list: JSONValue?) -> [String] {
    guard list?.array?.isEmpty == false else { return [] }
    return texts(list, at: "spec.externalIPs")
      + ["spec.externalIPs is deprecated and may no longer be implemented in some clusters"]
  }

  static func networkPolicy(_ spec: JSONValue?) -> [String] {
    [("ingress", "from"), ("egress", "to")].flatMap { list, peers in
      elements(spec?[list], at: "spec.\(list)").flatMap { rule, place in
        elements(rule[peers], at: "\(place).\(peers)").flatMap { peer, place in
          block(peer["ipBlock"], at: "\(place).ipBlock")
        }
      }
    }
  }

  private static func block(_ block: JSONValue?, at place: String) -> [String] {
    AddressSyntax.networkWarnings(block?["cidr"]?.string ?? "", at: "\(place).cidr")
      + elements(block?["except"], at: "\(place).except").flatMap {
        AddressSyntax.networkWarnings($0.string ?? "", at: $1)
      }
  }

  private static func texts(_ list: JSONValue?, at place: String) -> [String] {
    elements(list, at: place).flatMap { AddressSyntax.warnings($0.string ?? "", at: $1) }
  }

  /// Each with its place.
  private static func elements(
    _ list: JSONValue?, at place: String
  ) -> [(JSONValue, String)] {
    (list?.array ?? []).enumerated().map { ($0.element, "\(place)[\($0.offset)]") }
  }
}
