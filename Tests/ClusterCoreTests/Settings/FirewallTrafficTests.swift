import Base
import NodeNetworkCore
import Testing

@testable import ClusterCore
@testable import Simulator

/// The first packet of a connection that is not translated.
private struct Packet {
  var chain = FirewallChain.input
  var interface = "eth0"
  var source: String
  var destination = "10.0.0.1"
  /// Nil for IP-in-IP.
  var port: (transport: IPProtocol, number: UInt16)?

  func matches(_ rule: FirewallRule) -> Bool {
    guard let source = IPAddress(source), let destination = IPAddress(destination),
      rule.chain == chain, rule.family == source.family, rule.connection == nil
    else { return false }
    let hasInterface = rule.interface.map {
      $0.hasSuffix("*") ? interface.hasPrefix(String($0.dropLast())) : interface == $0
    }
    let hasTransport = rule.transport.map {
      guard case .ports(let transport, let numbers) = $0 else { return port == nil }
      return transport == port?.transport && numbers.contains(port?.number ?? 0)
    }
    let conditions = [
      hasInterface, hasTransport, rule.source?.contains(source),
      rule.destination?.contains(destination),
    ]
    return !conditions.contains(false)
  }
}

/// The expected traffic is from `keelson help firewalls` and `keelson help hosts`.
@Suite struct `The traffic that a firewall accepts` {
  private var plan = ClusterPlan(token: "cluster", members: [], nodes: [])
  private var admitsHosts = false
  private let server = "10.0.0.2"
  private let node = "10.0.0.3"
  private let stranger = "10.0.0.9"

  init() { setRoles(.all) }

  private mutating func setRoles(_ roles: HostRoles) {
    let hosts = [roles, .all, .node].enumerated().map { index, roles in
      var host = Host(
        name: "h\(index)", address: IPv4Address(bits: 0x0A00_0001 + UInt32(index)), roles: roles)
      (host.uid, host.podRangeIndex, host.isServing) = ("\(index)", index, true)
      return host
    }
    var membership = HostMembership(
      host: hosts[0], hostNetwork: IPv4Range(hosts[0].address, prefixLength: 24))
    membership.servers = HostList(hosts)
    plan.setMembership(membership)
    plan.network.isOn = true
  }

  private func accepts(_ packet: Packet) -> Bool {
    let files = SimulatedMachine(name: "h0", address: .loopback).files
    return RequiredFirewallTraffic(plan, files: files, frontends: [], admitsHosts: admitsHosts)
      .rules.contains(where: packet.matches)
  }

  @Test(arguments: OverlayMode.allCases)
  mutating func `only the cluster's hosts can send packets of the chosen overlay`(
    overlay: OverlayMode
  ) {
    plan.network.overlay = overlay
    let tunnels: [(OverlayMode, (IPProtocol, UInt16)?)] = [
      (.vxlan, (.udp, 8472)), (.wireguard, (.udp, 51871)), (.ipip, nil),
    ]
    for (mode, port) in tunnels {
      #expect(accepts(Packet(source: node, port: port)) == (mode == overlay))
      #expect(!accepts(Packet(source: stranger, port: port)))
      let outgoing = Packet(chain: .output, source: "10.0.0.1", destination: node, port: port)
      #expect(accepts(outgoing) == (mode == overlay))
    }
  }

  @Test(arguments: OverlayMode.allCases)
  mutating func
    `other hosts' pods reach this host's pods only through the overlay, if there is one`(
      overlay: OverlayMode
    )
  {
    plan.network.overlay = overlay
    var packet = Packet(
      chain: .forward, source: "10.244.2.5", destination: "10.244.0.5", port: (.tcp, 80))
    #expect(accepts(packet) == (overlay == .hostRoutes))
    packet.interface = overlay.deviceName ?? "eth0"
    #expect(accepts(packet))
    (packet.interface, packet.source) = ("eth0", stranger)
    #expect(!accepts(packet))
  }

  @Test func `the host does not forward other hosts' packets to the outside`() {
    var packet = Packet(
      chain: .forward, source: "10.244.2.5", destination: "192.0.2.1", port: (.tcp, 443))
    #expect(!accepts(packet))
    (packet.interface, packet.source) = ("vethkp1", "10.244.0.5")
    #expect(accepts(packet))
  }

  @Test func `pods reach Services, the API server and the node agent, but no other port`() {
    var packet = Packet(interface: "vethkp1", source: "10.244.0.5")
    let open = [22, 179, 2379, 2380, 2381, 6443, 6444, 10250].filter { (port: UInt16) in
      packet.port = (.tcp, port)
      return accepts(packet)
    }
    #expect(open == [6443, 10250])
    (packet.destination, packet.port) = ("10.96.0.10", (.udp, 53))
    #expect(accepts(packet))
    (packet.interface, packet.source) = ("eth0", stranger)
    #expect(!accepts(packet))
  }

  @Test(arguments: [HostRoles.all, .controlPlane, .store, .node], [true, false])
  mutating func `a join token opens only port 6444, and only on control plane hosts`(
    roles: HostRoles, hasToken: Bool
  ) {
    setRoles(roles)
    admitsHosts = hasToken
    let open = [2379, 2380, 2381, 6443, 6444, 10250].filter {
      accepts(Packet(source: stranger, port: (.tcp, $0)))
    }
    #expect(open == (hasToken && roles.contains(.controlPlane) ? [6444] : []))
  }

  @Test mutating func `only servers take part in the election of the virtual IP`() {
    #expect(!accepts(Packet(source: server, port: (.udp, 6444))))
    plan.membership?.apiAddress = SimulatedCluster.apiAddress
    #expect(accepts(Packet(source: server, port: (.udp, 6444))))
    #expect(!accepts(Packet(source: node, port: (.udp, 6444))))
  }

  @Test mutating func `with a single CA, nodes reach the client port but not the peer port`() {
    plan.hasSingleCA = true
    setRoles(.all)
    #expect(
      [2379, 2380, 2381].filter { accepts(Packet(source: node, port: (.tcp, $0))) } == [2379])
  }

  @Test mutating func `a BGP peer reaches only port 179, and only of a node`() throws {
    plan.network.bgp.peers = [try #require(BGPPeer("\(stranger)=65000"))]
    #expect(accepts(Packet(source: stranger, port: (.tcp, 179))))
    #expect(!accepts(Packet(source: stranger, port: (.tcp, 10250))))
    #expect(!accepts(Packet(source: node, port: (.tcp, 179))))
    setRoles(.controlPlane)
    #expect(!accepts(Packet(source: stranger, port: (.tcp, 179))))
  }

  @Test mutating func `the pods of CNI plugins are recognized by their addresses`() {
    let packet = Packet(
      chain: .forward, interface: "cni0", source: "10.244.0.5", destination: "192.0.2.1",
      port: (.tcp, 443))
    #expect(!accepts(packet))
    plan.nodeSettings.agentFlags = ["--cni-conf-dir=/etc/cni/net.d"]
    #expect(accepts(packet))
  }

  @Test mutating func `a single host opens the store's port for nodes only on its bridge`() {
    plan = ClusterPlan(
      token: "cluster",
      members: [.init(name: "s1", clientPort: 12379, peerPort: 12380, nodePort: 12381)],
      nodes: ["n1", "n2"])
    (plan.network.isOn, plan.network.hostNodeCount) = (true, 1)
    var packet = Packet(
      interface: "keelson0", source: "10.243.0.2", destination: "10.243.0.1", port: (.tcp, 12381))
    #expect(accepts(packet))
    packet.interface = "eth0"
    #expect(!accepts(packet))
    (packet.interface, packet.port) = ("keelson0", (.tcp, 12379))
    #expect(!accepts(packet))
  }
}

@Suite struct `The nftables table of firewalld` {
  private static let chain = "inet firewalld KEELSON-INPUT"
  private let rules: [FirewallRule]

  init() throws {
    let ranges = try ["192.0.2.1/32", "2001:db8::/64"].map { try #require(IPRange($0)) }
    rules = FirewallRule.allowing("hosts", at: ranges, .tcp([6444, 6443]))
  }

  /// Plans the change to a table as `nft --handle list table` prints it.
  private func script(_ chains: [String: [String]], to rules: [FirewallRule]) -> [String] {
    let text = chains.map { name, lines in
      "\tchain \(name) { # handle 1\n" + lines.map { "\t\t\($0)\n" }.joined() + "\t}\n"
    }.joined()
    let table = FirewalldNFTablesRuleset("table inet firewalld { # handle 1\n\(text)}\n")
    return (table.planUpdate(to: rules).script ?? "").split(byte: "\n").map(String.init)
  }

  private var installed: [String: [String]] {
    let added = script(["filter_INPUT": []], to: rules).compactMap {
      $0.removingPrefix("add rule \(Self.chain) ")
    }
    return [
      "filter_INPUT": ["jump KEELSON-INPUT # handle 42", "jump filter_INPUT_ZONES # handle 7"],
      "KEELSON-INPUT": added.map { "\($0) # handle 50" },
    ]
  }

  @Test func `the chain is complete before the jump is inserted, and there is no output chain`() {
    let lines = script(["filter_INPUT": [], "filter_OUTPUT": []], to: rules)
    #expect(lines.first == "add chain \(Self.chain)")
    #expect(lines.last == "insert rule inet firewalld filter_INPUT jump KEELSON-INPUT")
    #expect(
      lines.filter { $0.hasSuffix("accept") } == [
        "add rule \(Self.chain) meta nfproto ipv4 ip saddr 192.0.2.1/32 tcp dport { 6443,6444 } accept",
        "add rule \(Self.chain) meta nfproto ipv6 ip6 saddr 2001:db8::/64 tcp dport { 6443,6444 } accept",
      ])
  }

  @Test func `a table that is up to date, or has no base chain, is not changed`() {
    #expect(script(installed, to: rules).isEmpty)
    #expect(script([:], to: rules).isEmpty)
  }

  @Test func `a missing or different rule rewrites the chain without a second jump`() {
    var (damaged, changed) = (installed, rules)
    damaged["KEELSON-INPUT"]?.removeFirst()
    changed[0].source = IPRange("192.0.2.2/32")
    for lines in [script(damaged, to: rules), script(installed, to: changed)] {
      #expect(lines.contains("flush chain \(Self.chain)"))
      #expect(!lines.contains { $0.contains("jump") })
    }
  }

  @Test func `a lost jump is inserted again without rewriting the chain`() {
    var chains = installed
    chains["filter_INPUT"]?.removeFirst()
    #expect(
      script(chains, to: rules) == ["insert rule inet firewalld filter_INPUT jump KEELSON-INPUT"])
  }

  @Test func `the removal deletes only Keelson's jump, and then its chain`() {
    #expect(
      script(installed, to: []) == [
        "delete rule inet firewalld filter_INPUT handle 42", "flush chain \(Self.chain)",
        "delete chain \(Self.chain)",
      ])
  }
}
