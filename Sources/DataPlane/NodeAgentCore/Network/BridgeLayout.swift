public import Base

/// The interface names and addresses of the bridge that connects the nodes of one host. Nodes are
/// numbered from 0.
///
///     host     keelson0  10.243.0.1/24     ports keelson-n2, keelson-n3, ...
///     node 1   eth0      10.243.0.2/24     default via 10.243.0.1
public struct BridgeLayout: Equatable, Sendable {
  /// The nodes' addresses: one range for each family, IPv4 first.
  public let ranges: [IPRange]
  /// The bridge's MAC address, which also identifies the cluster that owns it.
  public let hardwareAddress: [UInt8]

  /// The bridge's name. It is fixed, because a host can route only one cluster's Service addresses.
  public static let name = "keelson0"
  public static let table = "keelson-bridge"
  public static let nodeInterface = "eth0"

  /// `owner` is any string that is unique among the host's clusters.
  public init(ranges: [IPRange], owner: String) {
    self.ranges = ranges
    let tag = CRC32C.checksum(Bytes(owner))
    // The first byte marks a locally administered address.
    hardwareAddress = [2] + [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: tag >> $0) } + [0]
  }

  /// Returns a node's address in each of the ranges. The host has those of node 0.
  public func addresses(ofNode index: Int) -> [IPAddress] {
    ranges.map { $0.first.advanced(by: UInt128(index + 1)) }
  }

  /// Returns the name and MAC address of the host's end of a node's link.
  public func bridgePort(ofNode index: Int) -> (name: String, hardwareAddress: [UInt8]) {
    ("keelson-n\(index + 1)", hardwareAddress.dropLast() + [UInt8(index)])
  }

  /// Returns the `nft -f` script that masquerades the nodes' outbound traffic as the host's.
  ///
  /// The cluster's ranges are excluded by address, not by link, because on many hosts even bridged
  /// packets pass through this chain.
  public func masqueradeScript(for range: IPRange, excluding internalRanges: [IPRange]) -> String {
    let (family, ip) = (range.family, range.family.nftName)
    let excluded = ([range] + internalRanges).filter { $0.family == family }.map(\.description)
      .joined(separator: ", ")
    return NFTScript.replaceTableScript(
      Self.table, family,
      with: """
        chain leaving {
          type nat hook postrouting priority srcnat
          oif lo accept
          \(ip) saddr \(range) \(ip) daddr != { \(excluded) } masquerade fully-random
        }
        """)
  }
}
