import Base
import JSON

/// The IPv6 ranges of a dual-stack cluster. The defaults are unique local addresses (RFC 4193) that
/// resemble the IPv4 defaults.
struct IPv6Plan: Hashable, Sendable {
  /// The pod range. Each node gets a /64 of it.
  var clusterRange = range(0x244, prefixLength: 56)
  var nodeRange = range(0x243, prefixLength: 64)

  static let serviceRange = range(0x96, prefixLength: 112)

  init() {}

  init?(_ json: JSONValue) {
    guard let pods = json["clusterCIDR"]?.string.flatMap({ IPRange($0) }), pods.family == .v6,
      let nodes = json["nodeCIDR"]?.string.flatMap({ IPRange($0) }), nodes.family == .v6
    else { return nil }
    (clusterRange, nodeRange) = (pods, nodes)
  }

  var json: JSONValue {
    ["clusterCIDR": .string("\(clusterRange)"), "nodeCIDR": .string("\(nodeRange)")]
  }

  /// Returns fd00:10:`group`::/`prefixLength`.
  private static func range(_ group: UInt128, prefixLength: UInt8) -> IPRange {
    IPRange(IPAddress(.v6, bits: 0xFD00_0010 << 96 | group << 80), prefixLength: prefixLength)
  }
}
