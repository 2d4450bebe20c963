public import Base
import ClusterCore
import CommandKit

/// The addresses at which this host's processes reach the cluster's servers. Local servers come
/// first.
extension ClusterPlan {
  /// Returns the non-loopback address of this host's servers: the host's address in a multi-host
  /// cluster, or else the bridge's.
  func routableAddress(in directory: ClusterDirectory) -> IPv4Address? {
    membership?.host.address ?? activeNetwork(in: directory)?.hostAddress
  }

  var endpoints: [String] { members.map(\.clientURL) + otherEndpoints }

  /// The client URLs of the members on other hosts.
  var otherEndpoints: [String] {
    otherServers(with: .store).map { Member(of: $0).clientURL(at: $0.address) }
  }

  /// Lists the members' URLs for a node that reaches this host at `local`.
  func storeEndpointsForNodes(from local: IPv4Address) -> [String] {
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
  func otherServers(with role: HostRoles) -> [Host] {
    membership.map { $0.servers.hosts(with: role, excluding: $0.host.name) } ?? []
  }
}

extension IPv4Address {
  public static let loopback = IPv4Address(bits: 0x7F00_0001)
}
