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
  let node: String
  let agentCommand: [String]
  let settings: NetworkSettings
  /// The other nodes by name.
  let peers: [String: Peer]
  let peerFix: String
  private let namespace: String?
  private let address: IPAddress
  private let nameServer: IPAddress
  private let apiService: IPEndpoint

  struct Peer: Sendable {
    let address: IPAddress
    let testPod: IPAddress
  }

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
    var nodes: [String: Peer] = [:]
    for site in network.networkNamespaces {
      nodes[site.nodes[0]] = Peer(site.address, pods: plan.podRanges(ofNode: site.index)[0])
    }
    for host in try plan.otherHosts(in: directory) where host.roles.contains(.node) {
      nodes[host.name] = plan.clusterRanges[0].subnet(host.podRangeIndex, prefixLength: 24).map {
        Peer(.v4(host.address), pods: $0)
      }
    }
    let table = try plan.table(in: directory)
    return try network.networkNamespaces.map { site in
      let (node, command) = (site.nodes[0], table[site.nodes[0]]?.command ?? [])
      let flags = AgentFlags(values: try AgentFlags.declared.parse(Array(command.dropFirst(2))))
      return NetworkTestRound(
        node: node, agentCommand: command, settings: try flags.networkSettings(),
        peers: nodes.filter { $0.key != node }, peerFix: peerFailureAdvice(for: plan),
        namespace: site.namespace, address: site.address, nameServer: network.nameServer,
        apiService: IPEndpoint(plan.serviceRanges[0].first.advanced(by: 1), port: 443))
    }
  }

  /// Returns the advice for the case in which nodes can reach each other but their pods cannot.
  private static func peerFailureAdvice(for plan: ClusterPlan) -> String {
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

  func withNodeNamespace<Value>(_ body: () throws -> Value) throws -> Value {
    guard let namespace else { return try body() }
    return try Namespaces.withNamespace(network: namespace) { Result(catching: body) }.get()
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
        outcome.results[check] = (error as? Errno)?.description.lowercased() ?? "\(error)"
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
    check(.dns) { try pods.client.sendDNSQuery(apiService.address.reverseName, at: nameServer) }
    check(.service) { try pods.client.connect(to: apiService) }
    checkIngress(of: node, at: address, ports: outcome.ingressPorts)
    for name in selected {
      guard let peer = peers[name] else { continue }
      let ports = check(.podToPeer(name)) {
        try NetworkCheckPods.requestIngressPorts(peer.testPod, from: pods.client)
      }
      guard let ports else { continue }
      check(.hostToPeer(name)) { try NetworkCheckPods.requestIngressPorts(peer.testPod, from: nil) }
      checkIngress(of: name, at: peer.address, ports: ports ?? [])
    }
    return outcome
  }
}

extension NetworkTestRound.Peer {
  fileprivate init(_ address: IPAddress, pods: IPRange) {
    self.init(address: address, testPod: NetworkCheckPods.serverAddress(in: pods))
  }
}

extension IPAddress {
  /// The name for a reverse lookup of an IPv4 address. The cluster's DNS server responds to it
  /// itself, whatever the cluster domain is.
  var reverseName: String { octets.reversed().map { "\($0)." }.joined() + "in-addr.arpa" }
}
