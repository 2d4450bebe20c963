public import Base
import ClusterCore
import CommandKit

/// Says where the processes of this host find the cluster's servers. Those of this host come first.
extension ClusterPlan {
  /// Returns the address at which this host's servers listen beside loopback: the host's own in a
  /// cluster of several, or that of the bridge.
  func routableAddress(in directory: ClusterDirectory) -> IPv4Address? {
    membership?.host.address ?? activeNetwork(in: directory)?.hostAddress
  }

  /// The members' URLs for clients.
  var endpoints: [String] { members.map(\.clientURL) + otherEndpoints }

  /// Those of them that are on other hosts.
  var otherEndpoints: [String] {
    otherServers(with: .store).map { Member(of: $0).clientURL(at: $0.address) }
  }

  /// Lists the members' URLs for a node that reaches this host at `local`.
  func nodeEndpoints(from local: IPv4Address) -> [String] {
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

  /// Lists the other hosts that serve in a role.
  func otherServers(with role: HostRoles) -> [Host] {
    membership.map { $0.servers.hosts(with: role, excluding: $0.host.name) } ?? []
  }
}

extension IPv4Address {
  public static let loopback = IPv4Address(bits: 0x7F00_0001)
}
