import AddOnBundles
import Base
import NodeAgentCore
public import NodeNetworkCore

/// The traffic that a host's firewall must accept for the cluster to work.
public struct RequiredFirewallTraffic: Sendable {
  public private(set) var rules: [FirewallRule] = []

  /// `frontends` are the addresses that the host's proxy serves with IPVS. `admitsHosts` is whether
  /// a join token is valid.
  public init(_ plan: ClusterPlan, files: HostFiles, frontends: [Frontend], admitsHosts: Bool) {
    let network = plan.activeNetwork(in: files.directory)
    let hosts = plan.otherHosts(in: files.history)
    let addOns = files.environment.enabledAddOns(of: plan)
    let addOnPorts = addOns.map(\.installation.port).filter { $0 != 0 }
    if network != nil {
      for (pods, services) in zip(plan.clusterRanges, plan.serviceRanges) {
        var traffic = PodTraffic(pods: pods, services: services, of: plan, hosts: hosts.ranges)
        traffic.hostPorts += addOnPorts
        rules += traffic.rules
      }
    }
    if let membership = plan.membership {
      // The ports are the same on all hosts, because the rules also accept outgoing connections.
      let member = ClusterPlan.Member(of: membership.host, hasNodePort: !plan.hasSingleCA)
      let ports = [
        member.portForNodes(at: membership.host.address), HostMembership.apiPort,
        HostMembership.hostAgentPort, HostMembership.agentPort,
      ]
      rules += FirewallRule.allowing(
        "the cluster's hosts", at: hosts.ranges, .tcp(ports + addOnPorts) + plan.overlayTraffic)
      let election = membership.apiAddress == nil ? [] : [HostMembership.hostAgentPort]
      rules += FirewallRule.allowing(
        "store and control plane hosts",
        at: hosts.filter { $0.roles.isServer && membership.host.roles.isServer }.ranges,
        .tcp([member.clientPort, member.peerPort]) + .udp(election))
    } else if let network {
      let ports = plan.members.map { $0.portForNodes(at: network.hostAddress) }
      rules += FirewallRule.allowing(
        "the nodes on \(BridgeLayout.name)", at: [plan.nodeRanges[0]], on: BridgeLayout.name,
        .tcp(ports) + plan.overlayTraffic)
    }
    if network != nil {
      let routers = plan.nodes.isEmpty ? [] : plan.network.bgp.peers.map(\.address)
      rules += FirewallRule.allowing(
        "the BGP peers", at: routers.map(IPRange.init(only:)), .tcp([BGPSettings.port]))
      rules += FirewallRule.allowing(frontends, outside: plan.serviceRanges)
    }
    if admitsHosts, plan.membership != nil, plan.roles.contains(.controlPlane) {
      let port = HostMembership.hostAgentPort
      rules.append(
        FirewallRule(
          chain: .input, family: .v4, transport: .ports(.tcp, [port]),
          purpose: "TCP \(port) from any address, while a join token is valid"))
    }
  }
}

extension FirewallRule {
  /// Returns the rules for connections from and to other nodes or hosts.
  static func allowing(
    _ peers: String, at ranges: [IPRange], on interface: String? = nil, _ transports: [Transport]
  ) -> [FirewallRule] {
    transports.flatMap { transport in
      ranges.flatMap { range in
        [
          FirewallRule(
            chain: .input, family: range.family, interface: interface, source: range,
            transport: transport, purpose: "\(transport) from \(peers)"),
          FirewallRule(
            chain: .output, family: range.family, interface: interface, destination: range,
            transport: transport, purpose: outgoingTraffic),
        ]
      }
    }
  }

  /// Returns the rules for the node ports and external addresses among `frontends`.
  static func allowing(_ frontends: [Frontend], outside services: [IPRange]) -> [FirewallRule] {
    frontends.filter { frontend in !services.contains { $0.contains(frontend.endpoint.address) } }
      .map {
        FirewallRule(
          chain: .services, family: $0.family, destination: IPRange(only: $0.endpoint.address),
          transport: .ports($0.transport, [$0.endpoint.port]), purpose: publishedTraffic)
      }
  }
}

extension ClusterPlan {
  fileprivate var overlayTraffic: [FirewallRule.Transport] {
    network.overlay == .ipip ? [.ipip] : .udp(network.overlay.udpPorts)
  }
}

extension [Host] {
  fileprivate var ranges: [IPRange] { map { IPRange(only: .v4($0.address)) } }
}
