import Base
import ClusterCore
import CommandKit
import Daemons
import Linux
import NodeAgent
import NodeAgentCore
import NodeNetwork
import NodeNetworkCore

/// One round of connectivity tests from a node's test pods, with its targets. Its methods block.
struct NetworkTestRound: Sendable {
  let plan: ClusterPlan
  let site: ClusterNetwork.NodeNetworkNamespace
  let agentCommand: [String]
  let settings: NetworkSettings
  /// The cluster's nodes by name.
  let peers: [String: (address: IPAddress, pods: IPRange)]
  let nameServer: IPAddress

  var node: String { site.nodes[0] }
  var apiService: IPEndpoint { IPEndpoint(plan.apiServiceAddress, port: 443) }

  struct Outcome: Sendable {
    var results: [NetworkChecks.Check: String?] = [:]
    var ingressPorts: [UInt16] = []
  }

  /// Returns one round for each network namespace of this host, and none with CNI plugins.
  static func makeRounds(of plan: ClusterPlan, in directory: ClusterDirectory) throws
    -> [NetworkTestRound]
  {
    guard let network = plan.activeNetwork(in: directory), !plan.nodeSettings.usesCNIPlugins
    else { return [] }
    var peers: [String: (address: IPAddress, pods: IPRange)] = [:]
    for site in network.networkNamespaces {
      peers[site.nodes[0]] = (site.address, plan.podRanges(ofNode: site.index)[0])
    }
    for host in try plan.otherHosts(in: directory) {
      if let pods = plan.podRange(of: host) { peers[host.name] = (.v4(host.address), pods) }
    }
    let table = try plan.table(in: directory)
    return try network.networkNamespaces.map { site in
      let command = table[site.nodes[0]]?.command ?? []
      let flags = AgentFlags(values: try AgentFlags.declared.parse(Array(command.dropFirst(2))))
      return NetworkTestRound(
        plan: plan, site: site, agentCommand: command, settings: try flags.networkSettings(),
        peers: peers, nameServer: network.nameServer)
    }
  }

  /// The advice for the case in which nodes can reach each other but their pods cannot.
  var peerFix: String {
    let firewalls = "check the hosts' firewalls and routes; see 'keelson help host-networks'"
    guard plan.membership != nil else { return firewalls }
    let overlay = plan.network.overlay
    guard overlay == .hostRoutes else {
      let traffic = overlay.udpPorts.first.map { "UDP port \($0)" } ?? "IP protocol 4"
      return "allow \(traffic) between the hosts, which the overlay \(overlay.rawValue) uses\n"
        + "otherwise, " + firewalls
    }
    return "if the network drops packets with pod addresses, as most clouds do, run 'keelson "
      + "settings set --overlay vxlan' on a control plane host\notherwise, " + firewalls
  }

  /// Runs the checks. Those that depend on a failed one are skipped, so that a round stays short.
  func run(from pods: NetworkCheckPods, peers selected: [String]) -> Outcome {
    var outcome = Outcome(ingressPorts: IngressServer.lastStartedPorts())
    @discardableResult
    func check<Value>(_ check: NetworkChecks.Check, _ body: () throws -> Value) -> Value? {
      do {
        let value = try body()
        outcome.results[check] = .some(nil)
        return value
      } catch {
        outcome.results[check] = error.probeFailure
        return nil
      }
    }
    func checkIngress(of node: String, at address: IPAddress, ports: [UInt16]) {
      for port in ports.prefix(2) {
        check(.ingress(node: node, port: port)) {
          try TestPod.connectFromHost(to: IPEndpoint(address, port: port))
        }
      }
    }
    let localPod = pods.server.addresses[0]
    check(.podToPod) { try NetworkCheckPods.requestIngressPorts(localPod, from: pods.client) }
    check(.hostToPod) { try NetworkCheckPods.requestIngressPorts(localPod, from: nil) }
    check(.dns) { try queryDNS(from: pods.client) }
    check(.service) { try pods.client.connect(to: apiService) }
    checkIngress(of: node, at: site.address, ports: outcome.ingressPorts)
    for name in selected {
      guard let peer = peers[name] else { continue }
      let server = NetworkCheckPods.serverAddress(in: peer.pods)
      let ports = check(.podToPeer(name)) {
        try NetworkCheckPods.requestIngressPorts(server, from: pods.client)
      }
      guard let ports else { continue }
      check(.hostToPeer(name)) { try NetworkCheckPods.requestIngressPorts(server, from: nil) }
      checkIngress(of: name, at: peer.address, ports: ports ?? [])
    }
    return outcome
  }

  /// Sends a reverse lookup, which the DNS server answers itself, whatever the cluster domain is.
  func queryDNS(from pod: TestPod) throws {
    let labels = plan.apiServiceAddress.octets.reversed().map { "\($0)." }
    try pod.sendDNSQuery(labels.joined() + "in-addr.arpa", at: nameServer)
  }
}

extension Error {
  /// The reason for a failed connection, as the end of a sentence.
  var probeFailure: String { (self as? Errno)?.description.lowercased() ?? "\(self)" }
}
