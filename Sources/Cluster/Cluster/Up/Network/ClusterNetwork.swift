import Base
import ClusterCore
import CommandKit
import Linux
import NodeAgent
import NodeAgentCore
import NodeNetwork
import NodeNetworkCore

/// The cluster network on this host: a bridge, and a network namespace for each additional node. A
/// host of a multi-host cluster has neither, because its only node uses the host's address.
struct ClusterNetwork {
  let bridge: NodeBridge?
  let hostAddress: IPv4Address
  let nodeRanges: [IPRange]
  /// The network namespaces, with the host's first. Empty for a cluster without nodes.
  let networkNamespaces: [NodeNetworkNamespace]
  private let podRanges: [IPRange]
  private let serviceRanges: [IPRange]
  private let directory: ClusterDirectory

  /// One network namespace, with its proxy and DNS server. Both are named after its first node.
  struct NodeNetworkNamespace {
    /// The index of its first node among the cluster's nodes.
    let index: Int
    let nodes: [String]
    /// One address for each IP family, IPv4 first.
    let addresses: [IPAddress]
    /// The file at which the namespace is pinned, or nil for the host's namespace.
    let namespace: String?
    /// Whether other hosts can reach the address. If so, health and metrics are served only on
    /// loopback.
    var isExposed = false

    var address: IPAddress { addresses[0] }
    private var healthAddress: IPAddress { isExposed ? .v4(.loopback) : address }

    /// The proxy and the DNS server use the default metrics ports of kube-proxy and CoreDNS.
    var proxy: Daemon {
      Daemon(name: "\(nodes[0])-proxy", health: .init(healthAddress, port: 10_249))
    }
    var nameServer: Daemon {
      Daemon(name: "\(nodes[0])-dns", health: .init(healthAddress, port: 9153))
    }
  }

  struct Daemon {
    let name: String
    let health: IPEndpoint
  }

  /// Describes the plan's network, whether or not it is enabled.
  init(_ plan: ClusterPlan, directory: ClusterDirectory) {
    (podRanges, serviceRanges) = (plan.clusterRanges, plan.serviceRanges)
    self.directory = directory
    nodeRanges = plan.nodeRanges
    if let membership = plan.membership {
      (bridge, hostAddress) = (nil, membership.host.address)
      networkNamespaces = plan.nodes.map {
        NodeNetworkNamespace(
          index: 0, nodes: [$0], addresses: membership.addresses, namespace: nil, isExposed: true)
      }
      return
    }
    let layout = BridgeLayout(ranges: nodeRanges, owner: directory.path)
    let hostNodes = Array(plan.nodes.prefix(plan.network.hostNodeCount ?? 1))
    let host = NodeNetworkNamespace(
      index: 0, nodes: hostNodes, addresses: layout.addresses(ofNode: 0), namespace: nil)
    let additional = plan.nodes.enumerated().dropFirst(hostNodes.count).map { index, node in
      NodeNetworkNamespace(
        index: index, nodes: [node], addresses: layout.addresses(ofNode: index),
        namespace: directory.networkNamespaceFile(of: node))
    }
    guard let address = host.address.ipv4 else { preconditionFailure("IPv4 comes first") }
    (bridge, hostAddress) = (NodeBridge(layout), address)
    networkNamespaces = hostNodes.isEmpty ? [] : [host] + additional
  }

  var daemons: [Daemon] { networkNamespaces.flatMap { [$0.proxy, $0.nameServer] } }
  var nameServer: IPAddress { hostNetwork.nameServer }

  var summary: String {
    "nodes \(nodeRanges.commaList)\(bridge == nil ? "" : " on " + BridgeLayout.name), "
      + "pods \(podRanges.commaList), Services \(serviceRanges.commaList), DNS \(nameServer)"
  }

  private var hostNetwork: NodeNetworkSettings {
    NodeNetworkSettings(
      nodeAddress: .v4(hostAddress), clusterRange: podRanges[0], serviceRange: serviceRanges[0])
  }

  func networkNamespace(of node: String) -> NodeNetworkNamespace? {
    networkNamespaces.first { $0.nodes.contains(node) }
  }

  /// Returns whether any part of the network exists in the kernel, which is true from `create`
  /// until `remove` or a reboot.
  func exists() throws -> Bool {
    try Mounts.isMountPoint(directory.hostNamespace) || bridge?.lookUpOwner() == .thisCluster
  }

  /// Creates the missing parts of the network.
  func create() throws(HostOperationError) {
    guard let bridge else { return }
    try bridge.addToHostFilter()
    try bridge.create(excluding: podRanges + serviceRanges)
    try bridge.mountHostNamespace(at: directory.hostNamespace)
    for site in networkNamespaces {
      if let namespace = site.namespace { try bridge.connect(node: site.index, at: namespace) }
    }
  }

  /// Restores outbound connectivity for the additional nodes. Returns whether it was missing.
  func restoreEgress() throws(HostOperationError) -> Bool {
    try bridge?.restoreNAT(excluding: podRanges + serviceRanges) == true
  }

  /// Stops haproxy and BIRD in each network namespace. The proxies must have exited.
  private func stopDaemons() throws {
    for namespacePath in networkNamespaces.compactMap(\.namespace)
    where Mounts.isMountPoint(namespacePath) {
      try Namespaces.withNamespace(network: namespacePath, IngressServer.removeHAProxy)
      try Namespaces.withNamespace(network: namespacePath) {
        Result(catching: BGPSpeaker.stopAndRemoveFiles)
      }.get()
    }
    // Another cluster may have taken over the host's network since this one ran.
    if try bridge == nil || exists() && bridge?.lookUpOwner() != .anotherCluster {
      try IngressServer.removeHAProxy()
      try BGPSpeaker.stopAndRemoveFiles()
    }
  }

  /// Removes the network and everything that its proxies created. The proxies must have exited.
  func remove() throws {
    try stopDaemons()
    guard let bridge else {
      return networkNamespaces.isEmpty ? () : try ProxyKernelWriter.removeAllKernelState()
    }
    if try exists(), try bridge.lookUpOwner() != .anotherCluster {
      // The rules and routes of the additional nodes are deleted with their namespaces.
      try ProxyKernelWriter.removeAllKernelState()
      for site in networkNamespaces.dropFirst() { try bridge.disconnect(node: site.index) }
      try bridge.remove()
    }
    try bridge.removeFromHostFilter()
    for namespacePath in networkNamespaces.compactMap(\.namespace) {
      if Mounts.isMountPoint(namespacePath) {
        // The host filter has files, which would outlast the namespace.
        try Namespaces.withNamespace(network: namespacePath) {
          Result(catching: ProxyKernelWriter.removeFromHostFilter)
        }.get()
      }
      try Mounts.removeTree(namespacePath)
    }
    try Mounts.removeTree(directory.hostNamespace)
  }
}

extension ClusterPlan {
  func activeNetwork(in directory: ClusterDirectory) -> ClusterNetwork? {
    network.isOn ? ClusterNetwork(self, directory: directory) : nil
  }
}
