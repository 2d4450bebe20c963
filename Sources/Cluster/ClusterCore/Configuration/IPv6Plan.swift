public import Base

/// The IPv6 ranges of a dual-stack cluster. The defaults are unique local addresses (RFC 4193) that
/// resemble the IPv4 defaults.
public struct IPv6Plan: Hashable, JSONRecord {
  /// The pod range. Each node gets a /64 of it.
  public var clusterRange = defaultRange(0x244, prefixLength: 56)
  public var nodeRange = defaultRange(0x243, prefixLength: 64)
  public var serviceRange = defaultRange(0x96, prefixLength: 112)

  public static let jsonDefaults = IPv6Plan()
  public static let jsonMembers: Members = [
    .required("clusterCIDR", \.clusterRange) { $0.family == .v6 ? $0 : nil },
    .required("nodeCIDR", \.nodeRange) { $0.family == .v6 ? $0 : nil },
    .optional("serviceCIDR", \.serviceRange) { $0.family == .v6 ? $0 : nil },
  ]

  /// Returns fd00:10:`group`::/`prefixLength`.
  private static func defaultRange(_ group: UInt128, prefixLength: UInt8) -> IPRange {
    IPRange(IPAddress(.v6, bits: 0xFD00_0010 << 96 | group << 80), prefixLength: prefixLength)
  }
}
