import AddOnBundles
import Base
import NodeAgentCore
import NodeNetworkCore

/// The command lines of a cluster's processes.
public struct ClusterCommandLines {
  private let plan: ClusterPlan
  private let directory: ClusterDirectory
  private let network: ClusterNetwork?
  private let environment: HostEnvironment
  private let executable: String

  private typealias Site = ClusterNetwork.NodeNetworkNamespace

  /// `program` is the executable that the processes run. Nil means this executable.
  public init(_ plan: ClusterPlan, environment: HostEnvironment, program: String? = nil) {
    self.plan = plan
    self.environment = environment
    directory = environment.directory
    network = plan.activeNetwork(in: directory)
    executable = program ?? environment.system.executable
  }

  /// All processes, in start order.
  public var table: ProcessTable {
    var rows = plan.members.map { row($0.name, ["store", "serve"] + storeFlags($0)) }
    let controlPlane =
      plan.apiServers.map { row($0.name, ["apiserver"] + serverFlags($0)) }
      + plan.components.map { row($0.name, [$0.role.rawValue] + componentFlags($0)) }
    rows += controlPlane.map {
      .init(name: $0.name, arguments: $0.arguments, isPod: plan.hasStaticPods)
    }
    if plan.membership != nil {
      rows.append(row(HostMembership.hostAgentName, ["keeper", "--dir", directory.path]))
    }
    for site in network?.networkNamespaces ?? [] {
      rows.append(row(site.proxy.name, ["proxy"] + proxyFlags(site), at: site))
      rows.append(row(site.nameServer.name, ["dns"] + dnsFlags(site), at: site))
    }
    for (index, node) in plan.nodes.enumerated() {
      let site = network?.networkNamespace(of: node)
      // The user's flags come last, so that they take precedence.
      let commonFlags =
        ["--runtime", plan.nodeSettings.runtime.rawValue] + rangeFlags
        + ["--pod-cidr", plan.podRanges(ofNode: index).commaList] + plan.nodeSettings.agentFlags
      rows.append(row(node, ["agent"] + agentFlags(node, at: site) + commonFlags, at: site))
    }
    for addOn in environment.enabledAddOns(of: plan) {
      guard let arguments = addOn.bundle.process?.arguments else { continue }
      rows.append(row(addOn.files.processName, arguments, isAddOn: true))
    }
    return ProcessTable(rows: rows, program: executable)
  }

  private func row(
    _ name: String, _ arguments: [String], at site: Site? = nil, isAddOn: Bool = false
  )
    -> ProcessTable.Row
  {
    // The namespace is part of the command line, so that users who copy the line use it too.
    let nsenter = environment.system.nsenter ?? "/usr/bin/nsenter"
    var command =
      (site?.namespace.map { [nsenter, "--net=\($0)"] } ?? []) + [executable] + arguments
    if environment.system.isRoot, ComponentUser(rawValue: arguments[0]) != nil {
      command += [ComponentUser.flag, directory.path]
    }
    return ProcessTable.Row(name: name, arguments: command, isAddOn: isAddOn)
  }

  // MARK: - Addresses

  /// The addresses at which members and API servers listen.
  private var listenAddresses: [IPv4Address] {
    [.loopback] + [plan.routableAddress(in: directory)].compactMap(\.self)
  }

  /// The address at which pods and additional nodes reach this host.
  private var routableHost: IPv4Address { plan.routableAddress(in: directory) ?? .loopback }

  private func hostAddress(seenFrom site: Site?) -> IPv4Address {
    site?.namespace == nil ? .loopback : routableHost
  }

  private func apiServers(at host: IPv4Address) -> String {
    plan.apiEndpoints(from: host).map(\.description).joined(separator: ",")
  }

  /// The API endpoints for pods. The virtual IP is preferred, so that pods never connect to a
  /// failed host. Every controller manager must list the same servers in the same order.
  private var apiServersForPods: String {
    if let address = plan.membership?.apiAddress { return "\(address):\(HostMembership.apiPort)" }
    guard plan.membership != nil else { return apiServers(at: routableHost) }
    return plan.apiEndpoints(from: routableHost).sorted().map(\.description).joined(separator: ",")
  }

  private var rangeFlags: [String] {
    ["--cluster-cidr", plan.clusterRanges.commaList] + serviceRangeFlags
  }

  private var serviceRangeFlags: [String] {
    plan.hasDefaultServiceRanges ? [] : ["--service-cidr", plan.serviceRanges.commaList]
  }

  // MARK: - Credentials

  private func caBundle(_ domain: TrustDomain) -> String {
    plan.caBundlePath(domain, in: directory)
  }

  private func keyPair(_ leaf: String, _ certificateFlag: String, _ keyFlag: String) -> [String] {
    [certificateFlag, directory.certificateFile(leaf), keyFlag, directory.privateKeyFile(leaf)]
  }

  private func servingFlags(_ leaf: String, clients domain: TrustDomain) -> [String] {
    keyPair(leaf, "--tls-cert-file", "--tls-private-key-file") + [
      "--client-ca-file", caBundle(domain),
    ]
  }

  private func apiClientFlags(as name: String) -> [String] {
    ["--api-cacert", caBundle(.api)] + keyPair("api/\(name)", "--api-cert", "--api-key")
  }

  /// Returns the store client flags of a control plane component.
  private func storeClientFlags(_ name: String) -> [String] {
    // A static pod drops its connections when it restarts, so its manifest must not depend on the
    // list of other hosts.
    let usesLocalMembersOnly = plan.hasStaticPods && !plan.members.isEmpty
    let endpoints = usesLocalMembersOnly ? plan.members.map(\.clientURL) : plan.endpoints
    return storeAccessFlags(endpoints, "clients/\(name)", .storeClients)
      + (usesLocalMembersOnly ? [] : keepaliveFlags(time: "400ms", timeout: "1200ms"))
  }

  /// Returns the store client flags of a node's agent, proxy or DNS server.
  private func storeClientFlags(as leaf: LeafCertificateSpec, at site: Site?) -> [String] {
    let endpoints = plan.storeEndpointsForNodes(from: hostAddress(seenFrom: site))
    return storeAccessFlags(endpoints, leaf.name, leaf.domain)
      + keepaliveFlags(time: "3s", timeout: "2s")
  }

  /// Keepalives detect a host that fails without closing its connections. The control plane must
  /// detect it during the store's leader election. Nodes are many, so they use longer intervals.
  private func keepaliveFlags(time: String, timeout: String) -> [String] {
    plan.otherEndpoints.isEmpty ? [] : ["--keepalive-time", time, "--keepalive-timeout", timeout]
  }

  private func storeAccessFlags(_ endpoints: [String], _ leaf: String, _ domain: TrustDomain)
    -> [String]
  {
    ["--endpoints", endpoints.joined(separator: ","), "--cacert", caBundle(domain)]
      + keyPair(leaf, "--cert", "--key")
  }

  // MARK: - The control plane

  private func storeFlags(_ member: ClusterPlan.Member) -> [String] {
    func listenerFlags(_ prefix: String, _ use: String, _ domain: TrustDomain) -> [String] {
      keyPair("members/\(member.name)-\(use)", prefix + "cert-file", prefix + "key-file")
        + [prefix + "trusted-ca-file", caBundle(domain)]
    }
    var flags = [
      "--name", member.name, "--data-dir", directory.dataPath(of: member.name),
      "--listen-client-urls", listenAddresses.map(member.clientURL(at:)).joined(separator: ","),
    ]
    flags += peerFlags(member)
    // kube-apiserver's --etcd-compaction-interval.
    flags += ["--auto-compaction-mode", "bounded", "--auto-compaction-retention", "5m"]
    // Progress notifications let an idle informer resume after a compaction.
    flags += ["--watch-progress-notify-interval", "1m"]
    flags += listenerFlags("--", "server", .storeClients) + ["--client-cert-auth"]
    flags += listenerFlags("--peer-", "peer", .storePeers) + ["--peer-client-cert-auth"]
    flags += ["--certificate-roles", directory.rolesFile]
    if environment.hasStoreKey {
      flags += ["--encryption-key-file", directory.privateKeyFile("store-encryption")]
    }
    if plan.storeQuotaBytes > 0 { flags += ["--quota-backend-bytes", "\(plan.storeQuotaBytes)"] }
    if plan.hasNodePorts {
      let urls = listenAddresses.map(member.nodeURL(at:)).joined(separator: ",")
      flags += ["--listen-node-urls", urls] + listenerFlags("--node-", "nodes", .storeNodes)
    }
    // A failed Raft leader must be replaced within 3 s, even if the first vote is split. An
    // election starts after up to twice the election timeout.
    if plan.membership != nil {
      flags += ["--heartbeat-interval", "60", "--election-timeout", "600"]
    }
    if plan.hasSingleCA { flags += ["--peer-cert-allowed-cn", LeafCertificateSpec.peerName] }
    return flags
  }

  /// Returns a member's peer flags, which matter only if it has no data. Once other hosts have
  /// members, this member must never bootstrap a new cluster.
  private func peerFlags(_ member: ClusterPlan.Member) -> [String] {
    let address = plan.membership?.host.address ?? .loopback
    let others = plan.otherServers(with: .store).map { (ClusterPlan.Member(of: $0), $0.address) }
    let peers = (plan.members.map { ($0, address) } + others).map {
      "\($0.name)=\($0.peerURL(at: $1))"
    }
    return [
      "--advertise-client-urls", member.clientURL(at: address),
      "--listen-peer-urls", member.peerURL(at: address),
      "--initial-advertise-peer-urls", member.peerURL(at: address),
      "--initial-cluster", peers.joined(separator: ","),
      "--initial-cluster-state", others.isEmpty ? "new" : "existing",
      "--initial-cluster-token", plan.token,
    ]
  }

  private func serverFlags(_ server: ClusterAPIServer) -> [String] {
    // The API virtual IP may move to this host at any time.
    let addresses = plan.membership == nil ? listenAddresses.map(\.description) : ["0.0.0.0"]
    let tokenKey = LeafCertificateSpec.serviceAccountKey
    var flags = storeClientFlags(server.name)
    flags += [
      "--bind-address", addresses.joined(separator: ","), "--secure-port", "\(server.port)",
    ]
    flags += servingFlags("api/\(server.name)", clients: .api)
    flags += ["--service-account-key-file", directory.publicKeyFile(tokenKey)]
    flags += ["--service-account-signing-key-file", directory.privateKeyFile(tokenKey)]
    flags += keyPair(
      "agents/kube-apiserver", "--kubelet-client-certificate", "--kubelet-client-key")
    flags += ["--kubelet-certificate-authority", caBundle(.agents)]
    flags += keyPair(
      LeafCertificateSpec.frontProxyFile, "--proxy-client-cert-file", "--proxy-client-key-file")
    flags += [
      "--cluster-dir", directory.path, "--history-dir", "\(directory.history)/\(server.name)",
    ]
    if plan.membership != nil || plan.apiServers.count > 1 {
      // The list includes this server, so that the flags stay the same when hosts join.
      flags +=
        ["--history-peers", apiServers(at: .loopback)] + apiClientFlags(as: "kubernetes-admin")
    }
    // The user's flags may name another audit log, or turn it off with an empty path.
    if !plan.apiServerFlags.contains(where: { $0.hasPrefix(bytes: "--audit-log-path=") }) {
      // The subdirectory belongs to the API server's user, who must not change the other logs.
      flags += ["--audit-log-path=\(directory.logs)/audit/audit.log"]
      flags += ["--audit-log-maxsize=10", "--audit-log-maxbackup=9"]
    }
    return flags + plan.apiServerFlags
  }

  private func componentFlags(_ component: ClusterComponent) -> [String] {
    var flags = storeClientFlags(component.name)
    flags += ["--metrics-address", "127.0.0.1:\(component.metricsPort)"]
    flags += ["--lease-file", directory.leaseFile(of: component.name)]
    // On a single host, the standby replica needs no cache for a fast failover: a host failure
    // stops both replicas, and the supervisor restarts a leader that exits.
    flags += plan.membership.map { ["--host", $0.host.name] } ?? ["--cold-standby"]
    let apiFlags =
      ["--master", apiServers(at: .loopback)] + apiClientFlags(as: component.role.rawValue)
    switch component.role {
    case .controllerManager:
      flags += plan.controllerFlags.map { "--\($0)=\($1)" }.sorted() + serviceRangeFlags
      flags += [
        "--root-ca-file", caBundle(.api), "--kubelet-certificate-authority", caBundle(.agents),
        "--client-ca-file", caBundle(.api), "--requestheader-client-ca-file", caBundle(.agents),
        "--requestheader-allowed-names", LeafCertificateSpec.frontProxyName,
        "--api-servers", apiServersForPods, "--service-account-private-key-file",
        directory.privateKeyFile(LeafCertificateSpec.serviceAccountKey),
      ]
      return flags + apiFlags + signingFlags + (plan.network.isOn ? ["--kube-dns-service"] : [])
    case .scheduler:
      return flags + apiFlags
        + (environment.hasSchedulerFile ? ["--config", directory.schedulerFile] : [])
    }
  }

  /// With a single CA, CSR signing is disabled, because anyone who can approve a CSR could create a
  /// store administrator.
  private var signingFlags: [String] {
    guard !plan.hasSingleCA else { return [] }
    return [
      "--cluster-signing-cert-file", caBundle(.api),
      "--cluster-signing-key-file", directory.privateKeyFile(TrustDomain.api.caName),
      "--cluster-signing-kubelet-serving-cert-file", caBundle(.agents),
      "--cluster-signing-kubelet-serving-key-file",
      directory.privateKeyFile(TrustDomain.agents.caName),
    ]
  }

  // MARK: - Nodes

  private func agentFlags(_ node: String, at site: Site?) -> [String] {
    let addresses = site?.addresses ?? plan.membership?.addresses ?? [.v4(.loopback)]
    var flags = [
      "--node", node, "--dir", directory.nodePath(node), "--address", addresses.commaList,
    ]
    flags += servingFlags("agents/\(node)", clients: .agents)
    flags +=
      ["--api-servers", apiServers(at: hostAddress(seenFrom: site))] + apiClientFlags(as: node)
    flags += ["--image-dir", directory.images, "--registries", directory.registriesFile]
    if plan.membership != nil {
      flags += ["--port", "\(HostMembership.agentPort)"]
    } else if node != (site?.nodes ?? plan.nodes).first {
      // Only the first node at an address tries the default port. Other nodes use a free port.
      flags += ["--port", "0"]
    }
    flags += storeClientFlags(as: .storeClientSpec(ofNode: node, in: plan), at: site)
    if let membership = plan.membership, let address = membership.externalAddress {
      flags += ["--node-external-ip", address?.description ?? "none"]
    }
    if !plan.network.enforcesPolicies { flags += ["--policy", "off"] }
    guard let network else { return flags }
    flags += ["--overlay", plan.network.overlay.rawValue]
    if plan.network.overlay == .hostRoutes {
      flags += ["--non-masquerade-cidr", network.nodeRanges.commaList]
    }
    // This flag is repeatable, so the user's value would not replace the default.
    if userAgentFlags("cluster-dns").isEmpty {
      flags += ["--cluster-dns", "\(network.nameServer)"]
    }
    // A mirror, an HTTP proxy or a resolver may listen on the host's loopback.
    if site?.namespace != nil { flags += ["--pull-network", directory.hostNamespace] }
    return flags
  }

  private func proxyFlags(_ site: Site) -> [String] {
    let (node, path, bgp) = (site.nodes[0], directory.nodePath(site.nodes[0]), plan.network.bgp)
    var flags = networkNamespaceFlags(site, as: .storeClientSpec(ofNode: node, in: plan))
    flags += [
      "--node", node, "--data-dir", path + "/proxy", "--agent-dir", path,
      "--proxy-mode", plan.network.proxyModeName, "--ipvs-scheduler",
      plan.network.scheduler.rawValue,
      "--overlay", plan.network.overlay.rawValue, "--metrics-address", "\(site.proxy.health)",
    ]
    if bgp.isEnabled {
      flags += ["--bgp-as", "\(bgp.asNumber)"] + bgp.peers.flatMap { ["--bgp-peer", "\($0)"] }
    }
    // The packets of a CNI plugin's pods may arrive on any interface.
    let trusted =
      plan.network.trustedRanges + (plan.nodeSettings.usesCNIPlugins ? plan.clusterRanges : [])
    if !trusted.isEmpty { flags += ["--trusted-cidr", trusted.commaList] }
    let servers = plan.membership == nil ? "" : apiServers(at: routableHost)
    return flags + (servers.isEmpty ? [] : ["--api-servers", servers])
  }

  private func dnsFlags(_ site: Site) -> [String] {
    let node = site.nodes[0]
    // Pods need DNS even if no control plane host has issued the certificate yet.
    let leaf: LeafCertificateSpec =
      environment.lacksDNSCertificate
      ? .storeClientSpec(ofNode: node, in: plan) : .dnsSpec(ofNode: node, in: plan)
    var flags = networkNamespaceFlags(site, as: leaf)
    flags += ["--data-dir", directory.nodePath(node) + "/dns"]
    flags += ["--metrics-address", "\(site.nameServer.health)"]
    flags += site.nodes.flatMap { ["--agent-dir", directory.nodePath($0)] }
    flags += plan.network.stubDomains.flatMap { ["--stub-domain", $0] }
    if site.namespace != nil { flags += ["--upstream-netns", directory.hostNamespace] }
    return flags + userAgentFlags("cluster-domain") + userAgentFlags("resolv-conf")
  }

  private func networkNamespaceFlags(_ site: Site, as leaf: LeafCertificateSpec) -> [String] {
    storeClientFlags(as: leaf, at: site) + ["--node-ip", site.addresses.commaList] + rangeFlags
  }

  private func userAgentFlags(_ name: String) -> [String] {
    plan.nodeSettings.agentFlags.filter { $0.hasPrefix("--\(name)=") }
  }
}
