public import Base
public import JSON

/// This host's identity, addresses and known servers in a multi-host cluster.
public struct HostMembership: Hashable, Sendable {
  public var host: Host
  public let hostNetwork: IPv4Range
  /// Nil unless the host is a node of a dual-stack cluster.
  public var ipv6: IPv6Interface?
  /// The public address that a NAT gateway translates to the host's address.
  /// The inner nil means that the user has removed it.
  public var externalAddress: IPv4Address??
  /// The API virtual IP, which one control plane host holds at a time. Nil if the cluster has none.
  public var apiAddress: IPv4Address?
  /// Additional names and addresses for the API servers' certificates.
  public var apiNames: [String] = []
  /// The store and control plane hosts that this host knows of.
  public var servers = HostList()

  public struct IPv6Interface: Hashable, Sendable {
    public let address: IPAddress
    public let network: IPRange

    public init(address: IPAddress, network: IPRange) {
      self.address = address
      self.network = network
    }
  }

  public static let hostAgentName = "keeper"
  /// All hosts use the same ports, which match the etcd and Kubernetes defaults where those exist.
  public static let apiPort = ClusterAPIServer.first.port
  public static let hostAgentPort: UInt16 = 6444
  public static let agentPort: UInt16 = 10_250

  public init(host: Host, hostNetwork: IPv4Range) {
    self.host = host
    self.hostNetwork = hostNetwork
  }

  public var addresses: [IPAddress] { [.v4(host.address), ipv6?.address].compactMap(\.self) }

  /// Whether this host is in the list of store and control plane hosts that other hosts use.
  public var isAnnounced: Bool { servers.contains(host) }

  public init?(_ json: JSONValue) {
    guard let host = Host(json["host"]), let servers = HostList(json["servers"]),
      let network = json["hostNetwork"].flatMap(IPv4Range.decode)
    else { return nil }
    self.init(host: host, hostNetwork: network)
    self.servers = servers
    if let address = json["ipv6"]?["address"]?.string.flatMap({ IPAddress($0) }),
      let network = json["ipv6"]?["network"].flatMap(IPRange.decode)
    {
      ipv6 = IPv6Interface(address: address, network: network)
    }
    externalAddress = json["externalAddress"]?.string.map { IPv4Address($0) }
    updateAPISettings(api: json["api"])
  }

  public var json: JSONValue {
    [
      "host": host.json, "hostNetwork": hostNetwork.json, "api": api,
      "servers": servers.json,
      "ipv6": ipv6.map { ["address": .string("\($0.address)"), "network": $0.network.json] }
        ?? .null,
      "externalAddress": externalAddress.map { .string($0?.description ?? "none") } ?? .null,
    ]
  }

  /// The API server settings, which all hosts share.
  public var api: JSONValue { ["address": apiAddress.json, "names": apiNames.json] }

  public mutating func updateAPISettings(api: JSONValue?) {
    apiAddress = api?["address"]?.string.flatMap { IPv4Address($0) }
    apiNames = (api?["names"]?.array ?? []).compactMap(\.string)
  }
}

extension ClusterPlan {
  /// Sets the membership, and the processes that the host's roles require.
  public mutating func setMembership(_ membership: HostMembership) {
    let host = membership.host
    let isControlPlane = host.roles.contains(.controlPlane)
    self.membership = membership
    members = host.roles.contains(.store) ? [Member(of: host, hasNodePort: !hasSingleCA)] : []
    nodes = host.roles.contains(.node) ? [host.name] : []
    apiServers = isControlPlane ? [.first] : []
    components = (isControlPlane ? ClusterComponent.Role.allCases : []).map(ClusterComponent.first)
  }

  public func requireMembership() throws -> HostMembership {
    guard let membership else {
      throw CommandError(
        "this command requires a multi-host cluster, but this is a single-host cluster",
        advice: isStoreOnly
          ? "for a store on several hosts, see 'keelson help sidecars'"
          : "convert it with 'keelson init --convert'; see 'keelson help host-changes'")
    }
    return membership
  }

  public func requireControlPlane() throws {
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

  /// Like `requireControlPlane`, but also accepts a host that runs only a standalone store.
  public func requireCAKeys() throws {
    if !hasCAKeys { try requireControlPlane() }
  }
}

extension ClusterPlan.Member {
  public init(of host: Host, hasNodePort: Bool = true) {
    self.init(name: host.name + "-store", clientPort: 2379, peerPort: 2380)
    nodePort = hasNodePort ? 2381 : nil
  }
}
