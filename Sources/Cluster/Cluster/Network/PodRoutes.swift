import Base
import ClusterCore
import CommandKit
import Linux
import Netlink
import NodeNetworkCore

/// The routes to the nodes' pods on a control plane host that has no node role, and so no proxy.
/// Without an overlay, pods connect to the API server from their own addresses, so its responses
/// need these routes.
struct PodRoutes {
  private let plan: ClusterPlan
  private let hostNetwork: IPv4Range

  /// The routes' `proto` and metric. The proxy uses 107 and 108.
  private static let origin: UInt8 = 106

  /// Returns nil if the host needs no such routes.
  init?(_ plan: ClusterPlan) {
    guard let membership = plan.membership, plan.roles.contains(.controlPlane), plan.nodes.isEmpty,
      plan.network.isOn, plan.network.overlay == .hostRoutes, Machine.userID == 0
    else { return nil }
    (self.plan, hostNetwork) = (plan, membership.hostNetwork)
  }

  /// Nodes in other subnets need no route, because the traffic of their pods is masqueraded.
  func synchronize(in directory: ClusterDirectory) throws {
    var gateways: [IPRange: IPAddress] = [:]
    for host in try plan.otherHosts(in: directory)
    where host.roles.contains(.node) && hostNetwork.contains(host.address) {
      guard let range = plan.clusterRanges[0].subnet(host.podRangeIndex, prefixLength: 24) else {
        continue
      }
      gateways[range] = .v4(host.address)
    }
    try replaceRoutes(with: gateways)
  }

  func remove() throws { try replaceRoutes(with: [:]) }

  private func replaceRoutes(with gateways: [IPRange: IPAddress]) throws {
    var kernel = try NetlinkSocket(.route)
    var missing = gateways
    for route in try kernel.routes(.v4)
    where route.origin == Self.origin && plan.clusterRanges[0].contains(route.range) {
      if let gateway = missing[route.range], gateway == route.gateway {
        missing[route.range] = nil
      } else {
        try kernel.sendRequests([route.deletion])
      }
    }
    for (range, gateway) in missing.sorted(by: { $0.key < $1.key }) {
      var route = NetworkRoute(to: range, via: gateway)
      (route.origin, route.metric) = (Self.origin, UInt32(Self.origin))
      try kernel.sendRequests([route.addition])
    }
  }
}
