import Base
import ClusterCore
import CommandKit
import EtcdAPI
import JSON
import Linux
import NodeAgentCore
import Objects
import StoreClient

/// The keys below `/cluster/`, which every host may read, as of one revision.
struct ClusterRecords: Sendable {
  static let prefix = Bytes("/cluster/")
  fileprivate static let hostsPrefix = Bytes("/cluster/hosts/")
  /// Each removed host has a key below this prefix, named by its uid. The value is its
  /// `HostRevocation`, or empty.
  fileprivate static let removedPrefix = Bytes("/cluster/removed-hosts/")
  fileprivate static let authoritiesKey = Bytes("/cluster/authorities")
  /// The `HostAgentReport` of each host, by uid.
  static let reportsPrefix = "/cluster/host-agents/"
  static let settingsKey = Bytes("/cluster/settings")
  /// The uid of the host that is applying the settings.
  static let settingsLockKey = Bytes("/cluster/settings-lock")

  private var hosts: [Bytes: Host] = [:]
  fileprivate var tombstones: Set<String> = []
  /// The uids of the tombstones that have a revocation.
  fileprivate var storedRevocations: Set<String> = []
  private(set) var revocations: [String: HostRevocation] = [:]
  private(set) var reports: [String: HostAgentReport] = [:]
  private(set) var settings: SealedSettings?
  private(set) var settingsLockHolder: String?
  /// The uids of hosts that have a tombstone, or whose record was seen to be deleted or replaced.
  /// Older releases write no tombstones.
  private(set) var removed: Set<String> = []
  private(set) var authorities: SharedAuthorities?
  fileprivate(set) var revision: Int64 = 0

  var roster: HostList { HostList(Array(hosts.values)) }

  /// Takes a key's new value, or nil where it was deleted.
  fileprivate mutating func take(_ key: Bytes, _ value: Bytes?) {
    let json = value.flatMap { try? JSONValue(parsing: $0) }
    if key == Self.authoritiesKey { authorities = SharedAuthorities(json) }
    if key.hasPrefix(Self.removedPrefix) {
      let uid = key.dropFirst(Self.removedPrefix.count).text
      tombstones.insert(uid)
      removed.insert(uid)
      if let revocation = HostRevocation(json) {
        revocations[uid] = revocation
        storedRevocations.insert(uid)
      }
    }
    if let uid = key.text.removingPrefix(Self.reportsPrefix) {
      reports[String(uid)] = HostAgentReport(json)
    }
    if key == Self.settingsKey { settings = SealedSettings(json) }
    if key == Self.settingsLockKey { settingsLockHolder = value?.text }
    if key.hasPrefix(Self.hostsPrefix) { hosts[key] = Host(json) }
  }

  /// Applies one batch of watch events.
  mutating func apply(_ events: [EtcdAPI.Event]) {
    let before = roster
    for event in events {
      guard let entry = event.kv else { continue }
      take(entry.key, event.type == .put ? entry.value : nil)
      revision = entry.modRevision
    }
    guard let host = before.host(removedIn: roster) else { return }
    removed.insert(host.uid)
    // A replacement has received its certificates by now, and the revocation could include them.
    if revocations[host.uid] == nil, roster[host.name] == nil {
      revocations[host.uid] = HostRevocation(of: host, at: Machine.wallTime())
    }
  }
}

/// Reads and changes what the store knows of the cluster's hosts, their CAs and their tokens.
struct HostStore {
  let client: StoreClient

  static let tokensPrefix = "/join-tokens/"

  init(_ client: StoreClient) {
    self.client = client
  }

  /// Closes the client behind `body`, however that ends.
  func closing<Value>(_ body: () async throws -> Value) async throws -> Value {
    do {
      let value = try await body()
      await client.close()
      return value
    } catch {
      await client.close()
      throw error
    }
  }

  func records() async throws(StoreError) -> ClusterRecords {
    let found = try await client.range(RangeRequest(prefix: ClusterRecords.prefix))
    var records = ClusterRecords()
    records.revision = found.header?.revision ?? 0
    for entry in found.kvs { records.take(entry.key, entry.value) }
    return records
  }

  // MARK: - Hosts

  /// Writes the host that `decide` returns, and decides again if the records change meanwhile.
  func update(_ decide: (ClusterRecords) throws -> Host) async throws -> Host {
    while true {
      let records = try await records()
      let host = try decide(records)
      let put = PutRequest(key: Self.key(of: host.name), value: Bytes(host.json.text()))
      var writes = [RequestOp(request: .put(put))]
      if let old = records.roster[host.name], old.uid != host.uid {
        writes += [
          Self.deletion(Self.reportKey(of: old)),
          Self.tombstone(old.uid, HostRevocation(of: old, at: Machine.wallTime())),
        ]
      }
      if try await commit(writes, ifUnchangedSince: records) { return host }
    }
  }

  /// Repeats the removals that a restore from a backup has undone.
  func restoreRemovals(of history: HostHistory, in records: ClusterRecords) async throws {
    for host in records.roster.hosts where history.removed.contains(host.uid) {
      // A host that has replaced this one goes on using the Node.
      let writes = Self.removal(
        of: host, history.revocations[host.uid], keepsNode: history.hasHost(named: host.name))
      // After a conflict, the caller's watch delivers the change and it calls again.
      guard try await commit(writes, ifUnchangedSince: records) else { return }
    }
    // One write at a time, for the same reason.
    let missing = history.removed.subtracting(records.tombstones)
      .union(Set(history.revocations.keys).subtracting(records.storedRevocations))
    if let uid = missing.min() {
      _ = try await commit(
        [Self.tombstone(uid, history.revocations[uid])], ifUnchangedSince: records)
    }
  }

  func commit(_ writes: [RequestOp], ifUnchangedSince records: ClusterRecords) async throws -> Bool
  {
    let isUnchanged = Compare(
      result: .less, target: .mod, key: ClusterRecords.prefix,
      rangeEnd: KeyRanges.end(ofPrefix: ClusterRecords.prefix),
      targetUnion: .modRevision(records.revision + 1))
    return try await client.txn(TxnRequest(compare: [isUnchanged], success: writes)).succeeded
  }

  /// Removes a host with its member and its Node. Cut short, it may be repeated.
  func remove(_ host: Host) async throws {
    if let member = try await member(of: host) { _ = try await client.memberRemove(id: member.id) }
    let writes = Self.removal(of: host, HostRevocation(of: host, at: Machine.wallTime()))
    do throws(StoreError) {
      _ = try await client.txn(TxnRequest(success: writes))
    } catch {
      // A store that is over its quota accepts only deletions. The control hosts see these, and
      // write the tombstone later.
      guard error.description.contains(bytes: "database space exceeded") else { throw error }
      _ = try await client.txn(TxnRequest(success: writes.dropLast()))
    }
  }

  /// Returns the deletions that remove a host, followed by its tombstone.
  private static func removal(of host: Host, _ revocation: HostRevocation?, keepsNode: Bool = false)
    -> [RequestOp]
  {
    [key(of: host.name), reportKey(of: host)].map(deletion)
      + (host.roles.contains(.node) && !keepsNode ? deletions(ofNode: host.name) : [])
      + [tombstone(host.uid, revocation)]
  }

  /// While the heartbeat exists, the Node would be registered again.
  static func deletions(ofNode name: String) -> [RequestOp] {
    [NodeKeys(node: name).heartbeat, nodeKey(name)].map(deletion)
  }

  static func deletion(_ key: Bytes) -> RequestOp {
    RequestOp(request: .deleteRange(DeleteRangeRequest(key: key)))
  }

  static func reportKey(of host: Host) -> Bytes { Bytes(ClusterRecords.reportsPrefix + host.uid) }

  private static func tombstone(_ uid: String, _ revocation: HostRevocation?) -> RequestOp {
    let key = Bytes(joining: [ClusterRecords.removedPrefix, Bytes(uid)])
    return RequestOp(
      request: .put(PutRequest(key: key, value: Bytes(revocation?.json.text() ?? ""))))
  }

  /// Returns the member that is, or is to be, on a host.
  func member(of host: Host) async throws -> Member? {
    let own = ClusterPlan.Member(of: host)
    let members = try await client.memberList().members
    // After an interrupted change of the address, only the name matches.
    return members.first { $0.name == own.name }
      ?? members.first { $0.peerURLs.contains(own.peerURL(at: host.address)) }
  }

  func hasHeartbeat(_ node: String) async throws -> Bool {
    try await client.get(NodeKeys(node: node).heartbeat) != nil
  }

  /// Returns true if the Node exists, or if an agent is about to register it.
  func hasNode(_ name: String) async throws -> Bool {
    if try await client.get(Self.nodeKey(name)) != nil { return true }
    return try await hasHeartbeat(name)
  }

  private static func key(of host: String) -> Bytes {
    Bytes(joining: [ClusterRecords.hostsPrefix, Bytes(host)])
  }

  private static func nodeKey(_ name: String) -> Bytes {
    StoreKey.object(ObjectKey(.node, name: name)).bytes
  }

  // MARK: - Authorities

  func authorities() async throws -> (SharedAuthorities, revision: Int64) {
    guard let entry = try await client.get(ClusterRecords.authoritiesKey),
      let authorities = SharedAuthorities(try? JSONValue(parsing: entry.value))
    else {
      throw CommandError(
        "the cluster's CA certificates are missing from the store",
        advice: "to upload them, run 'keelson up' on the host where you ran 'keelson init'")
    }
    return (authorities, entry.modRevision)
  }

  /// Returns false where the key is no longer of that revision. Revision 0 means that there is
  /// none.
  func replace(authoritiesOf revision: Int64, with next: SharedAuthorities) async throws -> Bool {
    let key = ClusterRecords.authoritiesKey
    return try await put(
      next.json, at: key, if: Compare(target: .mod, key: key, targetUnion: .modRevision(revision)))
  }

  private func put(_ value: JSONValue, at key: Bytes, if condition: Compare) async throws -> Bool {
    let write = RequestOp(request: .put(PutRequest(key: key, value: Bytes(value.text()))))
    return try await client.txn(TxnRequest(compare: [condition], success: [write])).succeeded
  }

  // MARK: - Tokens

  /// The key goes by itself after `seconds`.
  func add(_ grant: JoinGrant, id: String, seconds: Int64) async throws {
    let lease = try await client.leaseGrant(ttl: seconds).id
    _ = try await client.put(
      PutRequest(key: Bytes(Self.tokensPrefix + id), value: Bytes(grant.json.text()), lease: lease))
  }

  /// Lists the grants by their tokens' ids.
  func grants() async throws -> [String: JoinGrant] {
    let prefix = Bytes(Self.tokensPrefix)
    return try await client.range(RangeRequest(prefix: prefix)).kvs.reduce(into: [:]) {
      $0[$1.key.dropFirst(prefix.count).text] = JoinGrant(try? JSONValue(parsing: $1.value))
    }
  }

  /// Returns false where there is no such token.
  func removeGrant(id: String) async throws -> Bool {
    try await client.deleteRange(DeleteRangeRequest(key: Bytes(Self.tokensPrefix + id))).deleted > 0
  }
}
