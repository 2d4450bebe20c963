public import Base
public import ClusterCore
import CommandKit
import Linux
import NodeAgent
public import NodeAgentCore
import NodeNetworkCore

/// The flags of `keelson agent`, and their conversion to a configuration.
public struct AgentFlags {
  /// The CN of the API servers' kubelet client certificate, as in kubeadm.
  public static let apiServerName = LeafCertificateSpec.kubeletClientName

  public let values: FlagValues

  public init(values: FlagValues) {
    self.values = values
  }

  public static var declared: FlagSet {
    var flags = FlagSet(command: "keelson agent", environmentPrefixes: ["KEELSON_"])
    flags.declare("node", .text, help: "name of this node")
    flags.declare(
      "hollow", .integer, default: "0",
      help: "number of simulated nodes to run instead of a real node; --cert must be allowed to "
        + "register all of them, so use the admin certificate")
    flags.declare(
      "node-prefix", .text, default: "hollow-", help: "name prefix for hollow (simulated) nodes")
    flags.declare("seed", .integer, default: "1", help: "random seed for hollow (simulated) nodes")
    flags.declare(
      "dir", .text,
      help: "directory for the node's data (default "
        + "\(ClusterDirectory.defaultPath)/nodes/<node name>)"
    )
    flags.declare(
      "endpoints", .repeated, help: "comma-separated client URLs of the store (etcd) members")
    flags.declare(
      "cacert", .text,
      help: "PEM CA bundle for verifying the certificates of the store (etcd) members")
    flags.declare(
      "cert", .text,
      help: "PEM client certificate for the store; its subject must have CN=<node name> and "
        + "O=node")
    flags.declare("key", .text, help: "PEM private key for --cert")
    flags.declareKeepaliveFlags()
    flags.declare(
      "address", .text, default: "127.0.0.1",
      help: "IP address to listen on and to report as the node's InternalIP; for dual-stack, "
        + "append a comma and an IPv6 address")
    declarePortFlags(in: &flags)
    flags.declare(
      "restart-backoff", .duration, default: "10s",
      help: "initial back-off delay for a container that keeps failing; doubles each time")
    flags.declare(
      "max-restart-backoff", .duration, default: "5m",
      help: "maximum back-off delay for a container that keeps failing, from 1s to 5m")
    flags.declare(
      "node-lease-duration", .duration, default: "10s",
      help: "time without a heartbeat after which the node is considered unreachable")
    flags.declareTLSFlags()
    flags.declare(
      "deleted-volume-retention", .duration, default: "24h",
      help: "how long the data of a deleted local volume can be recovered; 0 removes it at once")
    EvictionFlags.declare(in: &flags)
    NodeFlags.declare(in: &flags)
    declareAPIServerFlags(in: &flags)
    declareContainerFlags(in: &flags)
    declareCredentialProviderFlags(in: &flags)
    declareContainerLogFlags(in: &flags)
    declareNetworkFlags(in: &flags)
    return flags
  }

  private static func declareAPIServerFlags(in flags: inout FlagSet) {
    flags.declare(
      "api-servers", .repeated,
      help: "comma-separated HOST:PORT addresses of API servers; required for service account "
        + "tokens and events")
    flags.declare(
      "api-server-optional", .boolean,
      help: "start pods with an empty service account token while no API server responds")
    flags.declare("api-cacert", .text, help: "PEM CA bundle for verifying the API servers")
    flags.declare(
      "api-cert", .text,
      help: "PEM client certificate for the API servers, with CN=system:node:<name> and "
        + "O=system:nodes")
    flags.declare("api-key", .text, help: "PEM private key for --api-cert")
  }

  private static func declareContainerFlags(in flags: inout FlagSet) {
    flags.declare(
      "runtime", .text,
      help: "runtime for pods that have no RuntimeClass: \"containers\" or \"process\"; "
        + "\"process\" runs pods directly on the host (default: the runtime that this node last "
        + "used; on a new node, containers if you are root)")
    flags.declare(
      "host-processes", .text, default: "on",
      help: "allow pods to run directly on the host, without a container: on or off; does "
        + "not apply to static pods")
    flags.declare(
      "pod-manifest-path", .text,
      help: "directory of static pod manifests (default <dir>/manifests)")
    flags.declare(
      "image-dir", .text,
      help: "directory in which to store container images (default <dir>/images)")
    flags.declare(
      "registries", .text,
      help: "YAML file that lists image registry mirrors and credentials (default "
        + "<dir>/registries.yaml)")
  }

  private static func declareNetworkFlags(in flags: inout FlagSet) {
    let network = NetworkSettings()
    flags.declare(
      "pull-network", .text,
      help: "path of the network namespace in which to pull images (default: the agent's "
        + "namespace)")
    flags.declare(
      "pod-cidr", .text, default: "\(network.podRange)", help: "CIDR range of pod IPs on this node")
    flags.declare(
      "cluster-cidr", .text, default: "\(network.clusterRange)",
      help: "CIDR range of all pod IPs in the cluster; pod traffic to other addresses is "
        + "masqueraded")
    flags.declare(
      "non-masquerade-cidr", .repeated,
      help: "comma-separated CIDR ranges outside --cluster-cidr, such as the node network; pod "
        + "traffic to these ranges is not masqueraded")
    flags.declare(
      "service-cidr", .text, default: "\(network.serviceRange)", help: "CIDR range of Service IPs")
    flags.declare(
      "overlay", .text, default: network.overlay.rawValue,
      help: "overlay network between nodes: none, vxlan, ipip or wireguard; determines the "
        + "pod MTU and must match "
        + "the --overlay flag of 'keelson proxy'")
    flags.declare(
      "policy", .text, default: "on", help: "whether this node enforces NetworkPolicies: on or off"
    )
    flags.declare(
      "cni-conf-dir", .text,
      help: "directory of CNI configuration files; if set, the first file is used instead of the "
        + "built-in pod networking")
    flags.declare(
      "cni-bin-dir", .repeated, default: network.cniProgramDirectories.joined(separator: ","),
      help: "comma-separated directories that contain CNI plugin binaries")
    flags.declare(
      "cluster-dns", .repeated,
      help: "comma-separated IP addresses of the DNS servers for pods (default: the host's "
        + "servers)")
    flags.declare(
      "cluster-domain", .text, default: network.clusterDomain,
      help: "DNS domain of the cluster, added to the search list of pods")
    flags.declare(
      "resolv-conf", .text,
      help: "resolv.conf file from which pods inherit DNS settings; an empty value disables "
        + "inheritance (default: the host's resolv.conf)")
    flags.declare(
      "allowed-unsafe-sysctls", .repeated,
      help: "comma-separated unsafe sysctls, or patterns ending in *, that pods may set")
  }

  /// Returns the configuration, except for its runtime. It may start a thread.
  func configuration() throws -> AgentConfiguration {
    let node = values.text("node")
    guard NodeStoreKeys.isValidNodeName(node) else {
      throw InvalidFlagError(
        "--node: a valid node name is required, such as node-1 (lowercase letters, digits, "
          + "'-' and '.')")
    }
    let directory =
      try resolvedPath("dir") ?? ClusterDirectory(ClusterDirectory.defaultPath).nodePath(node)
    var configuration = AgentConfiguration(
      node: node, directory: try resolvedDirectory(directory), address: address,
      backoff: try restartBackoff(), executable: try Machine.executablePath())
    if let directory = try resolvedPath("image-dir") { configuration.imageDirectory = directory }
    if let file = try resolvedPath("registries") { configuration.registriesFile = file }
    configuration.manifestDirectory =
      try resolvedPath("pod-manifest-path") ?? configuration.directory + "/manifests"
    configuration.credentialProviders = try credentialProviders()
    configuration.podLogsDirectory = try podLogsDirectory()
    configuration.logRotation = try logRotation()
    configuration.pullNetwork = try resolvedPath("pull-network")
    configuration.allowsHostProcesses = try values.isOn("host-processes")
    configuration.network = try networkSettings()
    configuration.eviction = try evictionSettings()
    configuration.deletedVolumeRetention = values.duration("deleted-volume-retention")
    try NodeFlags(values: values).apply(to: &configuration)
    configuration.leaseSeconds = try leaseSeconds()
    configuration.isAPIServerOptional = values.boolean("api-server-optional")
    configuration.agentPort = try agentPort()
    configuration.apiServers = try values.apiAccess(servers: "api-servers").map {
      APIServerConnectionSettings($0.endpoints, settings: $0.settings)
    }
    return configuration
  }

  public func restartBackoff() throws(InvalidFlagError) -> RestartBackoff {
    let base = values.duration("restart-backoff")
    guard base >= .zero, base <= .seconds(300) else {
      throw InvalidFlagError("--restart-backoff: must be between 0s and 5m")
    }
    let longest = values.duration("max-restart-backoff")
    guard longest >= .seconds(1), longest <= .seconds(300) else {
      throw InvalidFlagError("--max-restart-backoff: must be between 1s and 5m")
    }
    return RestartBackoff(base: min(base, longest), longest: longest)
  }

  public func evictionSettings() throws(InvalidFlagError) -> EvictionSettings {
    try EvictionFlags(values: values).settings()
  }

  public func leaseSeconds() throws(InvalidFlagError) -> Int64 {
    let seconds = values.duration("node-lease-duration").components.seconds
    guard (2...3600).contains(seconds) else {
      throw InvalidFlagError("--node-lease-duration: must be between 2s and 1h")
    }
    return seconds
  }

  /// The node's first address, on which the kubelet API listens.
  var address: String { values.addresses("address")?[0].description ?? values.text("address") }

  private func networkRangeSettings() throws(InvalidFlagError) -> NetworkSettings {
    let pods = try values.dualStackRanges("pod-cidr", freeBitsMin: 2)
    let cluster = try values.dualStackRanges("cluster-cidr", freeBitsMin: 2)
    let services = try values.dualStackRanges("service-cidr", freeBitsMin: 2)
    var network = NetworkSettings()
    network.podRange = pods.v4
    network.clusterRange = cluster.v4
    network.serviceRange = services.v4
    if let pods = pods.v6, let cluster = cluster.v6, let services = services.v6 {
      network.ipv6 = IPFamilyNetwork(
        podRange: pods, clusterRange: cluster, serviceRange: services,
        nodeAddress: values.addresses("address")?.first(of: .v6))
    } else if pods.v6 != nil || cluster.v6 != nil || services.v6 != nil {
      throw InvalidFlagError(
        "--pod-cidr, --cluster-cidr and --service-cidr must use the same IP families; "
          + "add an IPv6 range to all three flags or to none")
    }
    return network
  }

  public func networkSettings() throws -> NetworkSettings {
    var network = try networkRangeSettings()
    network.unmasqueradedRanges = try values.listValue("non-masquerade-cidr").map {
      guard let range = IPRange($0) else {
        throw InvalidFlagError("--non-masquerade-cidr: expected CIDR ranges, such as 192.0.2.0/24")
      }
      return range
    }
    network.nodeAddress = IPv4Address(address)
    guard let overlay = OverlayMode(rawValue: values.text("overlay")) else {
      throw InvalidFlagError("--overlay: expected none, vxlan, ipip or wireguard")
    }
    network.overlay = overlay
    network.enforcesPolicies = try values.isOn("policy")
    network.cniConfigurationDirectory = try resolvedPath("cni-conf-dir")
    network.cniProgramDirectories = try values.listValue("cni-bin-dir").map(absolutePath)
    network.clusterDNS = values.listValue("cluster-dns")
    guard network.clusterDNS.allSatisfy({ SocketHost($0) != nil }) else {
      throw InvalidFlagError("--cluster-dns: expected IP addresses, such as 10.96.0.10")
    }
    network.clusterDomain = values.text("cluster-domain")
    if values.isGiven("resolv-conf") {
      network.resolverFile = try resolvedPath("resolv-conf") ?? ""
    }
    network.allowedUnsafeSysctls = values.listValue("allowed-unsafe-sysctls")
    return network
  }

  /// Returns a flag's path as an absolute path, because supervisors and plugins have other working
  /// directories.
  private func resolvedPath(_ name: String) throws(Errno) -> String? {
    values.text(name).isEmpty ? nil : try absolutePath(values.text(name))
  }
}

extension FlagValues {

  public func isOn(_ name: String) throws(InvalidFlagError) -> Bool {
    guard let isOn = ["on": true, "off": false][text(name)] else {
      throw InvalidFlagError("--\(name): expected on or off")
    }
    return isOn
  }
}
