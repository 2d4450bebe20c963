import Base
import ClusterCore
import CommandKit
import Daemons
import Linux
import NodeNetwork
import NodeNetworkCore

extension ClusterPlan {
  func checkRoutingFamilies() throws(InvalidFlagError) {
    try ProxyFlags.validateIPFamilies(
      network.overlay, network.bgp, families: network.ipv6 == nil ? [.v4] : [.v4, .v6])
  }

  /// The missing kernel modules and programs that the overlay and BGP require on this host.
  var routingProblems: [CommandError] {
    guard !nodes.isEmpty else { return [] }
    var problems: [CommandError] = []
    if let failure = ProxyKernelWriter.checkKernelSupport(for: network.overlay) {
      problems.append(CommandError(failure.description))
    }
    if network.bgp.isEnabled, !BGPSpeaker.isInstalled {
      problems.append(
        CommandError(
          "BGP requires bird, which is not installed", advice: "run apt-get install -y bird2"))
    }
    return problems
  }

  /// Returns a message if the ranges overlap each other or a network of this host, and nil
  /// otherwise.
  func rangeOverlapMessage() throws(Errno) -> String? {
    var kernel = try NetlinkSocket(.route)
    for (pods, services) in zip(clusterRanges, serviceRanges) {
      let nodes = membership == nil ? nodeRanges.first(of: pods.family) : nil
      let conflict = ClusterIPRanges(pods: pods, services: services, nodes: nodes)
        .overlapError(hostNetworks: try kernel.attachedNetworks(pods.family))
      if let conflict { return conflict }
    }
    return nil
  }

  /// Throws if a component on this host would reject its flags.
  func checkSettings() throws {
    try checkRoutingFamilies()
    if let problem = routingProblems.first { throw problem }
    if roles.contains(.node) { _ = try ClusterOptions.validatedAgentFlags(nodeSettings.agentFlags) }
    if roles.contains(.controlPlane) { _ = try APIServerOptions.validated(apiServerFlags) }
  }

  /// Throws if this host does not support the proxy's settings, so that the proxy would fail.
  func checkProxySupport() throws {
    try checkRoutingFamilies()
    if let problem = routingProblems.first { throw problem }
    guard network.proxyMode == .ipvs, !ProxyKernelWriter.hasIPVS else { return }
    throw CommandError(
      "cannot use the ipvs proxy mode: the kernel has no IPVS support",
      advice: "run modprobe ip_vs, or use 'keelson up --proxy-mode nftables'")
  }
}
