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
    var rows = plan.members.map { processTableRow($0.name, ["store", "serve"] + storeFlags($0)) }
    let controlPlane =
      plan.apiServers.map { processTableRow($0.name, ["apiserver"] + serverFlags($0)) }
      + plan.components.map { processTableRow($0.name, [$0.role.rawValue] + componentFlags($0)) }
    rows += controlPlane.map {
      .init(name: $0.name, arguments: $0.arguments, isPod: plan.hasStaticPods)
    }
    if plan.membership != nil {
      rows.append(
        processTableRow(HostMembership.hostAgentName, ["keeper", "--dir", directory.path]))
    }
    if let network {
      for site in network.networkNamespaces {
        rows.append(processTableRow(site.proxy.name, ["proxy"] + proxyFlags(site), at: site))
        rows.append(processTableRow(site.nameServer.name, ["dns"] + dnsFlags(site), at: site))
      }
    }
    for (index, node) in plan.nodes.enumerated() {
      let site = network?.networkNamespace(of: node)
      // The user's flags come last, so that they take precedence.
      let commonFlags =
        ["--runtime", plan.nodeSettings.runtime.rawValue] + rangeFlags
        + ["--pod-cidr", plan.podRanges(ofNode: index).commaList] + plan.nodeSettings.agentFlags
      rows.append(
        processTableRow(node, ["agent"] + agentFlags(node, at: site) + commonFlags, at: site))
    }
    for addOn in environment.enabledAddOns(of: plan) {
      guard let arguments = addOn.bundle.process?.arguments else { continue }
      var row = processTableRow(addOn.files.processName, arguments)
      row.isAddOn = true
      rows.append(row)
    }
    return ProcessTable(rows: rows, program: executable)
  }

  private func processTableRow(_ name: String, _ arguments: [String], at site: Site? = nil)
    -> ProcessTable.Row
  {
    // The namespace is part of the command line, so that users who copy the line use it too.
    let namespacePrefix =
      site?.namespace.map { [environment.system.nsenter ?? "/usr/bin/nsenter", "--net=\($0)"] }
      ?? []
    let dropsPrivileges = environment.system.isRoot && ComponentUser(rawValue: arguments[0]) != nil
    let command =
      [executable] + arguments + (dropsPrivileges ? [ComponentUser.flag, directory.path] : [])
    return ProcessTable.Row(name: name, arguments: namespacePrefix + command)
  }

  // MARK: - Addresses

  /// The flags that list server addresses, which change when a control plane host joins or leaves.
  static let serverListFlags = [
    "--endpoints", "--api-servers", "--master", "--history-peers", "--target", "--allow",
  ]

  /// The addresses at which members and API servers listen.
  private var listenAddresses: [IPv4Address] {
    [.loopback] + [plan.routableAddress(in: directory)].compactMap(\.self)
  }

  /// The address at which pods and additional nodes reach this host.
  private var routableHost: IPv4Address { plan.routableAddress(in: directory) ?? .loopback }

  private func reachableHostAddress(seenFrom site: Site?) -> IPv4Address {
    site?.namespace == nil ? .loopback : routableHost
  }

  private func commaSeparatedAPIEndpoints(at host: IPv4Address) -> String {
    plan.apiEndpoints(from: host).map(\.description).joined(separator: ",")
  }

  /// The API endpoints for pods. The virtual IP is preferred, so that pods never connect to a
  /// failed host. Every controller manager must list the same servers in the same order.
  private var apiServersForPods: String {
    if let address = plan.membership?.apiAddress { return "\(address):\(HostMembership.apiPort)" }
    guard plan.membership != nil else { return commaSeparatedAPIEndpoints(at: routableHost) }
    return plan.apiEndpoints(from: routableHost).sorted().map(\.description).joined(separator: ",")
  }

  private var rangeFlags: [String] {
    ["--cluster-cidr", plan.clusterRanges.commaList] + serviceRangeFlags
  }

  private var serviceRangeFlags: [String] {
    plan.hasDefaultServiceRanges ? [] : ["--service-cidr", plan.serviceRanges.commaList]
  }

  private func caBundlePath(_ domain: TrustDomain) -> String {
    plan.caBundlePath(domain, in: directory)
  }

  /// Returns the store client flags of a control plane component.
  private func storeClientFlags(_ name: String) -> [String] {
    // A static pod drops its connections when it restarts, so its manifest must not depend on the
    // list of other hosts.
    let usesLocalMembersOnly = plan.hasStaticPods && !plan.members.isEmpty
    let endpoints = usesLocalMembersOnly ? plan.members.map(\.clientURL) : plan.endpoints
    return storeAccessFlags(at: endpoints, as: "clients/\(name)", through: .storeClients)
      + (usesLocalMembersOnly ? [] : keepaliveFlags(time: "400ms", timeout: "1200ms"))
  }

  /// Returns the store client flags of a node's agent, proxy or DNS server.
  private func storeClientFlags(as leaf: LeafCertificateSpec, at site: Site?) -> [String] {
    let endpoints = plan.storeEndpointsForNodes(from: reachableHostAddress(seenFrom: site))
    return storeAccessFlags(at: endpoints, as: leaf.name, through: leaf.domain)
      + keepaliveFlags(time: "3s", timeout: "2s")
  }

  /// Keepalives detect a host that fails without closing its connections. The control plane must
  /// detect it during the store's leader election. Nodes are many, so they use longer intervals.
  private func keepaliveFlags(time: String, timeout: String) -> [String] {
    plan.otherEndpoints.isEmpty ? [] : ["--keepalive-time", time, "--keepalive-timeout", timeout]
  }

  private func storeAccessFlags(
    at endpoints: [String], as leaf: String, through domain: TrustDomain
  )
    -> [String]
  {
    [
      "--endpoints", endpoints.joined(separator: ","), "--cacert", caBundlePath(domain),
      "--cert", directory.certificateFile(leaf), "--key", directory.privateKeyFile(leaf),
    ]
  }

  // MARK: - The control plane

  private func storeFlags(_ member: ClusterPlan.Member) -> [String] {
    let certificate = "members/\(member.name)"
    let keys = directory.privateKeyFile("store-encryption")
    var storage = environment.hasStoreKey ? ["--encryption-key-file", keys] : []
    if plan.storeQuotaBytes > 0 { storage += ["--quota-backend-bytes", "\(plan.storeQuotaBytes)"] }
    return [
      "--name", member.name, "--data-dir", directory.dataPath(of: member.name),
      "--listen-client-urls", listenAddresses.map(member.clientURL(at:)).joined(separator: ","),
    ] + peerFlags(member) + [
      // kube-apiserver's --etcd-compaction-interval.
      "--auto-compaction-mode", "bounded", "--auto-compaction-retention", "5m",
      // Progress notifications let an idle informer resume after a compaction.
      "--watch-progress-notify-interval", "1m",
      "--cert-file", directory.certificateFile("\(certificate)-server"),
      "--key-file", directory.privateKeyFile("\(certificate)-server"),
      "--trusted-ca-file", caBundlePath(.storeClients), "--client-cert-auth",
      "--peer-cert-file", directory.certificateFile("\(certificate)-peer"),
      "--peer-key-file", directory.privateKeyFile("\(certificate)-peer"),
      "--peer-trusted-ca-file", caBundlePath(.storePeers), "--peer-client-cert-auth",
      "--certificate-roles", directory.rolesFile,
    ] + storage + (plan.hasNodePorts ? nodePortFlags(member) : [])
      + (plan.membership == nil ? [] : Self.fastElectionFlags)
      + (plan.hasSingleCA ? ["--peer-cert-allowed-cn", LeafCertificateSpec.peerName] : [])
  }

  /// A failed Raft leader must be replaced within 3 s, even if the first vote is split. An election
  /// starts after up to twice the election timeout.
  private static let fastElectionFlags = [
    "--heartbeat-interval", "60", "--election-timeout", "600",
  ]

  /// Returns a member's peer flags, which matter only if it has no data. Once other hosts have
  /// members, this member must never bootstrap a new cluster.
  private func peerFlags(_ member: ClusterPlan.Member) -> [String] {
    let hostAddress = plan.membership?.host.address ?? .loopback
    let others = plan.otherServers(with: .store).map { (ClusterPlan.Member(of: $0), $0.address) }
    let peers = (plan.members.map { ($0, hostAddress) } + others).map {
      "\($0.name)=\($0.peerURL(at: $1))"
    }
    return [
      "--advertise-client-urls", member.clientURL(at: hostAddress), "--listen-peer-urls",
      member.peerURL(at: hostAddress), "--initial-advertise-peer-urls",
      member.peerURL(at: hostAddress), "--initial-cluster", peers.joined(separator: ","),
      "--initial-cluster-state", others.isEmpty ? "new" : "existing", "--initial-cluster-token",
      plan.token,
    ]
  }

  private func nodePortFlags(_ member: ClusterPlan.Member) -> [String] {
    [
      "--listen-node-urls", listenAddresses.map(member.nodeURL(at:)).joined(separator: ","),
      "--node-cert-file", directory.certificateFile("members/\(member.name)-nodes"),
      "--node-key-file", directory.privateKeyFile("members/\(member.name)-nodes"),
      "--node-trusted-ca-file", caBundlePath(.storeNodes),
    ]
  }

  private func serverFlags(_ server: ClusterAPIServer) -> [String] {
    // The API virtual IP may move to this host at any time.
    let addresses = plan.membership == nil ? listenAddresses.map(\.description) : ["0.0.0.0"]
    return storeClientFlags(server.name) + [
      "--bind-address", addresses.joined(separator: ","), "--secure-port", "\(server.port)",
      "--tls-cert-file", directory.certificateFile("api/\(server.name)"), "--tls-private-key-file",
      directory.privateKeyFile("api/\(server.name)"), "--client-ca-file", caBundlePath(.api),
      "--service-account-key-file", directory.publicKeyFile(LeafCertificateSpec.serviceAccountKey),
      "--service-account-signing-key-file",
      directory.privateKeyFile(LeafCertificateSpec.serviceAccountKey),
      "--kubelet-client-certificate", directory.certificateFile("agents/kube-apiserver"),
      "--kubelet-client-key", directory.privateKeyFile("agents/kube-apiserver"),
      "--kubelet-certificate-authority", caBundlePath(.agents), "--proxy-client-cert-file",
      directory.certificateFile(LeafCertificateSpec.frontProxyFile), "--proxy-client-key-file",
      directory.privateKeyFile(LeafCertificateSpec.frontProxyFile), "--cluster-dir", directory.path,
    ] + historyFlags(server)
      + auditLogFlags
      + plan.apiServerFlags
  }

  /// The flags of the default audit log, unless the user's flags name a path. An empty path turns
  /// the log off.
  private var auditLogFlags: [String] {
    if plan.apiServerFlags.contains(where: { $0.hasPrefix(bytes: "--audit-log-path=") }) {
      return []
    }
    // The subdirectory belongs to the API server's user, who must not change the other logs.
    return [
      "--audit-log-path=\(directory.logs)/audit/audit.log", "--audit-log-maxsize=10",
      "--audit-log-maxbackup=9",
    ]
  }

  private func historyFlags(_ server: ClusterAPIServer) -> [String] {
    let directoryFlags = ["--history-dir", "\(directory.history)/\(server.name)"]
    guard plan.membership != nil || plan.apiServers.count > 1 else { return directoryFlags }
    // The list includes this server, so that the flags stay the same when hosts join.
    return directoryFlags + ["--history-peers", commaSeparatedAPIEndpoints(at: .loopback)]
      + apiCredentialFlags(of: "api/kubernetes-admin")
  }

  private func componentFlags(_ component: ClusterComponent) -> [String] {
    // On a single host, the standby replica needs no cache for a fast failover: a host failure
    // stops both replicas, and the supervisor restarts a leader that exits.
    let flags =
      storeClientFlags(component.name) + [
        "--metrics-address", "127.0.0.1:\(component.metricsPort)",
        "--lease-file", directory.leaseFile(of: component.name),
      ] + (plan.membership.map { ["--host", $0.host.name] } ?? ["--cold-standby"])
    switch component.role {
    case .controllerManager:
      let options = plan.controllerFlags.map { "--\($0)=\($1)" }.sorted()
      return flags + options + serviceRangeFlags + [
        "--root-ca-file", caBundlePath(.api), "--kubelet-certificate-authority",
        caBundlePath(.agents), "--client-ca-file", caBundlePath(.api),
        "--requestheader-client-ca-file", caBundlePath(.agents), "--requestheader-allowed-names",
        LeafCertificateSpec.frontProxyName, "--api-servers", apiServersForPods,
        "--service-account-private-key-file",
        directory.privateKeyFile(LeafCertificateSpec.serviceAccountKey),
      ] + apiAccessFlags(as: "api/controller-manager") + signingFlags
        + (plan.network.isOn ? ["--kube-dns-service"] : [])
    case .scheduler:
      return flags + apiAccessFlags(as: "api/scheduler")
        + (environment.hasSchedulerFile ? ["--config", directory.schedulerFile] : [])
    }
  }

  private func apiAccessFlags(as leaf: String) -> [String] {
    ["--master", commaSeparatedAPIEndpoints(at: .loopback)] + apiCredentialFlags(of: leaf)
  }

  private func apiCredentialFlags(of leaf: String) -> [String] {
    [
      "--api-cacert", caBundlePath(.api),
      "--api-cert", directory.certificateFile(leaf), "--api-key", directory.privateKeyFile(leaf),
    ]
  }

  /// With a single CA, CSR signing is disabled, because anyone who can approve a CSR could create a
  /// store administrator.
  private var signingFlags: [String] {
    guard !plan.hasSingleCA else { return [] }
    return [
      "--cluster-signing-cert-file", caBundlePath(.api),
      "--cluster-signing-key-file", directory.privateKeyFile(TrustDomain.api.caName),
      "--cluster-signing-kubelet-serving-cert-file", caBundlePath(.agents),
      "--cluster-signing-kubelet-serving-key-file",
      directory.privateKeyFile(TrustDomain.agents.caName),
    ]
  }

  // MARK: - Nodes

  private func agentFlags(_ node: String, at site: Site?) -> [String] {
    var flags = [
      "--node", node, "--dir", directory.nodePath(node), "--address",
      (site?.addresses ?? plan.membership?.addresses ?? [.v4(.loopback)]).commaList,
      "--tls-cert-file", directory.certificateFile("agents/\(node)"), "--tls-private-key-file",
      directory.privateKeyFile("agents/\(node)"), "--client-ca-file", caBundlePath(.agents),
      "--api-servers", commaSeparatedAPIEndpoints(at: reachableHostAddress(seenFrom: site)),
      "--api-cacert",
      caBundlePath(.api), "--api-cert", directory.certificateFile("api/\(node)"), "--api-key",
      directory.privateKeyFile("api/\(node)"), "--image-dir", directory.images, "--registries",
      directory.registriesFile,
    ]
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
    networkNamespaceFlags(site, as: .storeClientSpec(ofNode: site.nodes[0], in: plan)) + [
      "--node", site.nodes[0], "--data-dir", directory.nodePath(site.nodes[0]) + "/proxy",
      "--agent-dir", directory.nodePath(site.nodes[0]), "--proxy-mode", plan.network.proxyModeName,
      "--ipvs-scheduler", plan.network.scheduler.rawValue, "--overlay",
      plan.network.overlay.rawValue, "--metrics-address", "\(site.proxy.health)",
    ] + bgpFlags + trustedSourceFlags
  }

  private var bgpFlags: [String] {
    let bgp = plan.network.bgp
    guard bgp.isEnabled else { return [] }
    return ["--bgp-as", "\(bgp.asNumber)"] + bgp.peers.flatMap { ["--bgp-peer", "\($0)"] }
  }

  private var trustedSourceFlags: [String] {
    // The packets of a CNI plugin's pods may arrive on any interface.
    let ranges =
      plan.network.trustedRanges + (plan.nodeSettings.usesCNIPlugins ? plan.clusterRanges : [])
    let servers = plan.membership == nil ? "" : commaSeparatedAPIEndpoints(at: routableHost)
    return (ranges.isEmpty ? [] : ["--trusted-cidr", ranges.commaList])
      + (servers.isEmpty ? [] : ["--api-servers", servers])
  }

  private func dnsFlags(_ site: Site) -> [String] {
    var leaf = LeafCertificateSpec.dnsSpec(ofNode: site.nodes[0], in: plan)
    // Pods need DNS even if no control plane host has issued the certificate yet.
    if environment.lacksDNSCertificate {
      leaf = .storeClientSpec(ofNode: site.nodes[0], in: plan)
    }
    var flags = networkNamespaceFlags(site, as: leaf)
    flags += [
      "--data-dir", directory.nodePath(site.nodes[0]) + "/dns",
      "--metrics-address", "\(site.nameServer.health)",
    ]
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
