import Base

/// The kernel's packet filter, which a `NetlinkSocket` of `.netfilter` talks to. The high byte of a
/// message's type names the subsystem: 1 is connection tracking, 10 is nftables.
public enum Netfilter {
  static let headerBytes = 4

  /// Encodes a struct nfgenmsg. A request without a family applies to all families.
  static func encodeHeader(_ family: IPFamily?) -> Bytes { Bytes([family?.number ?? 0, 0, 0, 0]) }
}
