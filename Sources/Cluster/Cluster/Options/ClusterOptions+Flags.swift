import Base
import ClusterCore
import CommandKit
import Daemons
import Linux
import NodeAgentCore

/// The flags of `up` and `init`.
extension ClusterOptions {
  private static let clusterWideFlags = [
    "members", "nodes", "api-servers", "runtime", "cluster-cidr", "node-cidr", "overlay",
    "policy", "certificate-validity", "ca-validity", "demo", "dual-stack", "service-cidr",
  ]

  /// The flags that need a role. A control plane host uses those of the other roles too, for the
  /// hosts that join.
  private static let flagsByRole: [(HostRoles, [String])] = [
    (.controlPlane, ["apiserver-flag", "tls-san"]), (.store, ["quota-backend-bytes"]),
    (.node, ["agent-flag", "dns-stub-domain", "trusted-cidr"]),
    (.node, ["proxy-mode", "ipvs-scheduler", "bgp-peer", "bgp-as"]),
  ]

  static func declare(in flags: inout FlagSet) {
    flags.declare("members", .integer, help: "number of store members: 1, 3 or 5 (default 3)")
    flags.declare(
      "nodes", .integer,
      help: "number of nodes to run on this host; use 0 if you start the node agents "
        + "yourself (default 1)")
    flags.declare("api-servers", .integer, help: "number of API servers (default 1)")
    flags.declare(
      "node-cidr", .text, help: "CIDR range for node addresses (default \(NetworkPlan().nodeRange))"
    )
    flags.declare(
      "unset", .repeated,
      help: "saved entry to remove: agent-flag.NAME, apiserver-flag.NAME, dns-stub-domain.DOMAIN, "
        + "tls-san.NAME, bgp-peer.IP or trusted-cidr.RANGE; can be repeated")
    declareSettings(in: &flags)
  }

  /// Declares the flags that `up` shares with `init`.
  static func declareSettings(in flags: inout FlagSet) {
    flags.declare(
      "external-address", .text,
      help: "public IPv4 address of a host behind 1:1 NAT, for its Node and its API server "
        + "certificate; \"none\" removes it")
    flags.declare(
      "tls-san", .repeated,
      help: "additional DNS name or IP address for the API server certificate, "
        + "such as that of a load balancer")
    flags.declare(
      "pki", .text,
      help: "certificate authorities (CAs) to create: \"separate\" for five CAs, one for each "
        + "type of connection, or \"simple\" for one shared CA (default separate)")
    flags.declare(
      "static-pods", .boolean,
      help: "run the API servers, controller managers and schedulers as static pods")
    flags.declare(
      "runtime", .text,
      help: "how to run pods: \"containers\", or \"process\" to run them directly on the "
        + "host (default: keep the current setting; a new cluster uses containers, which "
        + "require root)")
    flags.declare(
      "cluster-cidr", .text,
      help: "CIDR range for pod addresses; each node gets a /24 "
        + "(default \(NetworkSettings.defaultClusterRange))")
    flags.declare(
      "service-cidr", .text,
      help: "CIDR range for the cluster IPs of Services; cannot be changed later "
        + "(default \(NetworkPlan().serviceRange))")
    flags.declare(
      "dual-stack", .boolean,
      help: "assign both IPv4 and IPv6 addresses to pods, Services and nodes")
    declareNetwork(in: &flags)
    IngressOption.declare(in: &flags)
    flags.declare(
      "certificate-validity", .duration, help: "validity period of certificates (default 8760h)")
    flags.declare("ca-validity", .duration, help: "validity period of new CAs (default 87600h)")
    flags.declare(
      "agent-flag", .repeated,
      help: "flag for every node agent (kubelet), as NAME=VALUE; can be repeated; keeps the "
        + "other saved flags; an empty value removes all")
    flags.declare(
      "apiserver-flag", .repeated,
      help: "flag for every API server, as NAME=VALUE; can be repeated; keeps the other saved "
        + "flags; an empty value removes all")
    flags.declare(
      "quota-backend-bytes", .integer,
      help: "storage quota of the store in bytes (default: keep the current quota; 2 GiB "
        + "for a new cluster)")
    AutoscalerFlags.declare(in: &flags)
    BalancerFlags.declare(in: &flags)
  }

  private static func declareNetwork(in flags: inout FlagSet) {
    flags.declare(
      "overlay", .text,
      help: "encapsulation of pod traffic between nodes: none, vxlan, ipip, or wireguard to "
        + "encrypt it (default none)")
    BGPFlags.declare(in: &flags)
    flags.declare(
      "proxy-mode", .text,
      help: "Service proxy mode: ipvs, nftables or auto; auto uses IPVS if the kernel "
        + "supports it, otherwise nftables (default auto)")
    flags.declare(
      "ipvs-scheduler", .text,
      help: "IPVS load-balancing algorithm for Services (default wrr, weighted round robin)")
    flags.declare("policy", .text, help: "enforce NetworkPolicies: on or off (default on)")
    flags.declareFirewallRules(default: "on")
    flags.declare(
      "dns-stub-domain", .repeated,
      help: "DNS server that resolves the names in a domain for pods, as DOMAIN=ADDRESS[:PORT]; "
        + "can be repeated; keeps the other domains; an empty value removes all")
    ProxyFlags.declareTrustedRanges(in: &flags)
  }

  /// Reads the flags that `store up`, `join` and `settings set` have in common with `up`. A command
  /// need not declare all of them.
  init(common values: FlagValues) throws {
    self.init()
    func ranges(_ name: String, _ prefixLengthMax: UInt8) throws -> Ranges? {
      try values.ifGiven(name) { try values.dualStackRanges($0, freeBitsMin: 32 - prefixLengthMax) }
    }
    podRanges = try ranges("cluster-cidr", NodeSettings.prefixLengthMax)
    nodeRanges = try ranges("node-cidr", NetworkPlan.prefixLengthMax)
    serviceRanges = try ranges("service-cidr", NetworkPlan.servicePrefixLengthMax)
    hasIPv6Support = IPSysctls.families.contains(.v6)
    let proxy = ProxyFlags(values: values)
    lists = try ListOptions(values)
    overlay = try values.ifGiven("overlay") { _ in try proxy.overlayMode() }
    proxyMode = try values.ifGiven("proxy-mode") { _ in try proxy.mode() }
    addsFirewallRules = try values.ifGiven("firewall-rules", values.isOn)
    externalAddress = try values.ifGiven("external-address") { name -> IPv4Address? in
      if values.text(name) == "none" { return nil }
      if let address = IPv4Address(values.text(name)), IPAddress.v4(address).isUnicast {
        return address
      }
      throw InvalidFlagError("--\(name): expected a unicast IPv4 address, or \"none\"")
    }
    members = values.ifGiven("members") { Int(values.integer($0)) }
    if let members, ![1, 3, 5].contains(members) {
      throw InvalidFlagError("--members: must be 1, 3 or 5; an even number adds no fault tolerance")
    }
    storeQuotaBytes = values.ifGiven("quota-backend-bytes", values.integer)
    if let storeQuotaBytes, storeQuotaBytes < 4 << 20 {
      throw InvalidFlagError("--quota-backend-bytes: must be at least 4194304 (4 MiB)")
    }
  }

  init(_ values: FlagValues) throws {
    try self.init(common: values)
    func count(_ name: String, _ range: ClosedRange<Int>) throws -> Int? {
      let count = values.ifGiven(name) { Int(values.integer($0)) }
      guard let count, !range.contains(count) else { return count }
      throw InvalidFlagError(
        "--\(name): must be between \(range.lowerBound) and \(range.upperBound)")
    }
    nodes = try count("nodes", 0...ClusterPlan.nodesMax)
    apiServers = try count("api-servers", 1...ClusterAPIServer.countMax)
    runtime = try values.runtime()
    isDualStack = values.ifGiven("dual-stack", values.boolean)
    controllerFlags = try AutoscalerFlags.explicitValues(values)
      .merging(BalancerFlags.explicitValues(values)) { $1 }
    asNumber = try BGPFlags(values).asNumber
    scheduler = try values.ifGiven("ipvs-scheduler") { _ in
      try ProxyFlags(values: values).ipvsScheduler()
    }
    enforcesPolicies = try values.ifGiven("policy", values.isOn)
    ingress = try IngressOption(values)
    leafValidity = values.ifGiven("certificate-validity", values.duration)
    caValidity = values.ifGiven("ca-validity", values.duration)
    hasStaticPods = values.ifGiven("static-pods", values.boolean)
    hasSingleCA = values.ifGiven("pki") { values.text($0) == "simple" }
    if hasSingleCA == false, values.text("pki") != "separate" {
      throw InvalidFlagError("--pki: expected \"separate\" or \"simple\"")
    }
    if hasStaticPods == true, nodes == 0 {
      throw InvalidFlagError(
        "--static-pods requires at least one node and cannot be used with --nodes 0")
    }
    clusterWideFlag = Self.clusterWideFlags.first(where: values.isGiven)
    for (role, names) in Self.flagsByRole + [(.controlPlane, Array(controllerFlags.keys))] {
      for name in names where values.isOnCommandLine(name) {
        flagsForRoles[name] = [role, .controlPlane]
      }
    }
    let isDemo = values.ifGiven("demo", values.boolean) == true
    if values.isOnCommandLine("nodes"), !isDemo { requestedCounts.nodes = nodes }
    if values.isOnCommandLine("api-servers") { requestedCounts.apiServers = apiServers }
    if isDemo { nodes = max(nodes ?? 2, 2) }
  }
}

extension FlagSet {
  mutating func declareFirewallRules(default value: String) {
    declare(
      "firewall-rules", .text,
      help: "add rules for the cluster's traffic to this host's iptables, ufw or firewalld "
        + "firewall: on or off (default \(value))")
  }
}

extension FlagValues {
  /// Returns nil, without reading the flag, unless it is given.
  func ifGiven<Value>(_ name: String, _ read: (String) throws -> Value) rethrows -> Value? {
    isGiven(name) ? try read(name) : nil
  }

  func isOnCommandLine(_ name: String) -> Bool { source(of: name) == .commandLine }
}
