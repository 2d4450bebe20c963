import Base
import ClusterCore
import CommandKit
import Linux
import NodeAgent
import NodeAgentCore
import NodeNetwork
import NodeNetworkCore

/// The network of a cluster on this host: a bridge, and a namespace for each further node. One host
/// of several has neither, since its only node is at the host's own address.
struct ClusterNetwork {
  let bridge: NodeBridge?
  let hostAddress: IPv4Address
  let nodeRanges: [IPRange]
  /// The host comes first. A cluster without nodes has none.
  let sites: [Site]
  private let podRanges: [IPRange]
  private let serviceRanges: [IPRange]
  private let folder: ClusterDirectory

  /// One network namespace, with its proxy and its name server. Both act as its first node.
  struct Site {
    /// The place of its first node among the cluster's.
    let index: Int
    let nodes: [String]
    /// There is one for each family, IPv4 first.
    let addresses: [IPAddress]
    /// The file at which the namespace is pinned; nil for the host's.
    let namespace: String?
    /// Other hosts have no business with its health and metrics.
    var isExposed = false

    var address: IPAddress { addresses[0] }
    private var inner: IPAddress { isExposed ? .v4(.loopback) : address }

    /// Health and metrics are served at the ports that kube-proxy and CoreDNS have.
    var proxy: Daemon { Daemon(name: "\(nodes[0])-proxy", health: .init(inner, port: 10_249)) }
    var nameServer: Daemon { Daemon(name: "\(nodes[0])-dns", health: .init(inner, port: 9153)) }
  }

  struct Daemon {
    let name: String
    let health: IPEndpoint
  }

  /// Describes the network that the plan has, or would have if it were on.
  init(_ plan: ClusterPlan, folder: ClusterDirectory) {
    (podRanges, serviceRanges) = (plan.clusterRanges, plan.serviceRanges)
    self.folder = folder
    nodeRanges = plan.nodeRanges
    if let membership = plan.membership {
      (bridge, hostAddress) = (nil, membership.host.address)
      sites = plan.nodes.map {
        Site(
          index: 0, nodes: [$0], addresses: membership.addresses, namespace: nil, isExposed: true)
      }
      return
    }
    let layout = BridgeLayout(ranges: nodeRanges, owner: folder.path)
    let shared = Array(plan.nodes.prefix(plan.network.hostNodeCount ?? 1))
    let host = Site(index: 0, nodes: shared, addresses: layout.addresses(ofNode: 0), namespace: nil)
    let further = plan.nodes.enumerated().dropFirst(shared.count).map { index, node in
      Site(
        index: index, nodes: [node], addresses: layout.addresses(ofNode: index),
        namespace: folder.namespace(of: node))
    }
    guard let address = host.address.ipv4 else { preconditionFailure("IPv4 comes first") }
    (bridge, hostAddress) = (NodeBridge(layout), address)
    sites = shared.isEmpty ? [] : [host] + further
  }

  var daemons: [Daemon] { sites.flatMap { [$0.proxy, $0.nameServer] } }
  var nameServer: IPAddress { hostNetwork.nameServer }

  var summary: String {
    "nodes \(nodeRanges.commaList)\(bridge == nil ? "" : " on " + BridgeLayout.name), "
      + "pods \(podRanges.commaList), Services \(serviceRanges.commaList), DNS \(nameServer)"
  }

  private var hostNetwork: NodeNetwork {
    NodeNetwork(
      nodeAddress: .v4(hostAddress), clusterRange: podRanges[0], serviceRange: serviceRanges[0])
  }

  func site(of node: String) -> Site? { sites.first { $0.nodes.contains(node) } }

  /// Whether the kernel holds any part of it, as it does from `make` until `remove` or a reboot.
  func stands() throws -> Bool {
    try Mounts.isMountPoint(folder.hostNamespace) || bridge?.owner() == .thisCluster
  }

  /// Makes what is missing of it.
  func make() throws(HostFailure) {
    guard let bridge else { return }
    try bridge.make(sparing: podRanges + serviceRanges)
    try bridge.pinHost(at: folder.hostNamespace)
    for site in sites {
      if let namespace = site.namespace { try bridge.connect(node: site.index, at: namespace) }
    }
  }

  /// Tells whether the further nodes' way out was missing.
  func restoreWayOut() throws(HostFailure) -> Bool {
    try bridge?.restoreWayOut(sparing: podRanges + serviceRanges) == true
  }

  /// Stops haproxy and BIRD in each network namespace. The proxies must have exited.
  private func stopDaemons() throws {
    for pin in sites.compactMap(\.namespace) where Mounts.isMountPoint(pin) {
      try Namespaces.within(network: pin, IngressServer.remove)
      try Namespaces.within(network: pin) { Result(catching: BGPSpeaker.remove) }.get()
    }
    // Another cluster may have got the host's network since this one ran.
    if try bridge == nil || stands() && bridge?.owner() != .anotherCluster {
      try IngressServer.remove()
      try BGPSpeaker.remove()
    }
  }

  /// Removes it with all that its proxies have made, none of which may run.
  func remove() throws {
    try stopDaemons()
    guard let bridge else { return sites.isEmpty ? () : try ProxyKernel.remove() }
    if try stands(), try bridge.owner() != .anotherCluster {
      // The rules and routes of the other sites end with their namespaces.
      try ProxyKernel.remove()
      for site in sites.dropFirst() { try bridge.disconnect(node: site.index) }
      try bridge.remove()
    }
    for pin in sites.compactMap(\.namespace) + [folder.hostNamespace] { try Mounts.removeTree(pin) }
  }
}

extension ClusterPlan {
  /// Returns the cluster's network; nil if it goes without one.
  func activeNetwork(in folder: ClusterDirectory) -> ClusterNetwork? {
    network.isOn ? ClusterNetwork(self, folder: folder) : nil
  }
}
