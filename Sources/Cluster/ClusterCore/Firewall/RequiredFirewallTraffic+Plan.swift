import AddOnBundles
import Base
import NodeAgentCore
import NodeNetworkCore

extension RequiredFirewallTraffic {
  /// `frontends` are those of the host's proxy. `admitsHosts` is whether a join token is valid.
  public init(
    _ plan: ClusterPlan, files: HostFiles, frontends: [Frontend], admitsHosts: Bool
  ) {
    self.init()
    let directory = files.directory
    let addOnPorts = files.environment.enabledAddOns(of: plan).map(\.installation.port).filter {
      $0 != 0
    }
    podPorts = plan.apiServers.map(\.port) + addOnPorts
    if !plan.nodes.isEmpty { podPorts.append(HostMembership.agentPort) }
    let hosts = plan.otherHosts(in: files.history)
    self.hosts = hosts.map(\.addressRange)
    if plan.membership != nil {
      addPeers(hosts, of: plan, addOnPorts: addOnPorts)
      if plan.roles.contains(.controlPlane), admitsHosts {
        joinPort = HostMembership.hostAgentPort
      }
    }
    guard let network = plan.activeNetwork(in: directory) else { return }
    interfaces = plan.nodes.isEmpty ? [] : [PodLink.namePrefix + "*"]
    if !plan.nodes.isEmpty, let name = plan.network.overlay.deviceName { interfaces.append(name) }
    if network.bridgeLayout != nil {
      interfaces.append(BridgeLayout.name)
      peers = [
        AllowedPeers(
          "the nodes on \(BridgeLayout.name)", ranges: [network.nodeRanges[0]],
          interface: BridgeLayout.name,
          tcp: plan.members.map { $0.portForNodes(at: network.hostAddress) },
          udp: plan.network.overlay.udpPorts, acceptsIPIP: plan.network.overlay == .ipip)
      ]
    }
    if !plan.nodes.isEmpty {
      let routers = plan.network.bgp.peers.map { IPRange(only: $0.address) }
      peers.append(AllowedPeers("the BGP peers", ranges: routers, tcp: [BGPSettings.port]))
    }
    for (pods, services) in zip(plan.clusterRanges, plan.serviceRanges) {
      networks.append(Network(pods: pods, services: services, of: plan, hosts: hosts))
    }
    self.frontends = frontends
  }

  /// Adds the other hosts as peers. The port lists are the same on all hosts, because the rules
  /// also accept outgoing connections.
  private mutating func addPeers(_ hosts: [Host], of plan: ClusterPlan, addOnPorts: [UInt16]) {
    guard let localHost = plan.membership?.host else { return }
    let member = ClusterPlan.Member(of: localHost, hasNodePort: !plan.hasSingleCA)
    let tcp = [
      member.portForNodes(at: localHost.address), HostMembership.apiPort,
      HostMembership.hostAgentPort, HostMembership.agentPort,
    ]
    peers = [
      AllowedPeers(
        "the cluster's hosts", ranges: hosts.map(\.addressRange), tcp: tcp + addOnPorts,
        udp: plan.network.overlay.udpPorts, acceptsIPIP: plan.network.overlay == .ipip)
    ]
    guard localHost.roles.isServer else { return }
    peers.append(
      AllowedPeers(
        "store and control plane hosts", ranges: hosts.filter(\.roles.isServer).map(\.addressRange),
        tcp: [member.clientPort, member.peerPort],
        udp: plan.membership?.apiAddress == nil ? [] : [HostMembership.hostAgentPort]))
  }
}

extension RequiredFirewallTraffic.Network {
  fileprivate init(pods: IPRange, services: IPRange, of plan: ClusterPlan, hosts: [Host]) {
    self.init(pods: pods, services: services)
    usesPlugins = plan.nodeSettings.usesCNIPlugins
    let nodes = plan.nodeRanges.filter { $0.family == pods.family }
    guard plan.membership != nil else {
      local = [pods] + nodes
      return
    }
    if !plan.nodes.isEmpty { local = plan.podRanges(ofNode: 0).filter { $0.family == pods.family } }
    guard plan.network.overlay == .hostRoutes else { return }
    // The host list has no IPv6 addresses, so the hosts' IPv6 subnet is used instead.
    remote = [pods] + (pods.family == .v4 ? hosts.map(\.addressRange) : nodes)
  }
}

extension Host {
  fileprivate var addressRange: IPRange { IPRange(only: .v4(address)) }
}
