import Base
import Linux
import Netlink
import NetworkModel
import NodeNetworkCore

/// Keeps the routes of a `RoutePlan` in the kernel. It remembers none of them, but reads them back.
final class ClusterRoutes {
  /// A sentence for each node whose pods were left without a route by the last `synchronize`.
  private(set) var problems: [String] = []
  private let network: NodeNetwork
  private let mode: ProxyMode
  /// Nil where somebody else routes between the nodes' pods.
  private let overlay: Overlay?
  private var kernel: NetlinkSocket

  /// Changes nothing, and fails if the addresses do not fit each other or this host.
  init(
    _ network: NodeNetwork, mode: ProxyMode, overlay: Overlay, routesPods: Bool
  ) throws(ProxyFailure) {
    self.network = network
    self.mode = mode
    self.overlay = routesPods ? overlay : nil
    kernel = try trying(to: "open a netlink socket") { try NetlinkSocket(.route) }
    try checkAddresses()
  }

  /// Writes what differs, and returns the number of differences that it has mended.
  func synchronize(nodes: [String: NodeRecord]) throws(ProxyFailure) -> Int {
    let family = network.family
    var differences = 0
    // Even a node without pods passes the traffic of its node ports on.
    if try trying(to: "enable IP forwarding", { try IPStack.forward(family) }) { differences += 1 }
    if try trying(to: "set up the device \(Overlay.tunnelName)", mendTunnel) { differences += 1 }
    let host = try trying(to: "read the host's routes") {
      let tunnel = try kernel.link(named: Overlay.tunnelName)?.index
      return RoutePlan.Host(
        entries: try kernel.ownEntries(family, tunnelIndex: tunnel),
        addresses: Set(try kernel.addresses(family).map(\.address)), tunnelIndex: tunnel)
    }
    let plan = RoutePlan(network, mode: mode, nodes: overlay == nil ? nil : nodes, host: host)
    try trying(to: "remove stale routes") { try kernel.delete(plan.deletions) }
    problems = plan.problems
    for addition in plan.additions where try add(addition) { differences += 1 }
    return differences + plan.deletions.count
  }

  /// Removes all that any proxy has made here. Forwarding stays on, since others may rely on it.
  static func remove(_ family: IPFamily) throws(ProxyFailure) {
    try trying(to: "remove the cluster's routes") {
      var kernel = try NetlinkSocket(.route)
      if family == .v4, try kernel.link(named: Overlay.tunnelName) != nil {
        try kernel.perform([NetworkLink.delete(named: Overlay.tunnelName)])
      }
      let entries = try kernel.ownEntries(family, tunnelIndex: nil)
      try kernel.delete(entries)
    }
  }

  private func checkAddresses() throws(ProxyFailure) {
    guard try HostAddresses.read().contains(network.nodeAddress) else {
      throw ProxyFailure(
        "--node-ip \(network.nodeAddress): expected an address of this host other than loopback")
    }
    // CNI plugins give the host addresses within the pods' range.
    let foreign = try trying(to: "read the host's routes") {
      try kernel.attachedNetworks(network.family)
    }
    .filter { $0.contains(network.nodeAddress) || !network.clusterRange.contains($0) }
    let ranges = RangePlan(pods: network.clusterRange, services: network.serviceRange, nodes: nil)
    if let objection = ranges.objection(hostNetworks: foreign) {
      throw ProxyFailure(
        "\(objection): choose another range (--cluster-cidr for pods, --service-cidr for Services)")
    }
  }

  /// Makes the tunnel's device anew, or removes it. Returns whether there was anything to do.
  private func mendTunnel() throws -> Bool {
    guard let address = network.nodeAddress.ipv4 else { return false }
    let name = Overlay.tunnelName
    let wanted =
      overlay == .vxlan
      ? Tunnel(nodeAddress: address, linkMTU: try kernel.mtu(at: .v4(address))) : nil
    let present = try kernel.link(named: name)
    if let present {
      if wanted?.matches(present) == true { return false }
      try kernel.perform([NetworkLink.delete(named: name)])
    }
    guard let wanted else { return present != nil }
    try kernel.perform([wanted.addition])
    // Another node's port is asked beside the tunnel, but its pod answers through it.
    try Files.open("/proc/sys/net/ipv4/conf/\(name)/rp_filter", .write).write("2")
    let link = try kernel.answer(to: NetworkLink.find(named: name), NetworkLink.init)
    try kernel.perform(wanted.completion(index: link.index))
    return true
  }

  /// Returns whether the kernel took the entry. One node's trouble must not stop the others.
  private func add(_ addition: RoutePlan.Addition) throws(ProxyFailure) -> Bool {
    do {
      try kernel.perform([addition.entry.addition])
      return true
    } catch {
      let failure = "cannot add \(addition.entry): \(error)"
      guard let node = addition.node else { throw ProxyFailure(failure) }
      let isFar = error == .networkUnreachable || error == .hostUnreachable
      let advice = isFar ? "; nodes on different subnets require --overlay vxlan" : ""
      problems.append("no route to the pods of node \(node): \(failure)\(advice)")
      return false
    }
  }
}

extension NetlinkSocket {
  fileprivate mutating func ownEntries(_ family: IPFamily, tunnelIndex: UInt32?) throws(Errno)
    -> [RoutingEntry]
  {
    var neighbours: [Neighbour] = []
    for table in Tunnel.neighbourTables(for: family) where tunnelIndex != nil {
      neighbours += try dump(Neighbour.list(table), Neighbour.init)
    }
    return RoutingEntry.own(
      routes: try routes(family), rules: try rules(family),
      neighbours: neighbours, tunnelIndex: tunnelIndex)
  }

  fileprivate mutating func delete(_ entries: [RoutingEntry]) throws(Errno) {
    var batch = NetlinkBatch()
    for entry in entries { batch.add(entry.deletion) }
    try perform(batch, ignoring: [.noProcess, .notFound])
  }
}
