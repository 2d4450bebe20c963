import JSON
import ObjectRules
import Objects

/// Warnings about IP addresses and CIDRs that are accepted for compatibility but are not in
/// canonical form (api/service/warnings.go, api/pod/warnings.go, api/networkpolicy/warnings.go).
enum AddressWarnings {
  /// `path` is the field path of the spec in its object.
  static func pod(_ spec: JSONObject, at path: String) -> [String] {
    addressWarnings(spec["dnsConfig"]?["nameservers"], at: "\(path).dnsConfig.nameservers")
      + elements(spec["hostAliases"], at: "\(path).hostAliases").flatMap { alias, path in
        AddressSyntax.warnings(alias["ip"]?.string ?? "", at: "\(path).ip")
      }
  }

  static func service(_ spec: JSONValue?) -> [String] {
    let networks = elements(
      spec?["loadBalancerSourceRanges"], at: "spec.loadBalancerSourceRanges")
    return addressWarnings(
      spec?["clusterIPs"] ?? spec?["clusterIP"].map { [$0] }, at: "spec.clusterIPs")
      + externalAddresses(spec?["externalIPs"])
      + AddressSyntax.warnings(spec?["loadBalancerIP"]?.string ?? "", at: "spec.loadBalancerIP")
      + networks.flatMap { AddressSyntax.networkWarnings($0.string ?? "", at: $1) }
  }

  /// Anyone who can set this field can intercept traffic (CVE-2020-8554), so Kubernetes 1.36 warns
  /// about it.
  private static func externalAddresses(_ list: JSONValue?) -> [String] {
    guard list?.array?.isEmpty == false else { return [] }
    return addressWarnings(list, at: "spec.externalIPs")
      + ["spec.externalIPs is deprecated and may no longer be implemented in some clusters"]
  }

  static func networkPolicy(_ spec: JSONValue?) -> [String] {
    [("ingress", "from"), ("egress", "to")].flatMap { list, peers in
      elements(spec?[list], at: "spec.\(list)").flatMap { rule, path in
        elements(rule[peers], at: "\(path).\(peers)").flatMap { peer, path in
          block(peer["ipBlock"], at: "\(path).ipBlock")
        }
      }
    }
  }

  private static func block(_ block: JSONValue?, at path: String) -> [String] {
    AddressSyntax.networkWarnings(block?["cidr"]?.string ?? "", at: "\(path).cidr")
      + elements(block?["except"], at: "\(path).except").flatMap {
        AddressSyntax.networkWarnings($0.string ?? "", at: $1)
      }
  }

  private static func addressWarnings(_ list: JSONValue?, at path: String) -> [String] {
    elements(list, at: path).flatMap { AddressSyntax.warnings($0.string ?? "", at: $1) }
  }

  /// Returns each element with its field path.
  private static func elements(
    _ list: JSONValue?, at path: String
  ) -> [(JSONValue, String)] {
    (list?.array ?? []).enumerated().map { ($0.element, "\(path)[\($0.offset)]") }
  }
}
