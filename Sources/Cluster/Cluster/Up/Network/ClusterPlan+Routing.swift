import Base
import CommandKit
import Daemons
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
}
