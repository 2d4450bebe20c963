import Base
import NodeAgentCore

/// The specification of a leaf certificate that a client or server in one trust domain needs.
public struct LeafCertificateSpec: Hashable, Sendable {
  /// The name of its files in `pki`, such as `clients/root`.
  public let name: String
  public var domain: TrustDomain
  public let user: String
  public var groups: [String] = []
  public var usage = Usage.client
  public var hostNames: [String] = []
  public var addresses: [String] = []
  /// The uid by which a deny list selects the certificate when its host is removed.
  public var hostUID: String?

  public enum Usage: Sendable { case client, server, both }

  /// The name of the key that signs service account tokens.
  public static let serviceAccountKey = "service-accounts"

  /// The CN of the front proxy. Extension API servers trust the user identity that this client
  /// forwards. No node can have this name.
  static let frontProxyName = "system:auth-proxy"
  /// The CN with which API servers connect to node agents.
  public static let kubeletClientName = "kube-apiserver-kubelet-client"
  static let (frontProxyFile, adminFile) = ("agents/front-proxy", "api/kubernetes-admin")
  /// The CN by which members authenticate each other when there is a single CA. No node can have
  /// this name.
  static let peerName = "keelson:member"
  /// The file names of a host's client certificate for bootstrap servers, and of a bootstrap
  /// server's serving certificate.
  public static let (hostFile, bootstrapServerFile) = ("hosts/client", "hosts/registrar")
  /// The prefix of the file name and the CN of a DNS server's certificate.
  public static let dnsPrefix = "dns/"
  /// The number of hollow (simulated) nodes that share one serving certificate.
  private static let hollowNodesMax = 1000
  /// The certificate file of the hollow nodes. Its subject alternative names are not checked,
  /// because they never change and the check would take a second.
  public static let hollowFile = "agents/hollow"
  /// The in-cluster names of the API server.
  private static let serviceNames = [
    "kubernetes", "kubernetes.default", "kubernetes.default.svc",
    "kubernetes.default.svc.cluster.local",
  ]

  public static func all(of plan: ClusterPlan, in environment: HostEnvironment) -> [Self] {
    let plan = environment.includingSidecars(in: plan)
    let addOns = environment.enabledAddOns(of: plan).flatMap {
      $0.files.leafCertificates(of: $0.bundle)
    }
    return (builtIn(of: plan, in: environment.directory) + addOns).map { $0.inDomain(of: plan) }
  }

  /// Returns the certificates whose CNs are denied after the removal of a host.
  public static func revoked(
    by revocation: HostRevocation, in plan: ClusterPlan, _ environment: HostEnvironment
  ) -> [Self] {
    func leaves(ofHost name: String) -> [Self] {
      let other = plan.assigned(to: Host(name: name, address: .loopback, roles: revocation.roles))
      return builtIn(of: environment.includingSidecars(in: other), in: environment.directory)
        .filter(\.isRevocable).map { $0.inDomain(of: other) }
    }
    // A placeholder host name finds the CNs that all hosts share.
    let spared = revocation.includesSharedNames ? [] : leaves(ofHost: "_").map(\.user)
    return leaves(ofHost: revocation.name).filter { !spared.contains($0.user) }
  }

  private static func builtIn(of plan: ClusterPlan, in directory: ClusterDirectory) -> [Self] {
    let addresses = plan.routableAddress(in: directory).map { ["\($0)"] } ?? []
    let network = plan.activeNetwork(in: directory)
    var leaves = plan.members.flatMap { specs(of: $0, in: plan, at: addresses) }
    leaves += plan.apiServers.flatMap { specs(of: $0, in: plan, at: addresses) }
    leaves += plan.components.map { storeClientSpec($0.name, role: $0.role.rawValue) }
    if plan.isStoreOnly {
      leaves += ClusterComponent.Role.allCases.compactMap { sidecarSpec($0, in: plan) }
    }
    leaves += plan.nodes.flatMap {
      specs(ofNode: $0, in: plan, at: network?.networkNamespace(of: $0)?.address)
    }
    if plan.roles.isServer { leaves.append(root) }
    if plan.roles.contains(.controlPlane) { leaves += controlPlaneLeaves }
    guard let host = plan.membership?.host else {
      return leaves + (plan.nodes.isEmpty && !plan.isStoreOnly ? [hollowNodes] : [])
    }
    leaves += specs(of: host)
    for index in leaves.indices where leaves[index].isRevocable { leaves[index].hostUID = host.uid }
    return leaves
  }

  private func inDomain(of plan: ClusterPlan) -> Self {
    var leaf = self
    leaf.domain = plan.effectiveDomain(for: domain)
    return leaf
  }

  /// Returns the organization (O) by which a bootstrap server identifies one host.
  public static func organization(ofUID uid: String) -> String { "host:" + uid }

  /// Whether the certificate is revoked when its host is removed. Users copy the administrator's
  /// certificate to other machines, so that one is not.
  private var isRevocable: Bool { usage != .server && name != Self.adminFile }

  /// Returns the store client certificate of a node's agent and proxy.
  static func storeClientSpec(ofNode node: String, in plan: ClusterPlan) -> Self {
    guard plan.hasNodePorts else { return storeClientSpec(node, role: "node") }
    return Self(name: "nodes/" + node, domain: .storeNodes, user: node, groups: ["node"])
  }

  /// Returns the store client certificate of a node's DNS server. The store derives the role `dns`
  /// from its CN, which no node can have.
  static func dnsSpec(ofNode node: String, in plan: ClusterPlan) -> Self {
    let domain = storeClientSpec(ofNode: node, in: plan).domain
    return Self(name: dnsPrefix + node, domain: domain, user: dnsPrefix + node, groups: ["dns"])
  }

  public var isForDNS: Bool { name.hasPrefix(bytes: Self.dnsPrefix) }

  /// Returns the store certificate of a component that the user starts without flags, or nil if
  /// this host has none for the role.
  static func sidecarSpec(_ role: ClusterComponent.Role, in plan: ClusterPlan) -> Self? {
    // Use the certificate of the first replica that `keelson up` would start, so that a running
    // sidecar's certificate is still renewed after the store is expanded to a full cluster.
    let name = ClusterComponent(role: role, number: 1, metricsPort: 0).name
    let isIssued = plan.isStoreOnly || plan.components.contains { $0.name == name }
    return isIssued ? storeClientSpec(name, role: role.rawValue) : nil
  }

  public static func storeClientSpec(_ user: String, role: String) -> Self {
    Self(name: "clients/\(user)", domain: .storeClients, user: user, groups: [role])
  }

  public static let root = storeClientSpec("root", role: "root")

  private static let controlPlaneLeaves = [
    Self(name: adminFile, domain: .api, user: "kubernetes-admin", groups: ["system:masters"]),
    Self(name: "api/controller-manager", domain: .api, user: "system:kube-controller-manager"),
    Self(name: "api/scheduler", domain: .api, user: "system:kube-scheduler"),
    Self(name: "agents/kube-apiserver", domain: .agents, user: kubeletClientName),
    Self(name: frontProxyFile, domain: .agents, user: frontProxyName),
  ]

  private static let hollowNodes = Self(
    name: hollowFile, domain: .agents, user: "hollow", usage: .server,
    hostNames: (1...hollowNodesMax).map { "hollow-\($0)" })

  private static func specs(
    of member: ClusterPlan.Member, in plan: ClusterPlan, at addresses: [String]
  ) -> [Self] {
    func spec(_ suffix: String, _ domain: TrustDomain) -> Self {
      let isPeer = domain == .storePeers
      return Self(
        name: "members/\(member.name)-\(suffix)", domain: domain,
        user: isPeer && plan.hasSingleCA ? peerName : member.name, groups: ["member"],
        usage: isPeer ? .both : .server, hostNames: ["localhost"],
        addresses: ["127.0.0.1", "::1"] + (isPeer && plan.membership == nil ? [] : addresses))
    }
    return [spec("peer", .storePeers), spec("server", .storeClients)]
      + (plan.hasSingleCA ? [] : [spec("nodes", .storeNodes)])
  }

  private static func specs(
    of server: ClusterAPIServer, in plan: ClusterPlan, at addresses: [String]
  ) -> [Self] {
    let extraNames =
      plan.membership.map {
        $0.apiNames + [$0.apiAddress, $0.externalAddress ?? nil].compactMap { $0?.description }
      } ?? []
    let serving = Self(
      name: "api/\(server.name)", domain: .api, user: server.name, usage: .server,
      hostNames: ["localhost"] + serviceNames + extraNames.filter { IPv4Address($0) == nil },
      addresses: ["127.0.0.1", "::1", "\(plan.apiServiceAddress)"] + addresses
        + extraNames.filter { IPv4Address($0) != nil })
    return [storeClientSpec(server.name, role: "apiserver"), serving]
  }

  private static func specs(of host: Host) -> [Self] {
    let client = Self(
      name: hostFile, domain: .storeNodes, user: host.name, groups: [organization(ofUID: host.uid)])
    let bootstrapServer = Self(
      name: bootstrapServerFile, domain: .storeNodes, user: host.name, usage: .server,
      addresses: ["\(host.address)"])
    return host.roles.contains(.controlPlane) ? [client, bootstrapServer] : [client]
  }

  private static func specs(ofNode node: String, in plan: ClusterPlan, at own: IPAddress?) -> [Self]
  {
    let address = plan.membership?.addresses[0] ?? own ?? .v4(.loopback)
    // A node must not get a certificate for an API server address. A joining host chooses its own
    // address and pods trust the node agents' CA, so the node could impersonate an API server.
    let isReserved =
      plan.serviceRanges.contains { $0.contains(address) }
      || !plan.roles.contains(.controlPlane)
        && plan.membership?.apiNames.contains { IPAddress($0) == address } == true
    return [
      storeClientSpec(ofNode: node, in: plan), dnsSpec(ofNode: node, in: plan),
      Self(
        name: "api/\(node)", domain: .api, user: "system:node:\(node)", groups: ["system:nodes"]),
      // API servers verify the node's name, and other clients its address.
      Self(
        name: "agents/\(node)", domain: .agents, user: node, usage: .server, hostNames: [node],
        addresses: isReserved ? [] : ["\(address)"]),
    ]
  }
}
