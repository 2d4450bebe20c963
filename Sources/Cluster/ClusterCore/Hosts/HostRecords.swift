public import Base

/// The store's records of a cluster's hosts, and the transactions that change them.
public struct HostRecords: Hashable, Sendable {
  private var hosts: [String: Host] = [:]
  /// For each removed uid that has a tombstone key, whether that key contains a revocation.
  private var tombstones: [String: Bool] = [:]
  /// The revocations by host uid.
  public private(set) var revocations: [String: HostRevocation] = [:]
  /// The host agents' reports by host uid.
  public private(set) var reports: [String: HostAgentReport] = [:]
  /// The uids of hosts that have a tombstone (a key that marks a removal), or whose record was seen
  /// to be deleted or replaced. Stored format: a removed host may have no tombstone.
  public private(set) var removed: Set<String> = []

  public enum Write: Hashable, Sendable {
    case putHost(Host)
    case deleteHost(name: String)
    case putReport(uid: String, HostAgentReport)
    case deleteReport(uid: String)
    case putTombstone(uid: String, HostRevocation?)
    case deleteNode(name: String)
  }

  public init() {}

  public var list: HostList { HostList(Array(hosts.values)) }

  public mutating func apply(_ write: Write) {
    switch write {
    case .putHost(let host): hosts[host.name] = host
    case .deleteHost(let name): hosts[name] = nil
    case .putReport(let uid, let report): reports[uid] = report
    case .deleteReport(let uid): reports[uid] = nil
    case .putTombstone(let uid, let revocation):
      tombstones[uid] = revocation != nil || tombstones[uid] == true
      removed.insert(uid)
      if let revocation { revocations[uid] = revocation }
    case .deleteNode: break
    }
  }

  /// Records a removal that has no tombstone, given the host list before a batch of watch events.
  public mutating func detectRemoval(since before: HostList, at now: WallTime) {
    guard let host = before.host(removedIn: list) else { return }
    removed.insert(host.uid)
    // Do not revoke by name if the host was replaced, because that could also revoke the
    // certificates that the replacement has already received.
    if revocations[host.uid] == nil, hosts[host.name] == nil {
      revocations[host.uid] = HostRevocation(of: host, at: now)
    }
  }

  // MARK: - Transactions

  /// Returns the transaction that stores a host, and revokes an earlier host of the same name.
  public func writes(storing host: Host, at now: WallTime) -> [Write] {
    guard let old = hosts[host.name], old.uid != host.uid else { return [.putHost(host)] }
    return [
      .putHost(host), .deleteReport(uid: old.uid),
      .putTombstone(uid: old.uid, HostRevocation(of: old, at: now)),
    ]
  }

  /// Returns the transaction that removes a host. The tombstone is its last write.
  public static func writes(
    removing host: Host, _ revocation: HostRevocation?, keepsNode: Bool = false
  ) -> [Write] {
    // A host without the node role has a Node if it runs the agent as a sidecar.
    [.deleteHost(name: host.name), .deleteReport(uid: host.uid)]
      + (keepsNode ? [] : [.deleteNode(name: host.name)])
      + [.putTombstone(uid: host.uid, revocation)]
  }

  /// Returns the next transaction that reapplies a removal that was undone by a restore. It is
  /// empty if the store already reflects all removals in the history.
  public func writes(repeatingRemovalOf history: HostMembershipHistory) -> [Write] {
    if let host = list.hosts.first(where: { history.removed.contains($0.uid) }) {
      // A host that has replaced this one continues to use the Node.
      return Self.writes(
        removing: host, history.revocations[host.uid], keepsNode: history.hasHost(named: host.name))
    }
    let missing =
      history.removed.filter { tombstones[$0] == nil }
      .union(history.revocations.keys.filter { tombstones[$0] != true })
    return missing.min().map { [.putTombstone(uid: $0, history.revocations[$0])] } ?? []
  }
}

extension HostMembershipHistory {
  /// Adds the hosts, removals and revocations that the store has.
  public mutating func record(_ records: HostRecords) {
    let list = records.list
    recordHosts(list, removed: records.removed)
    recordRevocations(records.revocations, hosts: list, reports: records.reports)
  }
}
