public import Base
import NodeAgentCore

/// The cluster's address ranges. Each list has one range for each IP family, IPv4 first.
extension ClusterPlan {
  public var clusterRanges: [IPRange] {
    Self.dualStackRanges(nodeSettings.clusterRange, network.ipv6?.clusterRange)
  }

  public var serviceRanges: [IPRange] {
    Self.dualStackRanges(network.serviceRange, network.ipv6?.serviceRange)
  }

  public var nodeRanges: [IPRange] {
    guard let membership else {
      return Self.dualStackRanges(network.nodeRange, network.ipv6?.nodeRange)
    }
    return Self.dualStackRanges(membership.hostNetwork, membership.ipv6?.network)
  }

  /// Returns the addresses of the pods of this host's node number `index`.
  public func podRanges(ofNode index: Int) -> [IPRange] {
    let number = (membership?.host.podRangeIndex ?? 0) + index
    return clusterRanges.compactMap { $0.subnet(number, prefixLength: $0.family == .v4 ? 24 : 64) }
  }

  /// Returns the IPv4 addresses of another host's pods, or nil if it has no node.
  public func podRange(of host: Host) -> IPRange? {
    host.roles.contains(.node) ? clusterRanges[0].subnet(host.podRangeIndex, prefixLength: 24) : nil
  }

  /// Whether the Service ranges are those that components use without a flag.
  var hasDefaultServiceRanges: Bool { serviceRanges == [IPRange(NetworkPlan().serviceRange)] }

  /// The address of the Service `kubernetes`.
  public var apiServiceAddress: IPAddress { serviceRanges[0].first.advanced(by: 1) }

  private static func dualStackRanges(_ ipv4: IPv4Range, _ ipv6: IPRange?) -> [IPRange] {
    [IPRange(ipv4), ipv6].compactMap(\.self)
  }
}

extension Sequence where Element: CustomStringConvertible {
  public var commaList: String { map(\.description).joined(separator: ",") }
}
