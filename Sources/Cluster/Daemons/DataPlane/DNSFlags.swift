import Base
import ClusterCore
import CommandKit
import DNS
import Linux
import NodeAgent
import NodeAgentCore
import NodeNetwork

/// The flags of `keelson dns`, and their conversion to settings.
struct DNSFlags {
  let values: FlagValues

  static var declared: FlagSet {
    let network = NetworkSettings()
    var flags = FlagSet(command: "keelson dns", environmentPrefixes: ["KEELSON_"])
    flags.declareStoreFlags()
    flags.declare(
      "table", .text,
      help: "YAML file from which to read Services, EndpointSlices and Nodes instead of from the "
        + "store (etcd); reloaded when it changes")
    flags.declare(
      "listen", .text,
      help: "IP:PORT on which to serve DNS (default: port 53 on the tenth address of "
        + "--service-cidr, such as 10.96.0.10:53)")
    flags.declare(
      "cluster-domain", .text, default: network.clusterDomain, help: "DNS domain of the cluster")
    flags.declare(
      "cluster-cidr", .text, default: "\(network.clusterRange)",
      help: "CIDR range of all pod IPs in the cluster")
    flags.declare(
      "service-cidr", .text, default: "\(network.serviceRange)", help: "CIDR range of Service IPs")
    flags.declare(
      "node-ip", .text,
      help:
        "IP address of this node; queries from it are allowed even before the Node object exists")
    flags.declare(
      "allow", .repeated,
      help: "CIDR ranges of clients that may send queries, in addition to pods and nodes")
    flags.declare(
      "resolv-conf", .text, default: "/etc/resolv.conf",
      help: "resolv.conf file that lists the upstream DNS servers for names outside the cluster; "
        + "if the value is empty, only --forward is used")
    flags.declare(
      "forward", .repeated, help: "upstream DNS servers, as ADDRESS[:PORT]; overrides --resolv-conf"
    )
    flags.declare(
      "stub-domain", .repeated,
      help: "DNS server for the names in a domain, as DOMAIN=ADDRESS[:PORT]; can be repeated")
    flags.declare(
      "upstream-netns", .text,
      help: "path of the network namespace in which to query upstream DNS servers")
    flags.declare(
      "data-dir", .text,
      help:
        "directory in which to cache DNS records, so that the DNS server can start while the "
        + "store (etcd) is unavailable")
    flags.declare(
      "agent-dir", .repeated,
      help: "data directory of the node agent ('keelson agent --dir'); if set, the DNS server "
        + "tries each pod's search domains itself, like CoreDNS autopath, so that pods send "
        + "fewer queries, limits the queries of each namespace, and resolves the names on Compose "
        + "and Swarm networks")
    flags.declare(
      "take-over", .integer,
      help: "PID of a DNS server to replace: start serving on its address, then stop it")
    flags.declare(
      "metrics-address", .text, default: "127.0.0.1:9153",
      help: "IP:PORT on which to serve /healthz, /livez, /readyz and /metrics; port 0 selects a "
        + "free port")
    flags.declare(
      "log-level", .text, default: "info",
      help: "log level: debug (logs every query), info, warn or error")
    return flags
  }

  func settings() throws(InvalidFlagError) -> DNSSettings {
    // An empty domain is replaced by the default. `keelson up` passes the agents' value, in which
    // empty means "no search list".
    let name = values.nonEmptyText("cluster-domain") ?? NetworkSettings().clusterDomain
    guard let domain = DomainName(name) else {
      throw InvalidFlagError("--cluster-domain: expected a domain name, such as cluster.local")
    }
    let services = try values.ipRanges("service-cidr", freeBitsMin: 4)
    var settings = DNSSettings(address: try listenAddress(in: services[0]), domain: domain)
    settings.clusterRanges = try values.ipRanges("cluster-cidr", freeBitsMin: 2) + services
    settings.additionalClients = try allowedClientRanges()
    settings.upstreams = try upstreams()
    for stub in try StubDomain.parseAll(values.listValue("stub-domain"), flag: "stub-domain") {
      // Forwarding to this server's own address would create a loop. The domain is kept, so that
      // its names fail instead of going to the upstream servers.
      let isOwn = stub.server == SocketAddress(settings.address)
      settings.stubDomains[stub.domain, default: []] += isOwn ? [] : [stub.server]
    }
    settings.upstreamNetwork = values.nonEmptyText("upstream-netns")
    settings.directory = values.nonEmptyText("data-dir")
    let links = values.repeatedValues("agent-dir").map(PodResolvConfLinks.init)
    settings.resolverDirectories = links.map(\.path)
    settings.namespace = { address in links.compactMap { $0.pod(at: address) }.first?.namespace }
    settings.composeService = { address in links.compactMap { $0.composeService(at: address) }.first
    }
    if let reports = settings.directory.map(DNSQueryLimitReports.init) {
      settings.reportExcess = reports.addReport
    }
    return settings
  }

  private func listenAddress(in services: IPRange) throws(InvalidFlagError) -> IPEndpoint {
    guard let text = values.nonEmptyText("listen") else {
      return IPEndpoint(services.first.advanced(by: 10), port: 53)
    }
    // A socket on 0.0.0.0 could respond from a different address than the one that was queried.
    guard let address = Self.parseServerAddress(text), case .v4(let bits) = address.host, bits != 0
    else {
      throw InvalidFlagError(
        "--listen: expected an IPv4 address and a port, such as 10.96.0.10:53; "
          + "0.0.0.0 is not allowed")
    }
    return address.endpoint
  }

  private func allowedClientRanges() throws(InvalidFlagError) -> [IPRange] {
    let allowed = values.listValue("allow").compactMap { IPRange($0) }
    guard allowed.count == values.listValue("allow").count else {
      throw InvalidFlagError("--allow: expected CIDR ranges, such as 192.0.2.0/24")
    }
    guard values.nonEmptyText("node-ip") != nil else { return allowed }
    guard let addresses = values.addresses("node-ip") else {
      throw InvalidFlagError("--node-ip: expected an IPv4 address, such as 192.0.2.10")
    }
    return allowed + addresses.map(IPRange.init(only:))
  }

  private func upstreams() throws(InvalidFlagError) -> DNSSettings.UpstreamSource {
    let forwarders = values.listValue("forward")
    if forwarders.isEmpty, let path = values.nonEmptyText("resolv-conf") {
      return .resolvConf(path: path)
    }
    let servers = forwarders.compactMap(Self.parseServerAddress)
    guard servers.count == forwarders.count else {
      throw InvalidFlagError(
        "--forward: expected IP addresses with optional ports, such as 192.0.2.53 or "
          + "[2001:db8::53]:5353")
    }
    return .fixed(servers)
  }

  static func parseServerAddress(_ text: String) -> SocketAddress? {
    let address = SocketHost(text).map { SocketAddress($0, port: 53) } ?? SocketAddress(flag: text)
    return address?.port == 0 ? nil : address
  }
}
