import Base
import ClusterCore
import CommandKit
import JSON
import Linux

/// This host's identity, addresses and known servers in a multi-host cluster.
struct HostMembership: Hashable, Sendable {
  var host: Host
  let hostNetwork: IPv4Range
  /// Nil unless the host is a node of a dual-stack cluster.
  var ipv6: IPv6Interface?
  /// The public address that a NAT gateway translates to the host's address.
  /// The inner nil means that the user has removed it.
  var externalAddress: IPv4Address??
  /// The API virtual IP, which one control plane host holds at a time. Nil if the cluster has none.
  var apiAddress: IPv4Address?
  /// Additional names and addresses for the API servers' certificates.
  var apiNames: [String] = []
  /// The store and control plane hosts that this host knows of.
  var servers = HostList()

  struct IPv6Interface: Hashable, Sendable {
    let address: IPAddress
    let network: IPRange

    var json: JSONValue { ["address": .string("\(address)"), "network": .string("\(network)")] }
  }

  static let hostAgentName = "keeper"
  /// All hosts use the same ports, which match the etcd and Kubernetes defaults where those exist.
  static let apiPort: UInt16 = 6443
  static let hostAgentPort: UInt16 = 6444
  static let agentPort: UInt16 = 10_250

  init(host: Host, hostNetwork: IPv4Range) {
    self.host = host
    self.hostNetwork = hostNetwork
  }

  var addresses: [IPAddress] { [.v4(host.address), ipv6?.address].compactMap(\.self) }

  /// Whether this host is in the list of store and control plane hosts that other hosts use.
  var isAnnounced: Bool { servers.contains(host) }

  init?(_ json: JSONValue) {
    guard let host = Host(json["host"]), let servers = HostList(json["servers"]),
      let network = json["hostNetwork"]?.string.flatMap({ IPv4Range($0) })
    else { return nil }
    self.init(host: host, hostNetwork: network)
    self.servers = servers
    if let address = json["ipv6"]?["address"]?.string.flatMap({ IPAddress($0) }),
      let network = json["ipv6"]?["network"]?.string.flatMap({ IPRange($0) })
    {
      ipv6 = IPv6Interface(address: address, network: network)
    }
    externalAddress = json["externalAddress"]?.string.map { IPv4Address($0) }
    updateAPISettings(api: json["api"])
  }

  var json: JSONValue {
    [
      "host": host.json, "hostNetwork": .string("\(hostNetwork)"), "api": api,
      "servers": servers.json, "ipv6": ipv6?.json ?? .null,
      "externalAddress": externalAddress.map { .string($0?.description ?? "none") } ?? .null,
    ]
  }

  /// The API server settings, which all hosts share.
  var api: JSONValue {
    ["address": apiAddress.json, "names": apiNames.json]
  }

  mutating func updateAPISettings(api: JSONValue?) {
    apiAddress = api?["address"]?.string.flatMap { IPv4Address($0) }
    apiNames = (api?["names"]?.array ?? []).compactMap(\.string)
  }

  /// The host agent writes the server list to its own file, so that it never races with `up` on
  /// `cluster.json`. Without that file, the older list in `cluster.json` applies.
  mutating func readServers(in directory: ClusterDirectory) throws {
    servers = HostList(try Files.readJSON(directory.serversFile)) ?? servers
  }

  static func saveServers(_ servers: HostList, in directory: ClusterDirectory) throws {
    try directory.withFilesLocked {
      try Files.update(directory.serversFile, to: Bytes(servers.json.text(.indented) + "\n"))
    }
  }
}

extension ClusterPlan {
  /// Sets the membership, and the processes that the host's roles require.
  mutating func setMembership(_ membership: HostMembership) {
    let host = membership.host
    let isControlPlane = host.roles.contains(.controlPlane)
    self.membership = membership
    members = host.roles.contains(.store) ? [Member(of: host, hasNodePort: !hasSingleCA)] : []
    nodes = host.roles.contains(.node) ? [host.name] : []
    apiServers = isControlPlane ? [ClusterAPIServer(number: 1, port: HostMembership.apiPort)] : []
    components = (isControlPlane ? ClusterComponent.Role.allCases : []).map {
      ClusterComponent(role: $0, number: 1, metricsPort: ClusterComponent.defaultPort($0, 1))
    }
  }

  func requireMembership() throws -> HostMembership {
    guard let membership else {
      throw CommandError(
        "this command requires a multi-host cluster, but this is a single-host cluster",
        advice: "convert it with 'keelson init --convert'; see 'keelson help host-changes'")
    }
    return membership
  }

  func requireControlPlane() throws {
    guard !roles.contains(.controlPlane) else { return }
    if isStoreOnly {
      throw CommandError(
        "this command requires a control plane, but this host runs only the store (etcd)",
        advice: "run 'keelson up' to add a control plane")
    }
    let names = otherServers(with: .controlPlane).map(\.name).joined(separator: ", ")
    throw CommandError(
      "this command requires a control plane host, but this host is not one",
      advice: "run this command on one of these hosts: \(names)")
  }
}

extension ClusterPlan.Member {
  init(of host: Host, hasNodePort: Bool = true) {
    self.init(name: host.name + "-store", clientPort: 2379, peerPort: 2380)
    nodePort = hasNodePort ? 2381 : nil
  }
}
