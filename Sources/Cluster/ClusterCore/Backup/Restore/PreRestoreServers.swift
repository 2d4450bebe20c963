public import Base
public import JSON

/// The store and control plane hosts from before a restore. The restored host notifies them,
/// because a majority of the old members could otherwise return and run as a second cluster.
public struct PreRestoreServers: Hashable, Sendable {
  private var hosts: [Host]

  public init(_ json: JSONValue? = .none) {
    hosts = HostList(json)?.hosts ?? []
  }

  public var json: JSONValue { HostList(hosts).json }

  public var addresses: [IPv4Address] { hosts.map(\.address) }

  public func contains(uid: String) -> Bool { hosts.contains { $0.uid == uid } }

  /// Adds the store and control plane hosts among `old`. Existing entries are kept, because a
  /// repeated restore no longer sees the hosts that the first attempt removed.
  public mutating func add(_ old: [Host], bug: LifecycleBug? = nil) {
    guard !bug.is(.restoreKeepsOldServers) else { return }
    hosts += old.filter { $0.roles.isServer && !addresses.contains($0.address) }
  }

  /// Removes the hosts whose address now belongs to a serving host.
  public mutating func update(servers: HostList) {
    hosts.removeAll { host in servers.hosts.contains { $0.address == host.address } }
  }
}
