import Base
import ClusterCore
import Linux
import Netlink
import NodeNetworkCore

extension ClusterPlan {
  /// The `proto` and metric of the pod routes. The proxy uses 107 and 108.
  private static let routeOrigin: UInt8 = 106

  /// Routes to the pods of exactly these hosts, on a control plane host that has no node role, and
  /// so no proxy. Without an overlay, pods connect to the API server from their own addresses, so
  /// its responses need these routes.
  func setPodRoutes(to hosts: @autoclosure () throws -> [Host]) throws {
    guard let membership, roles.contains(.controlPlane), nodes.isEmpty, network.isOn,
      network.overlay == .hostRoutes, Machine.userID == 0
    else { return }
    var missing: [IPRange: IPAddress] = [:]
    // Nodes in other subnets need no route, because the traffic of their pods is masqueraded.
    for host in try hosts() where membership.hostNetwork.contains(host.address) {
      if let range = podRange(of: host) { missing[range] = .v4(host.address) }
    }
    var kernel = try NetlinkSocket(.route)
    for route in try kernel.routes(.v4)
    where route.origin == Self.routeOrigin && clusterRanges[0].contains(route.range) {
      if let gateway = missing[route.range], gateway == route.gateway {
        missing[route.range] = nil
      } else {
        try kernel.sendRequests([route.deletion])
      }
    }
    for (range, gateway) in missing.sorted(by: { $0.key < $1.key }) {
      var route = NetworkRoute(to: range, via: gateway)
      (route.origin, route.metric) = (Self.routeOrigin, UInt32(Self.routeOrigin))
      try kernel.sendRequests([route.addition])
    }
  }
}
