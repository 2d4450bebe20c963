public import Base
public import CommandKit
import Crypto
import Linux
import NodeAgent
public import NodeAgentCore

/// The flags of `keelson agent`, and the configuration that they spell.
public struct AgentFlags {
  /// The common name with which API servers call agents, as in kubeadm.
  public static let apiServerName = "kube-apiserver-kubelet-client"

  public let values: FlagValues

  public init(values: FlagValues) {
    self.values = values
  }

  public static var declared: FlagSet {
    var flags = FlagSet(command: "keelson agent", environmentPrefixes: ["KEELSON_"])
    flags.declare("node", .text, help: "the node's name, as in /nodes/<name>/")
    flags.declare(
      "hollow", .integer, default: "0",
      help: "run this many nodes whose containers run in memory only; their certificate is one "
        + "of O root, or of a role that covers /nodes/<prefix>*")
    flags.declare(
      "node-prefix", .text, default: "hollow-", help: "what the hollow nodes' names begin with")
    flags.declare("seed", .integer, default: "1", help: "what the hollow nodes draw from")
    flags.declare("dir", .text, help: "the node's folder (default D/nodes/<name>)")
    flags.declare("endpoints", .repeated, help: "the store's members, comma-separated")
    flags.declare("cacert", .text, help: "PEM certificates of the store's authority")
    flags.declare("cert", .text, help: "PEM certificate of this node: CN is its name, O is node")
    flags.declare("key", .text, help: "PEM key of that certificate")
    flags.declareKeepaliveFlags()
    flags.declare(
      "address", .text, default: "127.0.0.1",
      help: "what the node reports as its InternalIP; IPV4,IPV6 for dual stack")
    flags.declare(
      "port", .integer, default: "10250",
      help: "where API servers reach logs and streams over HTTPS, at --address; 0 takes a free one")
    flags.declare(
      "tls-cert-file", .text,
      help: "PEM certificate of that port, whose DNS name is the node's; without it the port "
        + "stays closed")
    flags.declare("tls-private-key-file", .text, help: "PEM key of that certificate")
    flags.declare(
      "client-ca-file", .text, help: "PEM certificates of the authority of those who may ask")
    flags.declare(
      "restart-backoff", .duration, default: "10s",
      help: "wait before the second restart in a row; doubles up to 5m")
    flags.declare(
      "node-lease-duration", .duration, default: "10s",
      help: "the node counts as lost when the store has not heard of it for this long")
    flags.declareTLSFlags()
    EvictionFlags.declare(in: &flags)
    declareAPIServers(in: &flags)
    declareContainers(in: &flags)
    declareNetwork(in: &flags)
    return flags
  }

  private static func declareAPIServers(in flags: inout FlagSet) {
    flags.declare(
      "api-servers", .repeated,
      help: "HOST:PORT of each, comma-separated; without them pods get no tokens and no events")
    flags.declare("api-cacert", .text, help: "PEM certificates of the API servers' authority")
    flags.declare(
      "api-cert", .text,
      help: "PEM certificate for the API servers: CN is system:node:<name>, O is system:nodes")
    flags.declare("api-key", .text, help: "PEM key of that certificate")
  }

  private static func declareContainers(in flags: inout FlagSet) {
    flags.declare(
      "runtime", .text,
      help: "containers or process, for pods that choose neither (default: as the last time; in a "
        + "new folder containers, if the host can run them)")
    flags.declare(
      "host-processes", .text, default: "on",
      help: "on or off: whether pods other than static ones may run as processes of the host")
    flags.declare(
      "pod-manifest-path", .text, help: "the folder of static pods (default <dir>/manifests)")
    flags.declare("image-dir", .text, help: "where images are kept (default <dir>/images)")
    flags.declare(
      "registries", .text,
      help: "the file of registries' mirrors and credentials (default <dir>/registries.yaml)")
  }

  private static func declareNetwork(in flags: inout FlagSet) {
    let network = NetworkSettings()
    flags.declare(
      "pull-network", .text,
      help: "the file of a network namespace from which images are pulled (default: the agent's)")
    flags.declare(
      "pod-cidr", .text, default: "\(network.podRange)", help: "the addresses of this node's pods")
    flags.declare(
      "cluster-cidr", .text, default: "\(network.clusterRange)",
      help: "the addresses of all nodes' pods; traffic to others is masqueraded")
    flags.declare(
      "non-masquerade-cidr", .repeated,
      help: "further ranges that see pods' own addresses, such as the nodes', comma-separated")
    flags.declare(
      "service-cidr", .text, default: "\(network.serviceRange)", help: "the addresses of Services")
    flags.declare(
      "overlay", .text, default: network.overlay.rawValue,
      help: "none or vxlan, as the node's proxy has it; pods' MTU leaves room for it")
    flags.declare(
      "policy", .text, default: "on", help: "on or off: whether this node enforces network policies"
    )
    flags.declare(
      "cni-conf-dir", .text,
      help: "connect pods by the first CNI configuration in this folder, not by routes of our own")
    flags.declare(
      "cni-bin-dir", .repeated, default: network.cniProgramFolders.joined(separator: ","),
      help: "folders of CNI plugins, comma-separated")
    flags.declare(
      "cluster-dns", .repeated,
      help: "addresses of the cluster's name servers, comma-separated (default: the host's)")
    flags.declare(
      "cluster-domain", .text, default: network.clusterDomain, help: "the domain that pods search")
    flags.declare(
      "resolv-conf", .text,
      help: "the resolv.conf that pods inherit; empty for none (default: the host's)")
    flags.declare(
      "allowed-unsafe-sysctls", .repeated,
      help: "further sysctls that pods may set, comma-separated; a name may end in *")
  }

  /// Returns the configuration, all but its runtime. It may start a thread.
  func configuration() throws -> AgentConfiguration {
    let node = values.text("node")
    guard NodeKeys.isValidName(node) else {
      throw BadFlag("--node: expected a name of lower-case letters, digits, '-' and '.'")
    }
    let folder = try path("dir") ?? ClusterDirectory(ClusterDirectory.defaultPath).node(node)
    var configuration = AgentConfiguration(
      node: node, folder: try resolvedFolder(folder),
      address: address, backoff: try backoff(),
      executable: try Machine.executablePath())
    if let folder = try path("image-dir") { configuration.imageFolder = folder }
    if let file = try path("registries") { configuration.registriesFile = file }
    configuration.manifestFolder =
      try path("pod-manifest-path") ?? configuration.folder + "/manifests"
    configuration.pullNetwork = try path("pull-network")
    configuration.allowsHostProcesses = try values.isOn("host-processes")
    configuration.network = try network()
    configuration.eviction = try eviction()
    configuration.leaseSeconds = try leaseSeconds()
    configuration.agentPort = try agentPort()
    configuration.apiServers = try values.apiAccess(servers: "api-servers").map {
      APIServers($0.endpoints, settings: $0.settings)
    }
    return configuration
  }

  public func backoff() throws(BadFlag) -> RestartBackoff {
    let base = values.duration("restart-backoff")
    guard base >= .zero, base <= .seconds(300) else { throw BadFlag("--restart-backoff: 0s to 5m") }
    return RestartBackoff(base: base)
  }

  public func eviction() throws(BadFlag) -> EvictionSettings {
    try EvictionFlags(values: values).settings()
  }

  public func leaseSeconds() throws(BadFlag) -> Int64 {
    let seconds = values.duration("node-lease-duration").components.seconds
    guard (2...3600).contains(seconds) else { throw BadFlag("--node-lease-duration: 2s to 1h") }
    return seconds
  }

  /// The node's first address, at which its port listens.
  var address: String { values.addresses("address")?[0].description ?? values.text("address") }

  private func ranges() throws(BadFlag) -> NetworkSettings {
    let pods = try values.dualRanges("pod-cidr", freeBitsMin: 2)
    let cluster = try values.dualRanges("cluster-cidr", freeBitsMin: 2)
    let services = try values.dualRanges("service-cidr", freeBitsMin: 2)
    var network = NetworkSettings()
    (network.podRange, network.clusterRange, network.serviceRange) = (
      pods.v4, cluster.v4, services.v4
    )
    if let pods = pods.v6, let cluster = cluster.v6, let services = services.v6 {
      network.ipv6 = FamilyNetwork(
        podRange: pods, clusterRange: cluster, serviceRange: services,
        nodeAddress: values.addresses("address")?.first(of: .v6))
    } else if pods.v6 != nil || cluster.v6 != nil || services.v6 != nil {
      throw BadFlag("--pod-cidr, --cluster-cidr and --service-cidr must name the same families")
    }
    return network
  }

  public func network() throws -> NetworkSettings {
    var network = try ranges()
    network.unmasqueradedRanges = try values.list("non-masquerade-cidr").map {
      guard let range = IPRange($0) else {
        throw BadFlag("--non-masquerade-cidr: expected ranges, such as 192.0.2.0/24")
      }
      return range
    }
    network.nodeAddress = IPv4Address(address)
    guard let overlay = Overlay(rawValue: values.text("overlay")) else {
      throw BadFlag("--overlay: expected none or vxlan")
    }
    network.overlay = overlay
    network.enforcesPolicies = try values.enforcesPolicies()
    network.cniConfigurationFolder = try path("cni-conf-dir")
    network.cniProgramFolders = try values.list("cni-bin-dir").map(absolutePath)
    network.clusterDNS = values.list("cluster-dns")
    guard network.clusterDNS.allSatisfy({ SocketHost($0) != nil }) else {
      throw BadFlag("--cluster-dns: expected IP addresses, such as 10.96.0.10")
    }
    network.clusterDomain = values.text("cluster-domain")
    if values.isGiven("resolv-conf") { network.resolverFile = try path("resolv-conf") ?? "" }
    network.allowedUnsafeSysctls = values.list("allowed-unsafe-sysctls")
    return network
  }

  func agentPort() throws -> AgentPortConfiguration? {
    let files = ["tls-cert-file", "tls-private-key-file", "client-ca-file"].map { values.text($0) }
    if files.allSatisfy(\.isEmpty) { return nil }
    guard !files.contains(where: \.isEmpty) else {
      throw BadFlag("--tls-cert-file, --tls-private-key-file and --client-ca-file belong together")
    }
    guard let host = SocketHost(address) else {
      throw BadFlag("--address: expected an IP address to listen at")
    }
    guard let port = UInt16(exactly: values.integer("port")) else {
      throw BadFlag("--port: 0 to 65535")
    }
    let credentials = TLSCredentials(certificateFile: files[0], privateKeyFile: files[1])
    let tls = try TLSContext(
      .server(credentials, trustedFile: files[2], protocols: ["http/1.1"]).restricted(
        by: values.tlsPolicy()))
    return AgentPortConfiguration(
      address: SocketAddress(host, port: port), tls: tls,
      clients: [Self.apiServerName])
  }

  /// The path is made absolute, since supervisors and plugins run in other folders.
  private func path(_ name: String) throws(Errno) -> String? {
    values.text(name).isEmpty ? nil : try absolutePath(values.text(name))
  }
}

extension FlagValues {
  /// Reads `--policy`.
  public func enforcesPolicies() throws(BadFlag) -> Bool { try isOn("policy") }

  /// Reads a flag whose value is `on` or `off`.
  public func isOn(_ name: String) throws(BadFlag) -> Bool {
    guard let isOn = ["on": true, "off": false][text(name)] else {
      throw BadFlag("--\(name): expected on or off")
    }
    return isOn
  }
}
