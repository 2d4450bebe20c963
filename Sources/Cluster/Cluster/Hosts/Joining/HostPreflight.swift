import Base
import ClusterCore
import CommandKit
import Cryptography
import Linux
import Netlink
import NodeAgent
import NodeAgentCore
import NodeNetwork
import NodeNetworkCore

/// Checks that this host can run its roles before it is registered. All problems are reported
/// together.
struct HostPreflight {
  let plan: ClusterPlan
  let directory: ClusterDirectory

  /// Builds a new host from `--name`, `--address` and `--roles`. The default address is the source
  /// address of the route to `peer`, or of the default route.
  static func makeHost(_ values: FlagValues, towards peer: IPv4Address?, defaultName: String? = nil)
    throws -> Host
  {
    var kernel = try NetlinkSocket(.route)
    let address =
      try values.address("address") ?? peer.map { kernel.route(to: .v4($0))?.source?.ipv4 }
      ?? kernel.defaultSourceAddress()
    var host = try Host(
      validating: try values.hostName(default: defaultName), address: address,
      roles: try values.roles())
    host.uid = Hex.encode(SecureRandom.bytes(Host.uidLength / 2))
    return host
  }

  /// Finds the subnets of the host's addresses. A dual-stack node uses an IPv6 address of the same
  /// device, or else of any device.
  static func detectHostMembership(of host: Host, in plan: ClusterPlan) throws -> HostMembership {
    let address = host.address
    var kernel = try NetlinkSocket(.route)
    let all = try kernel.addresses(.v4)
    guard let entry = all.first(where: { $0.address == .v4(address) }) else {
      let hostAddresses = all.filter { !$0.address.isLoopback }.map { "\($0.address)" }
      throw CommandError(
        "this host does not have the address \(address)",
        advice: "set --address to one of: \(hostAddresses.joined(separator: ", ")); for a public "
          + "address behind NAT, use --external-address")
    }
    var membership = HostMembership(
      host: host, hostNetwork: IPv4Range(address, prefixLength: entry.prefixLength))
    if let previous = plan.membership, previous.host.address == address {
      membership.externalAddress = previous.externalAddress
    }
    guard plan.network.ipv6 != nil, host.roles.contains(.node) else { return membership }
    let permanent = try kernel.addresses(.v6).filter {
      $0.address.family == .v6 && $0.address.isUnicast && !$0.isTemporaryOrDeprecated
    }
    guard
      let ipv6Entry = permanent.first(where: { $0.linkIndex == entry.linkIndex }) ?? permanent.first
    else {
      throw CommandError(
        "the cluster is dual-stack, but this host has no permanent IPv6 address",
        advice: "add an IPv6 address to the interface that has \(address)")
    }
    membership.ipv6 = .init(address: ipv6Entry.address, network: ipv6Entry.network)
    return membership
  }

  /// `peer` is a host that is already in the cluster. `running` is the host's plan before a change.
  func run(towards peer: IPv4Address?, changing running: ClusterPlan? = nil) throws {
    let failures =
      try (running?.nodes.isEmpty == false ? [] : nodeFailures()) + nonLocalPeerProblems(peer)
      + controlPlaneFailures(plan.requireMembership()) + portFailures(changing: running)
    guard failures.isEmpty else {
      throw CommandError(
        "preflight checks failed for this host (roles: \(plan.roles)):"
          + failures.map { "\n  - " + $0 }.joined(),
        advice: "fix these problems, then run the command again")
    }
  }

  /// The reasons why this host cannot run pods as containers. They also apply to a running node.
  func nodeProblems() throws -> [CommandError] {
    var problems: [CommandError] = []
    let runtime = OCIRuntime.isInstalled("crun") ? "crun" : "runc"
    let missing = [(program: runtime, package: runtime), ("nft", "nftables")].filter {
      Process.findExecutable($0.program, path: SubprocessResult.searchPath) == nil
    }
    if let blocker = NodeDirectory(directory.path).containerSupportError() {
      let installation = CommandError(
        "\(missing.map(\.program).joined(separator: " and ")) not found",
        advice: "run apt-get install -y " + missing.map(\.package).joined(separator: " "))
      problems.append(missing.isEmpty ? CommandError(blocker.message) : installation)
    }
    if plan.network.proxyMode == .ipvs, !ProxyKernelWriter.hasIPVS {
      problems.append(CommandError("the kernel has no IPVS support", advice: "run modprobe ip_vs"))
    }
    problems += plan.routingProblems
    // The bridge of a running cluster is a network of the host, so it would count as an overlap.
    if try plan.activeNetwork(in: directory)?.exists() != true,
      let overlap = try plan.rangeOverlapMessage()
    {
      let advice =
        "remove that network, or run 'keelson \(plan.membership == nil ? "up" : "init")' "
        + "with a different --cluster-cidr or --service-cidr"
      problems.append(CommandError(overlap, advice: advice))
    }
    return problems
  }

  private var runsContainers: Bool {
    plan.roles.contains(.node) && plan.nodeSettings.runtime == .containers
  }

  private func nodeFailures() throws -> [String] {
    guard runsContainers else { return [] }
    var failures = try nodeProblems().map {
      $0.message + ($0.advice.isEmpty ? "" : ": " + $0.advice)
    }
    var kernel = try NetlinkSocket(.route)
    if try kernel.link(named: BridgeLayout.name) != nil {
      failures.append("a single-host cluster is using this host's network: run 'keelson down'")
    }
    return failures
  }

  func nonLocalPeerProblems(_ peer: IPv4Address?) throws -> [String] {
    guard let peer, runsContainers, plan.network.overlay == .hostRoutes, !plan.network.bgp.isEnabled
    else { return [] }
    var kernel = try NetlinkSocket(.route)
    guard kernel.route(to: .v4(peer))?.gateway != nil else { return [] }
    return [
      "there is a router between this host and \(peer): "
        + "run 'keelson settings set --overlay vxlan' on a control plane host"
    ]
  }

  private func controlPlaneFailures(_ membership: HostMembership) -> [String] {
    guard plan.roles.contains(.controlPlane) else { return [] }
    var failures: [String] = []
    if plan.hasStaticPods, !plan.roles.contains(.node) {
      failures.append("the control plane runs as static pods: add the node role to --roles")
    }
    guard let address = membership.apiAddress else { return failures }
    if Machine.userID != 0 { failures.append("assigning the API virtual IP requires root") }
    let network = membership.hostNetwork
    let reserved = network.prefixLength < 31 ? [network.first, IPRange(network).last.ipv4] : []
    if !network.contains(address) || address == membership.host.address
      || reserved.contains(address)
    {
      failures.append(
        "--api-address \(address) must be an unused address in this host's subnet \(network)")
    }
    return failures
  }

  private static func ports(of plan: ClusterPlan) -> [(process: String, port: UInt16)] {
    var ports = plan.listeners
    if plan.roles.contains(.controlPlane), plan.membership != nil {
      ports.append((HostMembership.hostAgentName, HostMembership.hostAgentPort))
    }
    if plan.roles.contains(.node) { ports.append(("the node agent", HostMembership.agentPort)) }
    return ports
  }

  private func portFailures(changing running: ClusterPlan?) -> [String] {
    var ownPorts = running.map(Self.ports)?.map(\.port) ?? []
    // The host agent of a host without a control plane serves its health on the bootstrap port.
    if running?.membership != nil { ownPorts.append(HostMembership.hostAgentPort) }
    let added = Self.ports(of: plan).filter { !ownPorts.contains($0.port) }
    return added.filter { !Socket.isFree($0.port, at: .anyV4) }.map {
      "port \($0.port), required by \($0.process), is in use: "
        + "check with 'ss -ltnp sport = :\($0.port)'"
    }
  }
}

extension FlagSet {
  mutating func declareHostFlags(roles: String) {
    declare("name", .text, help: "name of this host and its Node (default: the hostname)")
    declare(
      "address", .text,
      help: "IPv4 address that other hosts use to reach this host (default: "
        + "detected from the routing table)")
    declare(
      "roles", .text, default: roles,
      help: "roles of this host: \"all\", or a comma-separated list of store, control-plane and "
        + "node")
  }
}

extension FlagValues {
  func hostName(default name: String? = nil) throws -> String {
    isGiven("name") ? text("name") : try name ?? Machine.hostName().lowercased()
  }

  func roles() throws(InvalidFlagError) -> HostRoles {
    guard let roles = HostRoles(text("roles")) else {
      throw InvalidFlagError("--roles: " + HostRoles.invalidValueMessage)
    }
    return roles
  }

  func address(_ name: String) throws(InvalidFlagError) -> IPv4Address? {
    guard isGiven(name) else { return nil }
    guard let address = IPv4Address(text(name)) else {
      throw InvalidFlagError("--\(name): expected an IPv4 address")
    }
    return address
  }
}
