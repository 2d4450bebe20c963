import Base
import ClusterCore
import CommandKit
import JSON
import Linux

/// A host's place in a cluster of several hosts.
struct HostMembership: Hashable, Sendable {
  var host: Host
  /// The network in which the host has its address.
  let hostNetwork: IPv4Range
  /// Nil unless the host is a node of a cluster with both families.
  var ipv6: IPv6Interface?
  /// The public address that a NAT gateway translates to the host's address.
  /// The inner nil means that the user has removed it.
  var externalAddress: IPv4Address??
  /// One control host at a time has this address; nil for a cluster without one.
  var apiAddress: IPv4Address?
  /// The API servers' certificates have these names and addresses too.
  var apiNames: [String] = []
  /// The hosts that serve, as far as this one knows.
  var servers = HostList()

  /// A host's IPv6 address, and the network in which it lies.
  struct IPv6Interface: Hashable, Sendable {
    let address: IPAddress
    let network: IPRange

    var json: JSONValue { ["address": .string("\(address)"), "network": .string("\(network)")] }
  }

  /// The name of the process that follows the cluster for this host.
  static let hostAgentName = "keeper"
  /// All hosts have the same ports. They are etcd's and Kubernetes' where those have one.
  static let apiPort: UInt16 = 6443
  static let hostAgentPort: UInt16 = 6444
  static let agentPort: UInt16 = 10_250

  init(host: Host, hostNetwork: IPv4Range) {
    self.host = host
    self.hostNetwork = hostNetwork
  }

  var addresses: [IPAddress] { [.v4(host.address), ipv6?.address].compactMap(\.self) }

  /// The other hosts have been told that this one serves.
  var isAnnounced: Bool { servers.contains(host) }

  /// Fails if the value is not one that `json` gives.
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
    update(api: json["api"])
  }

  var json: JSONValue {
    [
      "host": host.json, "hostNetwork": .string("\(hostNetwork)"), "api": api,
      "servers": servers.json, "ipv6": ipv6?.json ?? .null,
      "externalAddress": externalAddress.map { .string($0?.description ?? "none") } ?? .null,
    ]
  }

  /// The part that all hosts have in common.
  var api: JSONValue {
    [
      "address": apiAddress.map { .string("\($0)") } ?? .null,
      "names": .array(apiNames.map(JSONValue.string)),
    ]
  }

  mutating func update(api: JSONValue?) {
    apiAddress = api?["address"]?.string.flatMap { IPv4Address($0) }
    apiNames = (api?["names"]?.array ?? []).compactMap(\.string)
  }

  /// The keeper writes a file of its own, so that it never writes the plan beside `up`. Without
  /// that file the plan's older list counts.
  mutating func readServers(in directory: ClusterDirectory) throws {
    guard Files.exists(directory.serversFile) else { return }
    let stored = try Files.read(directory.serversFile)
    servers = HostList(try? JSONValue(parsing: stored)) ?? servers
  }

  static func saveServers(_ servers: HostList, in directory: ClusterDirectory) throws {
    try directory.withFilesLocked {
      try Files.update(directory.serversFile, to: Bytes(servers.json.text(.indented) + "\n"))
    }
  }
}

extension ClusterPlan {
  /// Gives a plan the processes that a host's roles ask for.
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
  /// Describes the member of a host in a cluster of several.
  init(of host: Host, hasNodePort: Bool = true) {
    self.init(name: host.name + "-store", clientPort: 2379, peerPort: 2380)
    nodePort = hasNodePort ? 2381 : nil
  }
}
