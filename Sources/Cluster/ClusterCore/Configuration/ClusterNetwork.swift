public import Base
public import NodeAgentCore
import NodeNetworkCore

/// The cluster network on this host: a bridge, and a network namespace for each additional node. A
/// host of a multi-host cluster has neither, because its only node uses the host's address.
public struct ClusterNetwork: Sendable {
  public let bridgeLayout: BridgeLayout?
  public let hostAddress: IPv4Address
  public let nodeRanges: [IPRange]
  /// The network namespaces, with the host's first. Empty for a cluster without nodes.
  public let networkNamespaces: [NodeNetworkNamespace]
  public let podRanges: [IPRange]
  public let serviceRanges: [IPRange]
  public let directory: ClusterDirectory

  /// One network namespace, with its proxy and DNS server. Both are named after its first node.
  public struct NodeNetworkNamespace: Sendable {
    /// The index of its first node among the cluster's nodes.
    public let index: Int
    public let nodes: [String]
    /// One address for each IP family, IPv4 first.
    public let addresses: [IPAddress]
    /// The file at which the namespace is pinned, or nil for the host's namespace.
    public let namespace: String?
    /// Whether other hosts can reach the address. If so, health and metrics are served only on
    /// loopback.
    var isExposed = false

    public var address: IPAddress { addresses[0] }
    private var healthAddress: IPAddress { isExposed ? .v4(.loopback) : address }

    /// The proxy and the DNS server use the default metrics ports of kube-proxy and CoreDNS.
    public var proxy: Daemon {
      Daemon(name: "\(nodes[0])-proxy", health: .init(healthAddress, port: 10_249))
    }
    public var nameServer: Daemon {
      Daemon(name: "\(nodes[0])-dns", health: .init(healthAddress, port: 9153))
    }
  }

  public struct Daemon: Sendable {
    public let name: String
    public let health: IPEndpoint
  }

  /// Describes the plan's network, whether or not it is enabled.
  public init(_ plan: ClusterPlan, directory: ClusterDirectory) {
    (podRanges, serviceRanges) = (plan.clusterRanges, plan.serviceRanges)
    self.directory = directory
    nodeRanges = plan.nodeRanges
    if let membership = plan.membership {
      (bridgeLayout, hostAddress) = (nil, membership.host.address)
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
    (bridgeLayout, hostAddress) = (layout, address)
    networkNamespaces = hostNodes.isEmpty ? [] : [host] + additional
  }

  public var daemons: [Daemon] { networkNamespaces.flatMap { [$0.proxy, $0.nameServer] } }
  public var nameServer: IPAddress { hostNetwork.nameServer }

  public var summary: String {
    "nodes \(nodeRanges.commaList)\(bridgeLayout == nil ? "" : " on " + BridgeLayout.name), "
      + "pods \(podRanges.commaList), Services \(serviceRanges.commaList), DNS \(nameServer)"
  }

  private var hostNetwork: NodeNetworkSettings {
    NodeNetworkSettings(
      nodeAddress: .v4(hostAddress), clusterRange: podRanges[0], serviceRange: serviceRanges[0])
  }

  public func networkNamespace(of node: String) -> NodeNetworkNamespace? {
    networkNamespaces.first { $0.nodes.contains(node) }
  }

}

extension ClusterPlan {
  public func activeNetwork(in directory: ClusterDirectory) -> ClusterNetwork? {
    network.isOn ? ClusterNetwork(self, directory: directory) : nil
  }
}
