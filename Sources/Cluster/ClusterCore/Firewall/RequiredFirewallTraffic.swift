public import Base

/// The traffic that a host's firewall must accept for the cluster to work.
public struct RequiredFirewallTraffic: Sendable {
  /// One entry for each IP family; empty if the host has no pod network.
  public var networks: [Network] = []
  /// The interfaces that only pods and nodes of the cluster can send on.
  public var interfaces: [String] = []
  public var hosts: [IPRange] = []
  /// The host's TCP ports that pods connect to.
  public var podPorts: [UInt16] = []
  /// The other nodes and hosts, grouped by the ports that they connect to.
  public var peers: [AllowedPeers] = []
  /// The TCP port that accepts joining hosts; nil while no join token is valid.
  public var joinPort: UInt16?
  /// The node ports and external addresses that IPVS serves.
  public var frontends: [Frontend] = []

  public struct Network: Sendable {
    public let pods: IPRange
    public let services: IPRange
    /// The destinations that this host routes to its own pods and nodes.
    public var local: [IPRange] = []
    /// The addresses of other hosts' pods and nodes, if their packets arrive without encapsulation.
    public var remote: [IPRange] = []
    /// Whether CNI plugins create the pods' interfaces, whose names are then unknown.
    public var usesPlugins = false

    /// The addresses of all pods, and of this host's nodes.
    var senders: [IPRange] { [pods] + local.filter { !pods.contains($0) } }

    public init(pods: IPRange, services: IPRange) {
      self.pods = pods
      self.services = services
    }
  }

  public struct AllowedPeers: Sendable {
    let name: String
    let ranges: [IPRange]
    let interface: String?
    let ports: [FirewallRule.Ports]
    let acceptsIPIP: Bool

    public init(
      _ name: String, ranges: [IPRange], interface: String? = nil, tcp: [UInt16],
      udp: [UInt16] = [], acceptsIPIP: Bool = false
    ) {
      self.acceptsIPIP = acceptsIPIP
      self.name = name
      self.ranges = ranges
      self.interface = interface
      ports = Self.portGroups(.tcp, tcp) + Self.portGroups(.udp, udp)
    }

    /// Splits the ports into groups of 15, the limit of one iptables rule.
    static func portGroups(_ transport: IPProtocol, _ numbers: [UInt16]) -> [FirewallRule.Ports] {
      let sorted = Set(numbers).sorted()
      return stride(from: 0, to: sorted.count, by: 15).map {
        FirewallRule.Ports(transport: transport, numbers: Array(sorted[$0...].prefix(15)))
      }
    }
  }

  public struct Frontend: Sendable {
    let endpoint: IPEndpoint
    let transport: IPProtocol

    public init(_ endpoint: IPEndpoint, _ transport: IPProtocol) {
      self.endpoint = endpoint
      self.transport = transport
    }
  }

  private static let podTraffic = "traffic from and between pods"
  private static let serviceTraffic = "cluster IPs and cluster DNS from pods"
  private static let publishedTraffic = "node ports, load balancer addresses and pods' host ports"
  private static let outgoingTraffic = "connections from this host to the cluster"

  public init() {}

  public var rules: [FirewallRule] {
    let join = joinPort.map {
      FirewallRule(
        chain: .input, family: .v4, ports: .init(transport: .tcp, numbers: [$0]),
        purpose: "TCP \($0) from any address, while a join token is valid")
    }
    return networks.flatMap { forwardRules($0) + inputRules($0) + outputRules($0) }
      + peers.flatMap(Self.rules) + frontends.compactMap(rule) + [join].compactMap(\.self)
  }

  private func forwardRules(_ network: Network) -> [FirewallRule] {
    let base = FirewallRule(chain: .forward, family: network.pods.family)
    // Other hosts send to this host's pods through the tunnel.
    let sources = network.senders + hosts.filter { $0.family == base.family }
    var rules = interfaces.map { name in
      base.modifiedCopy(Self.podTraffic) { ($0.interface, $0.interfaceSources) = (name, sources) }
    }
    rules.append(
      base.modifiedCopy(nil) { ($0.source, $0.connection) = (network.pods, .established) })
    for range in network.senders {
      rules.append(
        base.modifiedCopy(nil) { ($0.destination, $0.connection) = (range, .established) })
      rules.append(
        base.modifiedCopy(Self.publishedTraffic) {
          ($0.destination, $0.connection) = (range, .translated(from: nil))
        })
    }
    for range in network.local {
      if network.usesPlugins {
        rules.append(base.modifiedCopy(Self.podTraffic) { $0.source = range })
      }
      rules += network.remote.map { source in
        base.modifiedCopy(Self.podTraffic) { ($0.source, $0.destination) = (source, range) }
      }
    }
    return rules
  }

  /// Pods may reach only Services and `podPorts`, so the host's other closed ports stay closed to
  /// them.
  private func inputRules(_ network: Network) -> [FirewallRule] {
    let base = FirewallRule(chain: .input, family: network.pods.family)
    var senders = interfaces.map { name in
      base.modifiedCopy(nil) { ($0.interface, $0.interfaceSources) = (name, network.senders) }
    }
    if network.usesPlugins || !network.remote.isEmpty {
      senders.append(base.modifiedCopy(nil) { $0.source = network.pods })
    }
    return senders.flatMap { sender in
      [
        sender.modifiedCopy(nil) { $0.connection = .established },
        sender.modifiedCopy(Self.serviceTraffic) { $0.destination = network.services },
        sender.modifiedCopy(Self.serviceTraffic) {
          $0.connection = .translated(from: network.services)
        },
      ]
        + AllowedPeers.portGroups(.tcp, podPorts).map { ports in
          sender.modifiedCopy("TCP \(ports.list) from pods") { $0.ports = ports }
        }
    }
  }

  private func outputRules(_ network: Network) -> [FirewallRule] {
    let base = FirewallRule(chain: .output, family: network.pods.family)
    return interfaces.map { name in base.modifiedCopy(Self.outgoingTraffic) { $0.interface = name }
    }
      + [network.pods, network.services].map { range in
        base.modifiedCopy(Self.outgoingTraffic) { $0.destination = range }
      }
  }

  private static func rules(for peers: AllowedPeers) -> [FirewallRule] {
    // Nil stands for IP-in-IP, which has no ports.
    let groups: [FirewallRule.Ports?] = peers.ports.map { $0 } + (peers.acceptsIPIP ? [nil] : [])
    return groups.flatMap { ports -> [FirewallRule] in
      let name = ports.map { "\($0.transport) \($0.list)" } ?? "IP-in-IP"
      return peers.ranges.flatMap { range in
        [
          FirewallRule(
            chain: .input, family: range.family, interface: peers.interface, source: range,
            ports: ports, isIPIP: ports == nil, purpose: "\(name) from \(peers.name)"),
          FirewallRule(
            chain: .output, family: range.family, interface: peers.interface, destination: range,
            ports: ports, isIPIP: ports == nil, purpose: outgoingTraffic),
        ]
      }
    }
  }

  private func rule(for frontend: Frontend) -> FirewallRule? {
    let address = frontend.endpoint.address
    if networks.contains(where: { $0.services.contains(address) }) { return nil }
    return FirewallRule(
      chain: .services, family: address.family, destination: IPRange(only: address),
      ports: .init(transport: frontend.transport, numbers: [frontend.endpoint.port]),
      purpose: Self.publishedTraffic)
  }
}

extension FirewallRule {
  fileprivate func modifiedCopy(_ purpose: String?, _ change: (inout FirewallRule) -> Void)
    -> FirewallRule
  {
    var rule = self
    rule.purpose = purpose
    change(&rule)
    return rule
  }
}
