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
  static let frontProxyFile = "agents/front-proxy"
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

  public static func all(
    of plan: ClusterPlan, in environment: HostEnvironment, withAddOns: Bool = true
  )
    -> [LeafCertificateSpec]
  {
    let (plan, directory) = (environment.includingSidecars(in: plan), environment.directory)
    let routableAddresses = plan.routableAddress(in: directory).map { ["\($0)"] } ?? []
    let network = plan.activeNetwork(in: directory)
    var leaves = plan.members.flatMap { Self.leafSpecs(of: $0, in: plan, at: routableAddresses) }
    leaves += plan.apiServers.flatMap { Self.leafSpecs(of: $0, in: plan, at: routableAddresses) }
    leaves += plan.components.map { storeClientSpec($0.name, role: $0.role) }
    if plan.isStoreOnly {
      leaves += ClusterComponent.Role.allCases.compactMap { sidecarSpec($0, in: plan) }
    }
    leaves += plan.nodes.flatMap {
      Self.leafSpecs(ofNode: $0, in: plan, at: network?.networkNamespace(of: $0))
    }
    if plan.roles.isServer { leaves.append(root) }
    if plan.roles.contains(.controlPlane) { leaves += controlPlaneLeaves }
    let hasHollowNodes = plan.nodes.isEmpty && !plan.isStoreOnly
    leaves += plan.membership.map(Self.leafSpecs(of:)) ?? (hasHollowNodes ? [hollowNodes] : [])
    if let uid = plan.membership?.host.uid {
      for index in leaves.indices where leaves[index].isRevocable {
        leaves[index].hostUID = uid
      }
    }
    if withAddOns {
      leaves += environment.enabledAddOns(of: plan).flatMap {
        $0.files.leafCertificates(of: $0.bundle)
      }
    }
    for index in leaves.indices {
      leaves[index].domain = plan.effectiveDomain(for: leaves[index].domain)
    }
    return leaves
  }

  /// Returns the organization (O) by which a bootstrap server identifies one host.
  public static func organization(ofUID uid: String) -> String { "host:" + uid }

  /// Whether the certificate is revoked when its host is removed. Users copy the administrator's
  /// certificate to other machines, so that one is not.
  public var isRevocable: Bool { usage != .server && name != "api/kubernetes-admin" }

  /// Returns the store client certificate of a node's agent and proxy.
  static func storeClientSpec(ofNode node: String, in plan: ClusterPlan) -> LeafCertificateSpec {
    LeafCertificateSpec(
      name: (plan.hasNodePorts ? "nodes/" : "clients/") + node,
      domain: plan.hasNodePorts ? .storeNodes : .storeClients, user: node, groups: ["node"])
  }

  /// Returns the store client certificate of a node's DNS server. The store derives the role `dns`
  /// from its CN, which no node can have.
  static func dnsSpec(ofNode node: String, in plan: ClusterPlan) -> LeafCertificateSpec {
    LeafCertificateSpec(
      name: dnsPrefix + node, domain: storeClientSpec(ofNode: node, in: plan).domain,
      user: dnsPrefix + node, groups: ["dns"])
  }

  public var isForDNS: Bool { name.hasPrefix(bytes: Self.dnsPrefix) }

  /// Returns the store certificate of a component that the user starts without flags, or nil if
  /// this host has none for the role.
  static func sidecarSpec(_ role: ClusterComponent.Role, in plan: ClusterPlan)
    -> LeafCertificateSpec?
  {
    // Use the certificate of the first replica that `keelson up` would start, so that a running
    // sidecar's certificate is still renewed after the store is expanded to a full cluster.
    let name = ClusterComponent(role: role, number: 1, metricsPort: 0).name
    let isIssued = plan.isStoreOnly || plan.components.contains { $0.name == name }
    return isIssued ? storeClientSpec(name, role: role) : nil
  }

  private static func storeClientSpec(_ name: String, role: ClusterComponent.Role)
    -> LeafCertificateSpec
  {
    LeafCertificateSpec(
      name: "clients/\(name)", domain: .storeClients, user: name, groups: [role.rawValue])
  }

  /// Returns the store client certificate of a custom reconciler, whose CN and O are its role.
  public static func reconcilerSpec(role: String, in plan: ClusterPlan) -> LeafCertificateSpec {
    LeafCertificateSpec(
      name: role, domain: plan.effectiveDomain(for: .storeClients), user: role, groups: [role])
  }

  public static let root = LeafCertificateSpec(
    name: "clients/root", domain: .storeClients, user: "root", groups: ["root"])

  private static let controlPlaneLeaves = [
    LeafCertificateSpec(
      name: "api/kubernetes-admin", domain: .api, user: "kubernetes-admin",
      groups: ["system:masters"]
    ),
    LeafCertificateSpec(
      name: "api/controller-manager", domain: .api, user: "system:kube-controller-manager"),
    LeafCertificateSpec(name: "api/scheduler", domain: .api, user: "system:kube-scheduler"),
    LeafCertificateSpec(
      name: "agents/kube-apiserver", domain: .agents, user: kubeletClientName),
    LeafCertificateSpec(name: frontProxyFile, domain: .agents, user: frontProxyName),
  ]

  private static var hollowNodes: LeafCertificateSpec {
    LeafCertificateSpec(
      name: hollowFile, domain: .agents, user: "hollow", usage: .server,
      hostNames: (1...hollowNodesMax).map { "hollow-\($0)" })
  }

  private static func leafSpecs(
    of member: ClusterPlan.Member, in plan: ClusterPlan, at routableAddresses: [String]
  ) -> [LeafCertificateSpec] {
    func makeLeafSpec(_ suffix: String, _ domain: TrustDomain, _ usage: Usage)
      -> LeafCertificateSpec
    {
      let isPeer = domain == .storePeers
      return LeafCertificateSpec(
        name: "members/\(member.name)-\(suffix)", domain: domain,
        user: isPeer && plan.hasSingleCA ? peerName : member.name, groups: ["member"],
        usage: usage, hostNames: ["localhost"],
        addresses: ["127.0.0.1", "::1"]
          + (isPeer && plan.membership == nil ? [] : routableAddresses))
    }
    return [
      makeLeafSpec("peer", .storePeers, .both), makeLeafSpec("server", .storeClients, .server),
    ] + (plan.hasSingleCA ? [] : [makeLeafSpec("nodes", .storeNodes, .server)])
  }

  private static func leafSpecs(
    of server: ClusterAPIServer, in plan: ClusterPlan, at routableAddresses: [String]
  ) -> [LeafCertificateSpec] {
    let extraNames =
      plan.membership.map {
        $0.apiNames + [$0.apiAddress, $0.externalAddress ?? nil].compactMap { $0?.description }
      } ?? []
    return [
      LeafCertificateSpec(
        name: "clients/\(server.name)", domain: .storeClients, user: server.name,
        groups: ["apiserver"]),
      LeafCertificateSpec(
        name: "api/\(server.name)", domain: .api, user: server.name, usage: .server,
        hostNames: ["localhost"] + serviceNames + extraNames.filter { IPv4Address($0) == nil },
        addresses: ["127.0.0.1", "::1", "\(plan.apiServiceAddress)"] + routableAddresses
          + extraNames.filter { IPv4Address($0) != nil }),
    ]
  }

  private static func leafSpecs(of membership: HostMembership) -> [LeafCertificateSpec] {
    let host = membership.host
    let client = LeafCertificateSpec(
      name: hostFile, domain: .storeNodes, user: host.name, groups: [organization(ofUID: host.uid)])
    let bootstrapServer = LeafCertificateSpec(
      name: bootstrapServerFile, domain: .storeNodes, user: host.name, usage: .server,
      addresses: ["\(host.address)"])
    return host.roles.contains(.controlPlane) ? [client, bootstrapServer] : [client]
  }

  private static func leafSpecs(
    ofNode node: String, in plan: ClusterPlan, at site: ClusterNetwork.NodeNetworkNamespace?
  ) -> [LeafCertificateSpec] {
    let address = plan.membership?.addresses[0] ?? site?.address ?? .v4(.loopback)
    // A node must not get a certificate for an API server address. A joining host chooses its own
    // address and pods trust the node agents' CA, so the node could impersonate an API server.
    let isReserved =
      plan.serviceRanges.contains { $0.contains(address) }
      || !plan.roles.contains(.controlPlane)
        && plan.membership?.apiNames.contains { IPAddress($0) == address } == true
    return [
      storeClientSpec(ofNode: node, in: plan), dnsSpec(ofNode: node, in: plan),
      LeafCertificateSpec(
        name: "api/\(node)", domain: .api, user: "system:node:\(node)", groups: ["system:nodes"]),
      // API servers verify the node's name, and other clients its address.
      LeafCertificateSpec(
        name: "agents/\(node)", domain: .agents, user: node, usage: .server, hostNames: [node],
        addresses: isReserved ? [] : ["\(address)"]),
    ]
  }
}
