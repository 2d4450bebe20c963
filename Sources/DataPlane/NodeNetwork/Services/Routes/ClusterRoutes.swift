import Base
import Linux
import Netlink
import NetworkModel
import NodeNetworkCore

/// Syncs the routes of a `RoutePlan` to the kernel. It reads the current routes from the kernel
/// instead of caching them.
final class ClusterRoutes {
  /// One message for each node whose pods had no route after the last `synchronize`.
  private(set) var problems: [String] = []
  /// The nodes that the last `synchronize` added routes to.
  private(set) var peers: [PeerNode] = []
  private let network: NodeNetworkSettings
  private let mode: ProxyMode
  /// Nil if a CNI plugin routes between the nodes' pods.
  private let overlay: OverlayMode?
  /// Whether routers between the nodes learn the pod CIDRs by BGP.
  private let usesRouters: Bool
  private var kernel: NetlinkSocket

  /// Throws if the configured addresses conflict with each other or with this host. Changes nothing
  /// in the kernel.
  init(_ network: NodeNetworkSettings, mode: ProxyMode, _ settings: ProxySettings)
    throws(ProxyFailure)
  {
    self.network = network
    self.mode = mode
    overlay = settings.routesPods ? settings.overlay : nil
    usesRouters =
      settings.overlay == .hostRoutes
      && settings.bgp.peers.contains { $0.address.family == network.family }
    kernel = try mapErrorToProxyFailure(to: "open a netlink socket") { try NetlinkSocket(.route) }
    try checkNodeAddresses()
  }

  /// Updates the routes that differ from the plan, and returns the number of differences.
  func synchronize(nodes: [String: NodeRecord]) throws(ProxyFailure) -> Int {
    let family = network.family
    var differences = 0
    let device = overlay?.deviceName
    if try mapErrorToProxyFailure(
      to: device.map { "set up the device \($0)" } ?? "remove a tunnel", updateTunnel)
    {
      differences += 1
    }
    var host = try mapErrorToProxyFailure(to: "read the host's routes") {
      let tunnel = try device.flatMap { try kernel.link(named: $0)?.index }
      // Fail if the tunnel device is missing, so that the plan never falls back to host routes.
      guard device == nil || tunnel != nil else { throw Errno.noDevice }
      return RoutePlan.HostState(
        entries: try kernel.managedEntries(family, tunnelIndex: overlay == .vxlan ? tunnel : nil),
        addresses: Set(try kernel.addresses(family).map(\.address)), tunnelIndex: tunnel,
        overlay: overlay ?? .hostRoutes)
    }
    if usesRouters {
      for address in nodes.values.compactMap({ $0.addresses.first(of: family) }) {
        // Ignore a link-local gateway, because a route through it would also need its interface.
        let gateway = kernel.route(to: address)?.gateway
        host.routers[address] = gateway?.isUnicast == true ? gateway : nil
      }
    }
    let plan = RoutePlan(network, mode: mode, nodes: overlay == nil ? nil : nodes, host: host)
    try mapErrorToProxyFailure(to: "remove stale routes") { try kernel.delete(plan.deletions) }
    (peers, problems) = (plan.peers, plan.problems)
    for addition in plan.additions where try addRoutingEntry(addition) { differences += 1 }
    return differences + plan.deletions.count
  }

  /// Removes all routes and tunnels that a proxy created.
  static func removeRoutesAndTunnels(_ family: IPFamily) throws(ProxyFailure) {
    try mapErrorToProxyFailure(to: "remove the cluster's routes") {
      var kernel = try NetlinkSocket(.route)
      if family == .v4 { _ = try kernel.deleteTunnels(except: nil) }
      let entries = try kernel.managedEntries(family, tunnelIndex: nil)
      try kernel.delete(entries)
    }
  }

  private func checkNodeAddresses() throws(ProxyFailure) {
    guard try HostAddressMonitor.readAddresses().contains(network.nodeAddress) else {
      throw ProxyFailure(
        "--node-ip \(network.nodeAddress): expected an address of this host other than loopback")
    }
    // Ignore the host's networks within the pod CIDR, because CNI plugins assign such addresses to
    // the host.
    let hostNetworks = try mapErrorToProxyFailure(to: "read the host's routes") {
      try kernel.attachedNetworks(network.family)
    }
    .filter { $0.contains(network.nodeAddress) || !network.clusterRange.contains($0) }
    let ranges = ClusterIPRanges(
      pods: network.clusterRange, services: network.serviceRange, nodes: nil)
    if let violation = ranges.overlapError(hostNetworks: hostNetworks) {
      throw ProxyFailure(
        "\(violation): choose another range (--cluster-cidr for pods, --service-cidr for Services)")
    }
  }

  /// Creates, replaces or deletes tunnel devices. Returns whether anything changed.
  private func updateTunnel() throws -> Bool {
    guard let address = network.nodeAddress.ipv4 else { return false }
    let hasDeleted = try kernel.deleteTunnels(except: overlay)
    guard let overlay, overlay != .hostRoutes,
      let desired = Tunnel(overlay, nodeAddress: address, linkMTU: try kernel.mtu(at: .v4(address)))
    else { return hasDeleted }
    let name = desired.name
    if let existing = try kernel.link(named: name) {
      if desired.matches(existing) { return hasDeleted }
      try kernel.sendRequests([NetworkLink.deleteRequest(named: name)])
    }
    try kernel.sendRequests([desired.addition])
    // Use loose reverse path filtering, because a request to another node's port bypasses the
    // tunnel, but the pod responds through it.
    try Files.open("/proc/sys/net/ipv4/conf/\(name)/rp_filter", .write).write("2")
    let link = try kernel.reply(to: NetworkLink.getRequest(named: name), NetworkLink.init)
    try kernel.sendRequests(desired.setupMessages(index: link.index))
    return true
  }

  /// Returns whether the kernel accepted the entry. A failure for one node must not block the
  /// others.
  private func addRoutingEntry(_ addition: RoutePlan.EntryAddition) throws(ProxyFailure) -> Bool {
    do {
      try kernel.sendRequests([addition.entry.addition])
      return true
    } catch {
      // The kernel was built without policy routing.
      if addition.entry.isOptional, [.notSupported, .familyUnsupported].contains(error) {
        return false
      }
      let failure = "cannot add \(addition.entry): \(error)"
      guard let node = addition.node else { throw ProxyFailure(failure) }
      let isUnreachable = error == .networkUnreachable || error == .hostUnreachable
      let hint = isUnreachable ? "; nodes on different subnets require --overlay vxlan or BGP" : ""
      problems.append("no route to the pods of node \(node): \(failure)\(hint)")
      return false
    }
  }
}

extension NetlinkSocket {
  /// Deletes the devices of all other overlays. Returns whether there were any.
  fileprivate mutating func deleteTunnels(except retained: OverlayMode?) throws(Errno) -> Bool {
    var hasDeleted = false
    for name in OverlayMode.allCases.filter({ $0 != retained }).compactMap(\.deviceName)
    where try link(named: name) != nil {
      try sendRequests([NetworkLink.deleteRequest(named: name)])
      hasDeleted = true
    }
    return hasDeleted
  }

  fileprivate mutating func managedEntries(_ family: IPFamily, tunnelIndex: UInt32?) throws(Errno)
    -> [RoutingEntry]
  {
    var neighbours: [Neighbour] = []
    for table in Tunnel.neighbourTables(for: family) where tunnelIndex != nil {
      neighbours += try dump(Neighbour.listRequest(table), Neighbour.init)
    }
    return RoutingEntry.managedEntries(
      routes: try routes(family), rules: try rules(family),
      neighbours: neighbours, tunnelIndex: tunnelIndex)
  }

  fileprivate mutating func delete(_ entries: [RoutingEntry]) throws(Errno) {
    var batch = NetlinkBatch()
    for entry in entries { batch.add(entry.deletion) }
    try sendBatch(batch, ignoring: [.noProcess, .notFound])
  }
}
