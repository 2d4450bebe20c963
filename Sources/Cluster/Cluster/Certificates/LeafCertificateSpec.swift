import Base
import ClusterCore
import CommandKit
import Cryptography
import Daemons
import NodeAgentCore

/// The specification of a leaf certificate that a client or server in one trust domain needs.
struct LeafCertificateSpec {
  /// The name of its files in `pki`, such as `clients/root`.
  let name: String
  var domain: TrustDomain
  let user: String
  var groups: [String] = []
  var usage = CertificateProfile.Usage.client
  var hostNames: [String] = []
  var addresses: [String] = []

  /// The CN of the front proxy. Extension API servers trust the user identity that this client
  /// forwards. No node can have this name.
  static let frontProxyName = "system:auth-proxy"
  static let frontProxyFile = "agents/front-proxy"
  /// The CN by which members authenticate each other when there is a single CA. No node can have
  /// this name.
  static let peerName = "keelson:member"
  /// The file names of a host's client certificate for bootstrap servers, and of a bootstrap
  /// server's serving certificate.
  static let (hostFile, bootstrapServerFile) = ("hosts/client", "hosts/registrar")
  /// The prefix of the file name and the CN of a DNS server's certificate.
  static let dnsPrefix = "dns/"
  /// The number of hollow (simulated) nodes that share one serving certificate.
  private static let hollowNodesMax = 1000
  /// The certificate file of the hollow nodes. Its subject alternative names are not checked,
  /// because they never change and the check would take a second.
  private static let hollowFile = "agents/hollow"
  /// The in-cluster names of the API server. Its Service has the first address of the Service
  /// range.
  private static let serviceNames = [
    "kubernetes", "kubernetes.default", "kubernetes.default.svc",
    "kubernetes.default.svc.cluster.local",
  ]
  private static let serviceAddress = "10.96.0.1"

  func profile(at now: WallTime, validity: Duration) -> CertificateProfile {
    CertificateProfile(
      commonName: user, organizations: groups, usage: usage, hostNames: hostNames,
      addresses: addresses, now: now, validity: validity)
  }

  static func all(of plan: ClusterPlan, in directory: ClusterDirectory, withAddOns: Bool = true)
    -> [LeafCertificateSpec]
  {
    // Ignore a corrupt sidecar plan, because the members still need their certificates. `keelson
    // status` reports the corruption.
    if let sidecars = try? SidecarPlan(store: plan, directory: directory).readPlan() {
      return all(of: sidecars, in: directory, withAddOns: false)
    }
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
        leaves[index].hostNames.append(hostName(ofUID: uid))
      }
    }
    if withAddOns {
      leaves += AddOnHostFiles.enabledAddOns(plan, in: directory).flatMap {
        $0.leafCertificates(of: $1)
      }
    }
    for index in leaves.indices {
      leaves[index].domain = plan.effectiveDomain(for: leaves[index].domain)
    }
    return leaves
  }

  /// Returns whether a certificate matches this specification, is signed by the current signer, and
  /// is not due for renewal.
  func isSatisfied(
    by certificate: Certificate, signer: Certificate, at now: WallTime, validity: Duration
  ) -> Bool {
    certificate.isSigned(by: signer) && addresses.allSatisfy(certificate.covers(address:))
      && (name == Self.hollowFile || hostNames.allSatisfy(certificate.covers(hostName:)))
      && !certificate.lifetime.isRenewalDue(at: now, validity: validity)
  }

  /// Returns the organization (O) by which a bootstrap server identifies one host.
  static func organization(ofUID uid: String) -> String { "host:" + uid }

  /// Returns the DNS name by which a deny list selects the client certificates of one host.
  static func hostName(ofUID uid: String) -> String { uid + CertificateDenyList.domain }

  /// Whether the certificate is revoked when its host is removed. Users copy the administrator's
  /// certificate to other machines, so that one is not.
  var isRevocable: Bool { usage != .server && name != "api/kubernetes-admin" }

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

  var isForDNS: Bool { name.hasPrefix(bytes: Self.dnsPrefix) }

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

  static let root = LeafCertificateSpec(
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
      name: "agents/kube-apiserver", domain: .agents, user: AgentFlags.apiServerName),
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
    func makeLeafSpec(_ suffix: String, _ domain: TrustDomain, _ usage: CertificateProfile.Usage)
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
        addresses: ["127.0.0.1", "::1", serviceAddress] + routableAddresses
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
