import Base
import NodeAgentCore
import NodeNetworkCore

/// The traffic from and to the pods of a host, in one IP family.
struct PodTraffic {
  let pods: IPRange
  let services: IPRange
  /// The interfaces that only pods and nodes of the cluster can send on.
  var interfaces: [String] = []
  /// The other hosts, which send to this host's pods through the tunnel.
  var hosts: [IPRange] = []
  /// The host's TCP ports that pods connect to.
  var hostPorts: [UInt16] = []
  /// The destinations that this host routes to its own pods and nodes.
  var local: [IPRange] = []
  /// The addresses of other hosts' pods and nodes, if their packets arrive without encapsulation.
  var remote: [IPRange] = []
  /// Whether CNI plugins create the pods' interfaces, whose names are then unknown.
  var usesPlugins = false

  var rules: [FirewallRule] { forwardRules + inputRules + outputRules }

  /// The addresses of all pods, and of this host's nodes.
  private var senders: [IPRange] { [pods] + local.filter { !pods.contains($0) } }

  private var forwardRules: [FirewallRule] {
    let base = FirewallRule(chain: .forward, family: pods.family)
    let purpose = "traffic from and between pods"
    var rules = interfaces.map { base.on($0, sources: senders + hosts).matching(for: purpose) }
    rules.append(base.matching(from: pods, state: .established))
    for range in senders {
      rules += [
        base.matching(to: range, state: .established),
        base.matching(to: range, state: .translated(from: nil), for: FirewallRule.publishedTraffic),
      ]
    }
    for range in local {
      if usesPlugins { rules.append(base.matching(from: range, for: purpose)) }
      rules += remote.map { base.matching(from: $0, to: range, for: purpose) }
    }
    return rules
  }

  /// Pods may reach only Services and `hostPorts`, so the host's other ports stay closed to them.
  private var inputRules: [FirewallRule] {
    let base = FirewallRule(chain: .input, family: pods.family)
    let purpose = "cluster IPs and cluster DNS from pods"
    var origins = interfaces.map { base.on($0, sources: senders) }
    if usesPlugins || !remote.isEmpty { origins.append(base.matching(from: pods)) }
    return origins.flatMap { origin in
      [
        origin.matching(state: .established), origin.matching(to: services, for: purpose),
        origin.matching(state: .translated(from: services), for: purpose),
      ]
        + [FirewallRule.Transport].tcp(hostPorts).map {
          origin.matching($0, for: "\($0) from pods")
        }
    }
  }

  private var outputRules: [FirewallRule] {
    let base = FirewallRule(
      chain: .output, family: pods.family, purpose: FirewallRule.outgoingTraffic)
    return interfaces.map { base.on($0, sources: []) }
      + [pods, services].map { base.matching(to: $0) }
  }
}

extension PodTraffic {
  init(pods: IPRange, services: IPRange, of plan: ClusterPlan, hosts: [IPRange]) {
    self.init(pods: pods, services: services, hosts: hosts.filter { $0.family == pods.family })
    usesPlugins = plan.nodeSettings.usesCNIPlugins
    hostPorts = plan.apiServers.map(\.port)
    if !plan.nodes.isEmpty {
      hostPorts.append(HostMembership.agentPort)
      interfaces = [PodLink.namePrefix + "*", plan.network.overlay.deviceName].compactMap(\.self)
      local = plan.podRanges(ofNode: 0).filter { $0.family == pods.family }
    }
    let nodes = plan.nodeRanges.filter { $0.family == pods.family }
    if plan.membership == nil {
      interfaces.append(BridgeLayout.name)
      local = [pods] + nodes
    } else if plan.network.overlay == .hostRoutes {
      // The host list has no IPv6 addresses, so the hosts' IPv6 subnet is used instead.
      remote = [pods] + (pods.family == .v4 ? hosts : nodes)
    }
  }
}
