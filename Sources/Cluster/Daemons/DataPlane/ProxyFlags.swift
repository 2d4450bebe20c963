public import Base
public import ClusterCore
import CommandKit
import NodeAgent
import NodeAgentCore
import NodeNetwork
public import NodeNetworkCore

/// The flags of `keelson proxy`, and their conversion to settings.
public struct ProxyFlags {
  let values: FlagValues

  public init(values: FlagValues) {
    self.values = values
  }

  private static let schedulers = IPVSScheduler.allCases.map(\.rawValue).joined(separator: ", ")

  static var declared: FlagSet {
    let network = NetworkSettings()
    var flags = FlagSet(command: "keelson proxy", environmentPrefixes: ["KEELSON_"])
    flags.declare("node", .text, help: "name of this node")
    flags.declare(
      "node-ip", .text,
      help: "IP address at which other nodes reach this node; for dual-stack, append a comma and "
        + "an IPv6 address")
    flags.declareStoreFlags()
    flags.declare(
      "table", .text,
      help: "YAML file from which to read Services, EndpointSlices and Nodes instead of from the "
        + "store (etcd); reloaded when it changes")
    flags.declare(
      "cluster-cidr", .text, default: "\(network.clusterRange)",
      help: "CIDR range of all pod IPs in the cluster")
    flags.declare(
      "service-cidr", .text, default: "\(network.serviceRange)", help: "CIDR range of Service IPs")
    flags.declare(
      "proxy-mode", .text, default: "auto",
      help: "proxy mode: ipvs, nftables or auto; auto uses IPVS if the kernel supports it, "
        + "otherwise nftables")
    flags.declare(
      "ipvs-scheduler", .text, default: "wrr",
      help: "IPVS scheduling algorithm: one of \(schedulers)")
    flags.declare(
      "overlay", .text, default: "none",
      help: "overlay network for traffic to pods on other nodes: none (host routes), vxlan, "
        + "ipip or wireguard")
    BGPFlags.declare(in: &flags)
    declareTrustedRanges(in: &flags)
    flags.declare(
      "api-servers", .repeated,
      help: "comma-separated IP:PORT addresses of API servers; their hosts may connect to pods and "
        + "cluster IPs even if they are not nodes")
    declareCacheFlags(in: &flags)
    flags.declare(
      "pod-routes", .boolean, default: "true",
      help: "add routes to pods on other nodes; set to false if a CNI plugin adds them")
    flags.declare(
      "sync-period", .duration, default: "10s",
      help: "how often to check the proxy's forwarding rules in the kernel and restore any that "
        + "other programs changed")
    flags.declare(
      "cleanup", .boolean,
      help: "remove the proxy's rules and routes from this network namespace, then exit")
    flags.declare(
      "metrics-address", .text, default: "127.0.0.1:10249",
      help: "IP:PORT on which to serve /healthz, /livez, /readyz and /metrics; port 0 selects a "
        + "free port")
    flags.declare(
      "healthz-bind-address", .text, default: "0.0.0.0:10256",
      help: "IP:PORT on which to serve /healthz for external load balancers; an empty value "
        + "disables this port")
    flags.declareLogLevel()
    return flags
  }

  public static func declareTrustedRanges(in flags: inout FlagSet) {
    flags.declare(
      "trusted-cidr", .repeated,
      help: "network whose machines may connect directly to pod IPs and cluster IPs, such as "
        + "192.0.2.0/24; can be repeated; an empty value removes all")
  }

  private static func declareCacheFlags(in flags: inout FlagSet) {
    flags.declare(
      "data-dir", .text,
      help: "directory in which to cache Services and endpoints, so that the proxy can start "
        + "while the store (etcd) is unavailable")
    flags.declare(
      "agent-dir", .text,
      help: "data directory of the node agent ('keelson agent --dir'); if set, cached endpoints "
        + "follow this node's pods to their new IP addresses after a reboot, and the agent serves "
        + "the Ingress metrics")
  }

  func settings() throws(InvalidFlagError) -> ProxySettings {
    guard NodeStoreKeys.isValidNodeName(values.text("node")) else {
      throw InvalidFlagError(
        "--node: a valid node name is required, such as node-1 (lowercase letters, digits, "
          + "'-' and '.')")
    }
    var settings = ProxySettings(node: values.text("node"), networks: try networks())
    settings.mode = try mode()
    settings.scheduler = try ipvsScheduler()
    settings.overlay = try overlayMode()
    try BGPFlags(values).apply(to: &settings.bgp)
    try Self.validateIPFamilies(
      settings.overlay, settings.bgp, families: settings.networks.map(\.family))
    settings.trustedRanges = try (trustedRanges() ?? []) + apiServerHosts()
    settings.routesPods = values.boolean("pod-routes")
    guard settings.routesPods || settings.overlay != .wireguard else {
      throw InvalidFlagError(
        "--overlay wireguard cannot encrypt pod traffic with --pod-routes=false; remove one of "
          + "the two flags")
    }
    if let path = values.nonEmptyText("data-dir"), !values.isGiven("table") {
      settings.dataDirectory = path
    }
    if let path = values.nonEmptyText("agent-dir") {
      settings.readPods = { NodeDirectory(path).connectedPods(withListeningPorts: $0) }
    }
    settings.syncPeriod = values.duration("sync-period")
    guard (.milliseconds(100) ... .seconds(3600)).contains(settings.syncPeriod) else {
      throw InvalidFlagError("--sync-period: expected a duration from 100ms to 1h")
    }
    return settings
  }

  /// Returns nil if the flag is not given.
  public func trustedRanges() throws(InvalidFlagError) -> [IPRange]? {
    guard values.isGiven("trusted-cidr") else { return nil }
    return try values.listValue("trusted-cidr").filter { !$0.isEmpty }.map {
      text throws(InvalidFlagError) in
      guard let range = IPRange(text) else {
        throw InvalidFlagError(
          "--trusted-cidr \(text): expected a CIDR range, such as 192.0.2.0/24")
      }
      return range
    }
  }

  private func apiServerHosts() throws(InvalidFlagError) -> [IPRange] {
    try values.listValue("api-servers").map { text throws(InvalidFlagError) in
      let host = text.split(byte: ":").dropLast().joined(separator: ":").filter {
        !"[]".contains($0)
      }
      guard let address = IPAddress(host) else {
        throw InvalidFlagError("--api-servers \(text): expected IP:PORT, such as 192.0.2.10:6443")
      }
      return IPRange(only: address)
    }
  }

  /// Returns nil for `auto`.
  public func mode() throws(InvalidFlagError) -> ProxyMode? {
    if values.text("proxy-mode") == "auto" { return nil }
    return try enumValue("proxy-mode", of: "auto, ipvs, nftables") as ProxyMode
  }

  public func ipvsScheduler() throws(InvalidFlagError) -> IPVSScheduler {
    try enumValue("ipvs-scheduler", of: Self.schedulers)
  }

  public func overlayMode() throws(InvalidFlagError) -> OverlayMode {
    try enumValue("overlay", of: "none, vxlan, ipip, wireguard")
  }

  public static func validateIPFamilies(
    _ overlay: OverlayMode, _ bgp: BGPSettings, families: [IPFamily]
  ) throws(InvalidFlagError) {
    if overlay != .hostRoutes, !families.contains(.v4) {
      throw InvalidFlagError(
        "--overlay \(overlay.rawValue) requires IPv4, but this node has only IPv6; add IPv4 values "
          + "to --node-ip, --cluster-cidr and --service-cidr, or use --overlay none")
    }
    if overlay == .ipip, families.contains(.v6) {
      throw InvalidFlagError(
        "--overlay ipip does not support IPv6; for dual-stack, use vxlan or wireguard")
    }
    if let peer = bgp.peers.first(where: { !families.contains($0.address.family) }) {
      throw InvalidFlagError(
        "--bgp-peer \(peer): the node has no \(peer.address.family) address; specify a peer "
          + "address in the node's IP family")
    }
  }

  private func networks() throws(InvalidFlagError) -> [NodeNetworkSettings] {
    guard let addresses = values.addresses("node-ip") else {
      throw InvalidFlagError(
        "--node-ip: expected an IPv4 address of this host, such as 192.0.2.10; for "
          + "dual-stack, append a comma and an IPv6 address")
    }
    let pods = try values.ipRanges("cluster-cidr", freeBitsMin: 2)
    // The range must include the DNS server's address, which is its tenth address.
    let services = try values.ipRanges("service-cidr", freeBitsMin: 4)
    guard [pods, services].allSatisfy({ $0.map(\.family) == addresses.map(\.family) }) else {
      let flag = pods.map(\.family) == addresses.map(\.family) ? "service-cidr" : "cluster-cidr"
      throw InvalidFlagError(
        "--\(flag) must use the same IP families as --node-ip (IPv4, IPv6 or both)")
    }
    return addresses.indices.map {
      NodeNetworkSettings(
        nodeAddress: addresses[$0], clusterRange: pods[$0], serviceRange: services[$0])
    }
  }

  private func enumValue<Choice: RawRepresentable<String>>(
    _ name: String, of choices: String
  ) throws(InvalidFlagError) -> Choice {
    guard let choice = Choice(rawValue: values.text(name)) else {
      throw InvalidFlagError("--\(name): expected one of \(choices)")
    }
    return choice
  }
}
