public import JSON

/// The hosts that have been in a cluster, by uid.
///
/// Each host keeps a history outside the store. After a restore from a backup, it distinguishes a
/// host that was removed from one that joined after the backup.
public struct HostMembershipHistory: Hashable, Sendable {
  /// The hosts that were seen in the host list and are not known to be removed, by uid.
  private var seen: [String: Host] = [:]
  public private(set) var removed: Set<String> = []
  /// The revocations by uid. Stored format: a removed host may have none.
  public private(set) var revocations: [String: HostRevocation] = [:]

  public enum RegistrationState: Hashable, Sendable {
    case registered
    case removed
    /// The store has lost the host's record, and the host may register again.
    case missing
    /// The store has lost the record, and has assigned its name, address or pod range to the given
    /// host.
    case conflicting(Host)
  }

  public init(_ json: JSONValue? = .none) {
    for host in HostList(json?["seen"])?.hosts ?? [] { seen[host.uid] = host }
    removed = Set(json?["removed"].flatMap([String].decode) ?? [])
    revocations = json?["revocations"].flatMap([String: HostRevocation].decode) ?? [:]
  }

  public var json: JSONValue {
    [
      "seen": seen.values.sorted { $0.uid < $1.uid }.json, "removed": removed.sorted().json,
      "revocations": revocations.json,
    ]
  }

  /// Adds the store's current hosts and the uids of removed ones.
  public mutating func recordHosts(_ hostList: HostList, removed uids: Set<String>) {
    removed.formUnion(uids)
    for host in hostList.hosts { seen[host.uid] = host }
    for uid in removed { seen[uid] = nil }
  }

  /// Forgets that a host was removed. If the store has its tombstone, the host agent adds it again.
  public mutating func forgetRemoval(of uid: String) { removed.remove(uid) }

  /// Adds the store's revocations. Once no store or control plane host depends on the CNs that they
  /// all share, such as `root`, the revocations of removed ones are extended to those CNs.
  /// Restoring the store undoes neither change.
  public mutating func recordRevocations(
    _ added: [String: HostRevocation], hosts: HostList, reports: [String: HostAgentReport]
  ) {
    revocations.merge(added) { known, new in known.includesSharedNames ? known : new }
    guard !hosts.hosts.isEmpty,
      includingUnregisteredHosts(hosts).serversWithoutHostCertificates(reports).isEmpty
    else { return }
    for (uid, revocation) in revocations where revocation.roles.isServer {
      revocations[uid]?.includesSharedNames = true
    }
  }

  /// Returns the host list without the removed hosts that a restore has brought back.
  public func excludingRemovedHosts(_ hostList: HostList) -> HostList {
    HostList(hostList.hosts.filter { !removed.contains($0.uid) })
  }

  /// Returns the host list with the hosts that have yet to register again after a restore. Their
  /// names, addresses and pod ranges stay reserved until they are removed.
  public func includingUnregisteredHosts(_ hostList: HostList) -> HostList {
    var hosts = excludingRemovedHosts(hostList).hosts
    var names = Set(hosts.map(\.name))
    for var host in seen.values.sorted(by: { $0.uid < $1.uid })
    where names.insert(host.name).inserted {
      host.isServing = false
      hosts.append(host)
    }
    return HostList(hosts)
  }

  public func hasHost(named name: String) -> Bool { seen.values.contains { $0.name == name } }

  public func registration(of host: Host, in hostList: HostList) -> RegistrationState {
    if removed.contains(host.uid) { return .removed }
    if hostList[host.name]?.uid == host.uid { return .registered }
    // Stored format: a host with a short uid may have been removed without a tombstone.
    guard host.uid.utf8.count == Host.uidLength || seen[host.uid] != nil else { return .removed }
    let other = excludingRemovedHosts(hostList).hosts.first {
      $0.name == host.name || $0.address == host.address || $0.podRangeIndex == host.podRangeIndex
    }
    return other.map(RegistrationState.conflicting) ?? .missing
  }

  /// Throws unless the host is registered or may register again.
  public func checkRegistration(of host: Host, in hostList: HostList) throws(HostList.Rejection) {
    let advice = "; run 'keelson reset' (volume data is preserved), then join again"
    switch registration(of: host, in: hostList) {
    case .registered, .missing: return
    case .removed: throw .init("the host \(host.name) was removed from its cluster" + advice)
    case .conflicting(let other):
      let shared: String =
        other.name == host.name ? "name" : (other.address == host.address ? "address" : "pod CIDR")
      throw .init(
        "this host is not registered in the cluster, and its \(shared) is already used by "
          + "the host \(other.name) (\(other.address))" + advice)
    }
  }
}
