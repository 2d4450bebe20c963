public import Base
import JSON

/// The route and the nftables table that a node keeps on its host for one range of pods.
///
/// Several nodes may share a host and even a range, so both carry a tag that is this node's alone.
public struct NodeRouting: Hashable, Sendable {
  public let range: IPRange
  private let tag: UInt32

  private static let format = "keelson.node-routing/1"
  /// No policy knows a pod by its link-local address, so that serves only to find neighbours.
  private static let linkLocalGuard = """
    icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } ip6 saddr fe80::/10 accept
      ip6 saddr fe80::/10 drop
    """

  public init(range: IPRange, nodeFolder: String) {
    self.range = range
    tag = CRC32C.checksum(Bytes("\(range) \(nodeFolder)"))
  }

  public var table: String { "keelson-node-" + String(tag, radix: 16) }

  /// The metric of the route that makes the range's unused addresses unreachable. It is so high
  /// that any other route to the range wins.
  public var metric: UInt32 { 1 << 30 | tag >> 2 }

  /// Writes the table for `nft -f`.
  ///
  /// A pod may send only under its own address, and never to the host's loopback, which a host port
  /// makes routable on the pod's link. Traffic that leaves the cluster takes the host's address,
  /// and a random port: two pods that raced for the same port would lose a packet.
  public func rules(_ settings: NetworkSettings) -> String {
    let pods = "\"\(PodLink.namePrefix)*\""
    // A packet that a pod has wrapped by itself could bear any sender's address. The 24 bits
    // at bit 96 of a UDP packet name its tunnel.
    let forgery = "udp dport \(Overlay.tunnelPort) @th,96,24 \(Overlay.tunnelIdentifier) drop"
    let (family, ip) = (range.family, range.family.nftName)
    let outside = (settings.families.map(\.clusterRange) + settings.unmasqueradedRanges)
      .filter { $0.family == family }.map { "\(ip) daddr != \($0)" }.joined(separator: " ")
    return NFTScript.replacing(
      table, family,
      with: """
        chain guard {
          type filter hook prerouting priority raw
          iifname != \(pods) accept
          \(family == .v4 ? "ip daddr 127.0.0.0/8 drop" : Self.linkLocalGuard)
          fib saddr . iif oif missing drop
          \(settings.overlay == .vxlan ? forgery : "")
        }
        chain leaving {
          type nat hook postrouting priority srcnat
          oifname \(pods) accept
          oifname "\(Overlay.tunnelName)" accept
          \(ip) saddr \(range) \(outside) masquerade fully-random
        }
        """)
  }

  public var encoded: Bytes {
    let value: JSONValue = [
      "format": .string(Self.format), "range": .string(range.description),
      "tag": .number(JSONNumber(Int64(tag))),
    ]
    return Bytes(value.text() + "\n")
  }

  public init(decoding bytes: Bytes) throws(PodFileError) {
    let file = try FileReader(bytes, format: Self.format)
    guard let range = IPRange(try file["range"].string()) else { throw .invalid(field: "range") }
    let tag: UInt32 = try file["tag"].integer()
    (self.range, self.tag) = (range, tag)
  }
}
