import Base
import ClusterCore
import CommandKit
import Daemons
import Linux
import NodeAgentCore

/// The flags of `up`, `init` and `store up`.
extension ClusterOptions {
  private static let clusterWideFlags = [
    "members", "nodes", "api-servers", "runtime", "cluster-cidr", "node-cidr", "overlay",
    "policy", "certificate-validity", "ca-validity", "demo", "dual-stack", "service-cidr",
  ]

  /// A control plane host uses the flags of the other roles too, for the hosts that join.
  private static let rolesByFlag: [String: HostRoles] = [
    "apiserver-flag": .controlPlane, "tls-san": .controlPlane,
    "quota-backend-bytes": [.store, .controlPlane], "agent-flag": [.node, .controlPlane],
    "dns-stub-domain": [.node, .controlPlane], "proxy-mode": [.node, .controlPlane],
    "ipvs-scheduler": [.node, .controlPlane], "bgp-peer": [.node, .controlPlane],
    "bgp-as": [.node, .controlPlane], "trusted-cidr": [.node, .controlPlane],
  ]

  /// The agent flags that `up`, `down`, `status` and `image` depend on.
  private static let reservedAgentFlags = [
    "node", "dir", "hollow", "runtime", "image-dir", "pod-cidr", "cluster-cidr", "service-cidr",
    "overlay", "policy", "pod-manifest-path",
  ]

  static func declare(in flags: inout FlagSet) {
    declareMembers(in: &flags)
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
    flags.declareExternalAddress()
    flags.declare(
      "tls-san", .repeated,
      help: "additional DNS name or IP address for the API server certificate, "
        + "such as that of a load balancer")
    flags.declare(
      "pki", .text,
      help:
        "certificate authorities (CAs) to create: \"separate\" for five CAs, one for each type "
        + "of connection, or \"simple\" for one shared CA (default separate)")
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
    declareQuota(in: &flags)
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
    flags.declareStubDomains()
    ProxyFlags.declareTrustedRanges(in: &flags)
  }

  static func declareMembers(in flags: inout FlagSet) {
    flags.declare("members", .integer, help: "number of store members: 1, 3 or 5 (default 3)")
  }

  static func declareQuota(in flags: inout FlagSet) {
    flags.declare(
      "quota-backend-bytes", .integer,
      help: "storage quota of the store in bytes (default: keep the current quota; 2 GiB "
        + "for a new cluster)")
  }

  init(_ values: FlagValues) throws {
    self.init()
    func integerIfGiven(_ name: String) -> Int? {
      values.isGiven(name) ? Int(values.integer(name)) : nil
    }
    nodes = integerIfGiven("nodes")
    apiServers = integerIfGiven("api-servers")
    runtime = try values.runtime()
    try readRanges(values)
    lists = try ListOptions(values)
    controllerFlags = try AutoscalerFlags.explicitValues(values)
      .merging(BalancerFlags.explicitValues(values)) { $1 }
    try readNetworkFlags(values)
    ingress = try IngressOption(values)
    if values.isGiven("certificate-validity") {
      leafValidity = values.duration("certificate-validity")
    }
    if values.isGiven("ca-validity") { caValidity = values.duration("ca-validity") }
    hasSingleCA = values.isGiven("pki") ? values.text("pki") == "simple" : nil
    hasStaticPods = values.isGiven("static-pods") ? values.boolean("static-pods") : nil
    clusterWideFlag = Self.clusterWideFlags.first(where: values.isGiven)
    if hasSingleCA == false, values.text("pki") != "separate" {
      throw InvalidFlagError("--pki: expected \"separate\" or \"simple\"")
    }
    externalAddress = try values.externalAddress()
    func isOnCommandLine(_ name: String) -> Bool { values.source(of: name) == .commandLine }
    let controllerRoles = controllerFlags.mapValues { _ in HostRoles.controlPlane }
    flagsForRoles = Self.rolesByFlag.merging(controllerRoles) { $1 }
      .filter { isOnCommandLine($0.key) }
    let isDemo = values.isGiven("demo") && values.boolean("demo")
    requestedCounts = (
      isOnCommandLine("nodes") && !isDemo ? nodes : nil,
      isOnCommandLine("api-servers") ? apiServers : nil
    )
    if hasStaticPods == true, nodes == 0 {
      throw InvalidFlagError(
        "--static-pods requires at least one node and cannot be used with --nodes 0")
    }
    try readStoreFlags(values)
    if let nodes, !(0...ClusterPlan.nodesMax).contains(nodes) {
      throw InvalidFlagError("--nodes: must be between 0 and \(ClusterPlan.nodesMax)")
    }
    if let apiServers, !(1...ClusterAPIServer.countMax).contains(apiServers) {
      throw InvalidFlagError("--api-servers: must be between 1 and \(ClusterAPIServer.countMax)")
    }
    if isDemo { nodes = max(nodes ?? 2, 2) }
  }

  /// Returns the options of `keelson store up`.
  static func forStoreUp(_ values: FlagValues) throws -> ClusterOptions {
    var options = ClusterOptions()
    options.isStoreOnly = true
    try options.readStoreFlags(values)
    return options
  }

  private mutating func readRanges(_ values: FlagValues) throws(InvalidFlagError) {
    func ranges(_ name: String, prefixLengthMax: UInt8) throws(InvalidFlagError) -> Ranges? {
      values.isGiven(name)
        ? try values.dualStackRanges(name, freeBitsMin: 32 - prefixLengthMax) : nil
    }
    podRanges = try ranges("cluster-cidr", prefixLengthMax: NodeSettings.prefixLengthMax)
    nodeRanges = try ranges("node-cidr", prefixLengthMax: NetworkPlan.prefixLengthMax)
    serviceRanges = try ranges("service-cidr", prefixLengthMax: NetworkPlan.servicePrefixLengthMax)
    isDualStack = values.isGiven("dual-stack") ? values.boolean("dual-stack") : nil
    hasIPv6Support = IPSysctls.families.contains(.v6)
  }

  private mutating func readNetworkFlags(_ values: FlagValues) throws(InvalidFlagError) {
    let proxy = ProxyFlags(values: values)
    overlay = values.isGiven("overlay") ? try proxy.overlayMode() : nil
    asNumber = try BGPFlags(values).asNumber
    proxyMode = values.isGiven("proxy-mode") ? .some(try proxy.mode()) : nil
    scheduler = values.isGiven("ipvs-scheduler") ? try proxy.ipvsScheduler() : nil
    enforcesPolicies = values.isGiven("policy") ? try values.isOn("policy") : nil
    addsFirewallRules = try values.addsFirewallRules()
  }

  private mutating func readStoreFlags(_ values: FlagValues) throws(InvalidFlagError) {
    if values.isGiven("members") { members = Int(values.integer("members")) }
    if let members, ![1, 3, 5].contains(members) {
      throw InvalidFlagError("--members: must be 1, 3 or 5; an even number adds no fault tolerance")
    }
    storeQuotaBytes = try Self.quotaBytes(values)
  }

  static func quotaBytes(_ values: FlagValues) throws(InvalidFlagError) -> Int64? {
    guard values.isGiven("quota-backend-bytes") else { return nil }
    guard values.integer("quota-backend-bytes") >= 4 << 20 else {
      throw InvalidFlagError("--quota-backend-bytes: must be at least 4194304 (4 MiB)")
    }
    return values.integer("quota-backend-bytes")
  }

  /// Returns the values of `--agent-flag`, each as `--NAME=VALUE`.
  static func normalizedAgentFlags(_ texts: [String]) throws -> [String] {
    let flags = texts.filter { !$0.isEmpty }.map { "--" + $0.drop { $0 == "-" } }
    guard flags.allSatisfy({ $0.contains(byte: "=") }) else {
      throw InvalidFlagError("--agent-flag: expected NAME=VALUE, such as restart-backoff=1s")
    }
    return flags
  }

  /// Validates the flags now, because a node agent that rejects them would restart in a loop.
  static func validatedAgentFlags(_ texts: [String]) throws -> [String] {
    let flags = try normalizedAgentFlags(texts)
    let agent = try InvalidFlagError.withContext("--agent-flag") {
      AgentFlags(values: try AgentFlags.declared.parse(flags))
    }
    if let name = reservedAgentFlags.first(where: agent.values.isGiven) {
      throw InvalidFlagError(
        "--agent-flag: --\(name) is managed by keelson up and cannot be overridden")
    }
    _ = try (
      agent.restartBackoff(), agent.networkSettings(), agent.evictionSettings(),
      agent.leaseSeconds()
    )
    _ = try agent.credentialProviders()
    _ = try agent.values.isOn("host-processes")
    _ = try (agent.podLogsDirectory(), agent.logRotation())
    _ = try agent.values.tlsPolicy()
    try agent.validateNodeFlags()
    return flags
  }
}
