public import Base

/// The host list of a restored cluster, in which one host runs the only store member.
public struct RestoredHosts: Hashable, Sendable {
  public let localHost: Host
  /// The host history, including the hosts that the restore removes.
  public private(set) var history: HostMembershipHistory

  /// Creates the list for a restore on a new host, which replaces all store and control plane
  /// hosts.
  ///
  /// If the new host has the name of an old host, it takes over that host's Node and pod CIDR.
  /// Otherwise, it gets the last unused pod CIDR, because hosts that joined after the backup have
  /// the first ones.
  public init(new newHost: Host, history: HostMembershipHistory, podRange: IPv4Range)
    throws(RestoreRejection)
  {
    let old = history.includingUnregisteredHosts(HostList())
    try Self.checkConflicts(of: newHost, with: old.hosts.filter { !$0.roles.isServer })
    var host = newHost
    let usedIndexes = Set(old.hosts.map(\.podRangeIndex))
    let indexes = 0..<1 << min(16, max(0, 24 - Int(podRange.prefixLength)))
    guard
      let index = old[host.name]?.podRangeIndex
        ?? indexes.last(where: { !usedIndexes.contains($0) })
    else { throw .noPodRange }
    host.podRangeIndex = index
    self.init(localHost: host, history: history, removesServers: true)
  }

  /// Creates the list for a restore on a host that is already in the cluster. The other hosts are
  /// kept, except for the servers if `removesServers` is set.
  public init(existing host: Host, history: HostMembershipHistory, removesServers: Bool)
    throws(RestoreRejection)
  {
    guard !history.removed.contains(host.uid) else { throw .hostWasRemoved(host.name) }
    let others = history.knownHosts.filter { $0.uid != host.uid }
    try Self.checkConflicts(of: host, with: others.filter { !removesServers || !$0.roles.isServer })
    self.init(localHost: host, history: history, removesServers: removesServers)
  }

  private init(localHost: Host, history: HostMembershipHistory, removesServers: Bool) {
    var serving = localHost
    serving.isServing = true
    (self.localHost, self.history) = (serving, history)
    // Repeat, because removing a host can reveal an earlier host with the same name in the history.
    while case let removed = self.history.knownHosts.filter({
      $0.uid != localHost.uid && ($0.name == localHost.name || removesServers && $0.roles.isServer)
    }), !removed.isEmpty {
      self.history.recordHosts(HostList(), removed: Set(removed.map(\.uid)))
    }
    self.history.recordHosts(HostList([serving]), removed: [])
  }

  private static func checkConflicts(of host: Host, with others: [Host]) throws(RestoreRejection) {
    if let other = others.first(where: { ($0.name == host.name) != ($0.address == host.address) }) {
      throw .conflict(other)
    }
  }

  /// Returns the records to write to the restored store, which contains `stored`. The other store
  /// hosts have no member any more, so they do not serve until they have rejoined.
  public func hostRecordsToWrite(replacing stored: HostList) -> [Host] {
    let others = history.includingUnregisteredHosts(stored).hosts.filter {
      $0.name != localHost.name && $0.roles.isServer
    }
    let updated = others.map { host in
      var host = host
      if host.roles.contains(.store) { host.isServing = false }
      return host
    }
    return ([localHost] + updated).filter { stored[$0.name] != $0 }
  }
}

extension HostMembershipHistory {
  /// The hosts that have not been removed.
  public var knownHosts: [Host] { includingUnregisteredHosts(HostList()).hosts }

  /// Marks `uids` as removed, and adds the hosts whose names are not known yet.
  public mutating func addUnknownHosts(_ hosts: [Host], removed uids: Set<String> = []) {
    recordHosts(HostList(), removed: uids)
    for host in hosts where !hasHost(named: host.name) {
      recordHosts(HostList([host]), removed: [])
    }
  }

  /// Adds `hosts`, which come from this host's other files, and then the hosts in a backup's
  /// history.
  public mutating func addUnknownHosts(_ hosts: [Host], backup: HostMembershipHistory) {
    addUnknownHosts(hosts, removed: backup.removed)
    addUnknownHosts(backup.knownHosts)
  }
}
