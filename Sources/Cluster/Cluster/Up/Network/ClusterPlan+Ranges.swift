import Base
import ClusterCore
import Linux
import NodeAgentCore

/// The cluster's address ranges. Each list has one range for each IP family, IPv4 first.
extension ClusterPlan {
  var clusterRanges: [IPRange] {
    Self.dualStackRanges(nodeSettings.clusterRange, network.ipv6?.clusterRange)
  }

  var serviceRanges: [IPRange] {
    Self.dualStackRanges(
      NetworkSettings().serviceRange, network.ipv6 == nil ? nil : IPv6Plan.serviceRange)
  }

  var nodeRanges: [IPRange] {
    guard let membership else {
      return Self.dualStackRanges(network.nodeRange, network.ipv6?.nodeRange)
    }
    return Self.dualStackRanges(membership.hostNetwork, membership.ipv6?.network)
  }

  /// Returns the addresses of the pods of this host's node number `index`.
  func podRanges(ofNode index: Int) -> [IPRange] {
    let number = (membership?.host.podRangeIndex ?? 0) + index
    return clusterRanges.compactMap { $0.subnet(number, prefixLength: $0.family == .v4 ? 24 : 64) }
  }

  /// Returns a message if the ranges overlap each other or a network of this host, and nil
  /// otherwise.
  func rangeOverlapMessage() throws(Errno) -> String? {
    var kernel = try NetlinkSocket(.route)
    for (pods, services) in zip(clusterRanges, serviceRanges) {
      let nodes = membership == nil ? nodeRanges.first(of: pods.family) : nil
      let conflict = ClusterIPRanges(pods: pods, services: services, nodes: nodes)
        .overlapError(hostNetworks: try kernel.attachedNetworks(pods.family))
      if let conflict { return conflict }
    }
    return nil
  }

  private static func dualStackRanges(_ ipv4: IPv4Range, _ ipv6: IPRange?) -> [IPRange] {
    [IPRange(ipv4), ipv6].compactMap(\.self)
  }
}
