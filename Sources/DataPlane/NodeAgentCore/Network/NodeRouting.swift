public import Base
import JSON
import NodeNetworkCore

/// The route and the nftables table that a node maintains on its host for one pod range.
///
/// Several nodes may share a host and a range, so the route and the table have a per-node tag.
public struct NodeRouting: Hashable, Sendable {
  public let range: IPRange
  private let tag: UInt32

  private static let format = "keelson.node-routing/1"
  /// The rules that allow link-local source addresses only for neighbor discovery, because network
  /// policies do not match those addresses.
  private static let linkLocalGuard = """
    icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } ip6 saddr fe80::/10 accept
      ip6 saddr fe80::/10 drop
    """

  public init(range: IPRange, nodeDirectory: String) {
    self.range = range
    tag = CRC32C.checksum(Bytes("\(range) \(nodeDirectory)"))
  }

  public var table: String { "keelson-node-" + String(tag, radix: 16) }

  /// The metric of the route that makes the range's unused addresses unreachable. It is so high
  /// that any other route to the range wins.
  public var metric: UInt32 { 1 << 30 | tag >> 2 }

  /// Returns the `nft -f` script for the table.
  ///
  /// A pod may send only from its own address, and never to the host's loopback addresses, which a
  /// host port makes routable on the pod's link. Traffic that leaves the cluster is masqueraded
  /// with a random port, because two pods that raced for the same port would lose a packet.
  public func nftScript(_ settings: NetworkSettings) -> String {
    let pods = "\"\(PodLink.namePrefix)*\""
    let (family, ip) = (range.family, range.family.nftName)
    let outside = (settings.families.map(\.clusterRange) + settings.unmasqueradedRanges)
      .filter { $0.family == family }.map { "\(ip) daddr != \($0)" }.joined(separator: " ")
    let encryption = chainsDroppingUnencryptedTraffic(
      settings, inbound: "iifname \(pods) accept", outbound: "oifname \(pods) accept")
    return NFTScript.replaceTableScript(
      table, family,
      with: """
        chain guard {
          type filter hook prerouting priority raw
          iifname != \(pods) accept
          \(family == .v4 ? "ip daddr 127.0.0.0/8 drop" : Self.linkLocalGuard)
          fib saddr . iif oif missing drop
          \(Self.dropEncapsulatedRule(settings.overlay))
        }
        chain leaving {
          type nat hook postrouting priority srcnat
          oifname \(pods) accept
          \(settings.overlay.deviceName.map { "oifname \"\($0)\" accept" } ?? "")
          \(ip) saddr \(range) \(outside) masquerade fully-random
        }
        """ + (settings.overlay == .wireguard ? encryption : ""))
  }

  /// Returns a rule that drops packets that a pod has encapsulated itself, because their inner
  /// source address could be forged.
  private static func dropEncapsulatedRule(_ overlay: OverlayMode) -> String {
    switch overlay {
    case .hostRoutes, .wireguard: ""
    // The VNI is the 24 bits at bit 96 of the UDP packet.
    case .vxlan: "udp dport \(OverlayMode.vxlanPort) @th,96,24 \(OverlayMode.vxlanIdentifier) drop"
    case .ipip: "meta l4proto 4 drop"
    }
  }

  /// Returns the `nft -f` script for a node that uses WireGuard with CNI plugins. The names of the
  /// plugins' devices are unknown, so routes identify the devices of this node's pods.
  public func pluginEncryptionScript(_ settings: NetworkSettings) -> String {
    let ip = range.family.nftName
    let neighborDiscovery = "icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } accept\n  "
    return NFTScript.replaceTableScript(
      table, range.family,
      with: chainsDroppingUnencryptedTraffic(
        settings,
        inbound: (range.family == .v6 ? neighborDiscovery : "")
          + "\(ip) saddr \(range) fib saddr . iif oif exists accept",
        outbound: "\(ip) daddr \(range) accept"))
  }

  /// Returns chains that drop unencrypted pod traffic from and to other hosts. They apply even
  /// before the proxy has added its routes, and if another route takes precedence. `inbound` and
  /// `outbound` are rules that accept the traffic of this node's pods.
  private func chainsDroppingUnencryptedTraffic(
    _ settings: NetworkSettings, inbound: String, outbound: String
  )
    -> String
  {
    let ip = range.family.nftName
    let trusted = "{ \"lo\", \"\(settings.overlay.deviceName ?? "")\" }"
    let cluster = settings.families.map(\.clusterRange).first(of: range.family) ?? range
    return """

      chain unencrypted-in {
        type filter hook prerouting priority raw
        \(inbound)
        iifname \(trusted) accept
        \(ip) saddr \(cluster) drop
        \(ip) daddr \(cluster) drop
      }
      chain unencrypted-out {
        type filter hook postrouting priority filter
        \(outbound)
        oifname \(trusted) accept
        \(ip) daddr \(cluster) drop
      }
      """
  }

  public var encoded: Bytes {
    encodeStateFile(format: Self.format, ["range": .string("\(range)"), "tag": .integer(tag)])
  }

  public init(decoding bytes: Bytes) throws(PodFileError) {
    let file = try StateFileReader(bytes, format: Self.format)
    guard let range = IPRange(try file["range"].string()) else { throw .invalid(field: "range") }
    (self.range, tag) = (range, try file["tag"].integer())
  }
}
