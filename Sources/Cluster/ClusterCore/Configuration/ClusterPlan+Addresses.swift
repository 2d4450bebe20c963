public import Base

/// The addresses at which this host's processes reach the cluster's servers. Local servers come
/// first.
extension ClusterPlan {
  /// Returns the non-loopback address of this host's servers: the host's address in a multi-host
  /// cluster, or else the bridge's.
  func routableAddress(in directory: ClusterDirectory) -> IPv4Address? {
    membership?.host.address ?? activeNetwork(in: directory)?.hostAddress
  }

  public var endpoints: [String] { members.map(\.clientURL) + otherEndpoints }

  /// The client URLs of the members on other hosts.
  public var otherEndpoints: [String] {
    otherServers(with: .store).map { Member(of: $0).clientURL(at: $0.address) }
  }

  /// Lists the members' URLs for a node that reaches this host at `local`.
  public func storeEndpointsForNodes(from local: IPv4Address) -> [String] {
    members.map { $0.nodeURL(at: local) }
      + otherServers(with: .store).map {
        Member(of: $0, hasNodePort: hasNodePorts).nodeURL(at: $0.address)
      }
  }

  /// Lists the API servers for a process that reaches this host at `local`.
  public func apiEndpoints(from local: IPv4Address) -> [IPEndpoint] {
    apiServers.map { IPEndpoint(local, port: $0.port) }
      + otherServers(with: .controlPlane).map {
        IPEndpoint($0.address, port: HostMembership.apiPort)
      }
  }

  /// Returns the other hosts that serve in a role.
  public func otherServers(with role: HostRoles) -> [Host] {
    membership.map { $0.servers.hosts(with: role, excluding: $0.host.name) } ?? []
  }

  /// The addresses that no host may have: those of the API, of pods and of Services.
  var reservedAddresses: [IPv4Range] {
    let names = (membership?.apiNames ?? []).map { IPv4Address($0) }
    let hostAddress = membership?.host.address
    // Exclude this host's own address, which a user may have listed in --tls-san.
    let api = (names + [membership?.apiAddress]).compactMap(\.self).filter { $0 != hostAddress }
    return api.map { IPv4Range($0, prefixLength: 32) }
      + [nodeSettings.clusterRange, network.serviceRange]
  }

  /// Returns a plan whose requests go to the control plane host at `address`.
  func withOnlyServer(at address: IPv4Address) -> ClusterPlan {
    var plan = self
    plan.membership?.servers = HostList([Host(name: "", address: address, roles: .controlPlane)])
    return plan
  }

  /// Returns the cluster's other hosts, as this host last recorded them.
  public func otherHosts(in history: HostMembershipHistory) -> [Host] {
    guard let membership else { return [] }
    return history.includingUnregisteredHosts(membership.servers).hosts.filter {
      $0.name != membership.host.name
    }
  }

  /// The client URLs at which other machines reach the members.
  public var advertisedEndpoints: [String] {
    members.map { $0.clientURL(at: membership?.host.address ?? .loopback) } + otherEndpoints
  }
}

extension IPv4Address {
  public static let loopback = IPv4Address(bits: 0x7F00_0001)
}
