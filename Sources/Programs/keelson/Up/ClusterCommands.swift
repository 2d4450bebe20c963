import IP
import Linux
import Node
import ServiceTable

/// The command lines of a cluster's processes.
struct ClusterCommands {
  private let plan: ClusterPlan
  private let folder: ClusterFolder
  private let network: ClusterNetwork?
  private let executable: String

  private typealias Site = ClusterNetwork.Site

  /// The program that starts a process in a node's namespace. Since that is a part of the command
  /// line, the supervisor of any version does it right, and so does a user who copies the line.
  static let nsenter = Process.find(
    "nsenter", path: "/usr/bin:/bin:" + (Machine.environmentValue("PATH") ?? "/usr/sbin"))
  private static let loopback = IPv4Address(bits: 0x7F00_0001)

  init(_ plan: ClusterPlan, folder: ClusterFolder) throws(Errno) {
    self.plan = plan
    self.folder = folder
    network = plan.activeNetwork(in: folder)
    executable = try Machine.executablePath()
  }

  /// Everything that runs, in the order in which it starts.
  var table: ProcessTable {
    var rows = plan.members.map { row($0.name, ["store", "serve"] + storeFlags($0)) }
    rows += plan.apiServers.map { row($0.name, ["apiserver"] + serverFlags($0)) }
    rows += plan.components.map { row($0.name, [$0.role.rawValue] + componentFlags($0)) }
    if let network {
      for site in network.sites {
        rows.append(row(site.proxy.name, ["proxy"] + proxyFlags(site), at: site))
        rows.append(row(site.nameServer.name, ["dns"] + dnsFlags(site), at: site))
      }
    }
    for (index, node) in plan.nodes.enumerated() {
      let site = network?.site(of: node)
      let flags = agentFlags(node, at: site) + plan.nodeSettings.flags(ofNode: index)
      rows.append(row(node, ["agent"] + flags, at: site))
    }
    return ProcessTable(rows: rows)
  }

  private func row(_ name: String, _ arguments: [String], at site: Site? = nil) -> ProcessTable.Row
  {
    let entry = site?.namespace.map { [Self.nsenter ?? "/usr/bin/nsenter", "--net=\($0)"] } ?? []
    return ProcessTable.Row(name: name, arguments: entry + [executable] + arguments)
  }

  // MARK: - Addresses

  /// The addresses at which members and API servers listen.
  private var hosts: [IPv4Address] {
    network == nil ? [Self.loopback] : [Self.loopback, outerHost]
  }

  /// The host's address for pods and further nodes.
  private var outerHost: IPv4Address { network?.layout.hostAddress ?? Self.loopback }

  private func host(seenFrom site: Site?) -> IPv4Address {
    site?.namespace == nil ? Self.loopback : outerHost
  }

  private func apiServers(at host: IPv4Address) -> String {
    plan.apiServers.map { "\(host):\($0.port)" }.joined(separator: ",")
  }

  /// Tells a part of the control plane how to reach the store.
  private func clientFlags(_ name: String) -> [String] {
    storeAccess(at: plan.endpoints, as: "clients/\(name)", through: .storeClients)
  }

  /// Tells a node's agent, proxy or name server how to reach the store.
  private func clientFlags(ofNode node: String, at site: Site?) -> [String] {
    let leaf = Leaf.storeClient(ofNode: node, in: plan)
    let endpoints = plan.members.map { $0.nodeURL(at: host(seenFrom: site)) }
    return storeAccess(at: endpoints, as: leaf.name, through: leaf.door)
  }

  private func storeAccess(at endpoints: [String], as leaf: String, through door: Door) -> [String]
  {
    [
      "--endpoints", endpoints.joined(separator: ","), "--cacert",
      folder.certificate(door.authority),
      "--cert", folder.certificate(leaf), "--key", folder.key(leaf),
    ]
  }

  // MARK: - The control plane

  private func storeFlags(_ member: ClusterPlan.Member) -> [String] {
    let peers = plan.members.map { "\($0.name)=\($0.peerURL)" }
    let certificate = "members/\(member.name)"
    let keys = folder.key("store-encryption")
    let encryption = Files.exists(keys) ? ["--encryption-key-file", keys] : []
    return [
      "--name", member.name, "--data-dir", folder.data(of: member.name),
      "--listen-client-urls", hosts.map(member.clientURL(at:)).joined(separator: ","),
      "--advertise-client-urls", member.clientURL,
      "--listen-peer-urls", member.peerURL, "--initial-advertise-peer-urls", member.peerURL,
      "--initial-cluster", peers.joined(separator: ","), "--initial-cluster-state", "new",
      "--initial-cluster-token", plan.token,
      // kube-apiserver's --etcd-compaction-interval.
      "--auto-compaction-mode", "periodic", "--auto-compaction-retention", "5m",
      // An idle informer that is told where it stands goes on behind a compaction.
      "--watch-progress-notify-interval", "1m",
      "--cert-file", folder.certificate("\(certificate)-server"),
      "--key-file", folder.key("\(certificate)-server"),
      "--trusted-ca-file", folder.certificate("client-ca"), "--client-cert-auth",
      "--peer-cert-file", folder.certificate("\(certificate)-peer"),
      "--peer-key-file", folder.key("\(certificate)-peer"),
      "--peer-trusted-ca-file", folder.certificate("peer-ca"), "--peer-client-cert-auth",
      "--certificate-roles", folder.rolesFile,
    ] + encryption + (plan.hasNodePorts ? nodePortFlags(member) : [])
  }

  private func nodePortFlags(_ member: ClusterPlan.Member) -> [String] {
    [
      "--listen-node-urls", hosts.map(member.nodeURL(at:)).joined(separator: ","),
      "--node-cert-file", folder.certificate("members/\(member.name)-nodes"),
      "--node-key-file", folder.key("members/\(member.name)-nodes"),
      "--node-trusted-ca-file", folder.certificate("node-ca"),
    ]
  }

  private func serverFlags(_ server: ClusterAPIServer) -> [String] {
    clientFlags(server.name) + [
      "--bind-address", hosts.map(\.description).joined(separator: ","),
      "--secure-port", "\(server.port)",
      "--tls-cert-file", folder.certificate("api/\(server.name)"),
      "--tls-private-key-file", folder.key("api/\(server.name)"),
      "--client-ca-file", folder.certificate("api-ca"),
      "--service-account-key-file", folder.publicKey(PKIFolder.serviceAccounts),
      "--service-account-signing-key-file", folder.key(PKIFolder.serviceAccounts),
      "--kubelet-client-certificate", folder.certificate("agents/kube-apiserver"),
      "--kubelet-client-key", folder.key("agents/kube-apiserver"),
      "--kubelet-certificate-authority", folder.certificate("agent-ca"),
    ]
  }

  private func componentFlags(_ component: ClusterComponent) -> [String] {
    let flags =
      clientFlags(component.name) + [
        "--metrics-address", "127.0.0.1:\(component.metricsPort)",
        "--lease-file", folder.lease(of: component.name),
      ]
    switch component.role {
    case .controllerManager:
      let wishes = plan.controllerFlags.map { "--\($0)=\($1)" }.sorted()
      return flags + wishes + [
        "--root-ca-file", folder.certificate("api-ca"),
        "--client-ca-file", folder.certificate("api-ca"),
        "--api-servers", apiServers(at: outerHost),
        "--master", apiServers(at: Self.loopback), "--api-cacert", folder.certificate("api-ca"),
        "--api-cert", folder.certificate("api/controller-manager"),
        "--api-key", folder.key("api/controller-manager"),
        "--cluster-signing-cert-file", folder.certificate("api-ca"),
        "--cluster-signing-key-file", folder.key("api-ca"),
        "--cluster-signing-kubelet-serving-cert-file", folder.certificate("agent-ca"),
        "--cluster-signing-kubelet-serving-key-file", folder.key("agent-ca"),
      ] + (network == nil ? [] : ["--kube-dns-service"])
    case .scheduler:
      return flags + (Files.exists(folder.schedulerFile) ? ["--config", folder.schedulerFile] : [])
    }
  }

  // MARK: - Nodes

  private func agentFlags(_ node: String, at site: Site?) -> [String] {
    var flags = [
      "--node", node, "--dir", folder.node(node), "--address", "\(site?.address ?? Self.loopback)",
      "--tls-cert-file", folder.certificate("agents/\(node)"),
      "--tls-private-key-file", folder.key("agents/\(node)"),
      "--client-ca-file", folder.certificate("agent-ca"), "--port", "0",
      "--api-servers", apiServers(at: host(seenFrom: site)),
      "--api-cacert", folder.certificate("api-ca"),
      "--api-cert", folder.certificate("api/\(node)"), "--api-key", folder.key("api/\(node)"),
      "--image-dir", folder.images, "--registries", folder.registriesFile,
    ]
    flags += clientFlags(ofNode: node, at: site)
    guard let network else { return flags }
    flags += ["--overlay", plan.network.overlay.rawValue]
    if plan.network.overlay == .hostRoutes {
      flags += ["--non-masquerade-cidr", "\(network.layout.range)"]
    }
    // This flag adds up, so the user's would not replace ours.
    if usersAgentFlags("cluster-dns").isEmpty {
      flags += ["--cluster-dns", "\(network.nameServer)"]
    }
    // A mirror, an HTTP proxy or a resolver may listen on the host's loopback.
    if site?.namespace != nil { flags += ["--pull-network", folder.hostNamespace] }
    return flags
  }

  private func proxyFlags(_ site: Site) -> [String] {
    siteFlags(site) + [
      "--node", site.nodes[0],
      "--proxy-mode", plan.network.proxyModeName,
      "--ipvs-scheduler", plan.network.scheduler.rawValue,
      "--overlay", plan.network.overlay.rawValue, "--metrics-address", "\(site.proxy.health)",
    ]
  }

  private func dnsFlags(_ site: Site) -> [String] {
    var flags = siteFlags(site)
    flags += [
      "--data-dir", folder.node(site.nodes[0]) + "/dns",
      "--metrics-address", "\(site.nameServer.health)",
    ]
    flags += site.nodes.flatMap { ["--agent-dir", folder.node($0)] }
    if site.namespace != nil { flags += ["--upstream-netns", folder.hostNamespace] }
    return flags + usersAgentFlags("cluster-domain") + usersAgentFlags("resolv-conf")
  }

  private func siteFlags(_ site: Site) -> [String] {
    clientFlags(ofNode: site.nodes[0], at: site)
      + ["--node-ip", "\(site.address)", "--cluster-cidr", "\(plan.nodeSettings.clusterRange)"]
  }

  private func usersAgentFlags(_ name: String) -> [String] {
    plan.nodeSettings.agentFlags.filter { $0.hasPrefix("--\(name)=") }
  }
}
