import Base
import Linux
import Netlink
import NodeAgentCore

/// Opens and closes the host ports of one pod. Does nothing for a pod without host ports.
struct PodHostPorts {
  let link: PodLink

  func open(to addresses: [IPAddress], _ settings: NetworkSettings) throws(HostOperationError) {
    guard !link.ports.isEmpty else { return }
    try link.checkHostPortAddresses(for: addresses.map(\.family))
    for network in settings.families {
      let table = NFTable(name: link.table, family: network.family)
      guard let address = addresses.first(of: network.family), try !table.exists() else { continue }
      try table.loadScript(
        link.hostPortScript(podAddress: address, serviceRange: network.serviceRange))
      try clearConntrack()
    }
  }

  func close() throws(HostOperationError) {
    guard !link.ports.isEmpty else { return }
    for family in IPFamily.allCases { try NFTable(name: link.table, family: family).remove() }
    try clearConntrack()
  }

  /// Clears conntrack entries, because NAT rules apply only to a flow's first packet. Otherwise a
  /// UDP or SCTP client that keeps its source port would never reach the new pod.
  private func clearConntrack() throws(HostOperationError) {
    let ports = link.ports.filter { $0.transport != .tcp }
    guard !ports.isEmpty else { return }
    try mapErrnoToHostFailure(to: "clear the conntrack entries for the pod's host ports") {
      () throws(Errno) in
      var filter = try NetlinkSocket(.netfilter)
      var routes = try NetlinkSocket(.route)
      let flows = try filter.dump(ConntrackEntry.list) { message in
        try ConntrackEntry(message).flatMap { ports.contains(where: $0.matches(to:)) ? $0 : nil }
      }
      for flow in flows where routes.route(to: flow.destination.address)?.kind == .local {
        try ignoringErrno(.notFound) { () throws(Errno) in try filter.sendRequests([flow.deletion])
        }
      }
    }
  }
}

extension ConntrackEntry {
  fileprivate func matches(to port: PortMapping) -> Bool {
    transport == port.transport.number && destination.port == port.hostPort
      && (["", "::"].contains(port.hostAddress)
        || IPAddress(port.hostAddress) == destination.address)
  }
}
