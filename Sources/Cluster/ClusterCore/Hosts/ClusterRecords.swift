public import Base
public import EtcdAPI
public import JSON
import NodeAgentCore
import Objects

/// The hosts, CAs and settings below `/cluster/` at one revision. Every host may read them.
public struct ClusterRecords: Sendable {
  public static let prefix = Bytes("/cluster/")
  static let hostsPrefix = "/cluster/hosts/"
  /// Each removed host has a key below this prefix, named by its uid. The value is its
  /// `HostRevocation`, or empty.
  fileprivate static let removedPrefix = "/cluster/removed-hosts/"
  /// The `HostAgentReport` of each host, by uid.
  fileprivate static let reportsPrefix = "/cluster/host-agents/"
  /// The `HostRetirement` of each host that is being retired, by uid.
  static let retirementsPrefix = "/cluster/retirements/"
  static let authoritiesKey = Bytes("/cluster/authorities")
  static let settingsKey = Bytes("/cluster/settings")
  /// The uid of the host that is applying the settings.
  static let settingsLockKey = Bytes("/cluster/settings-lock")

  public private(set) var hosts = HostRecords()
  public private(set) var settings: EncryptedClusterSettings?
  private(set) var settingsLockHolder: String?
  public private(set) var authorities: SharedCAs?
  /// The revision at which the CAs last changed.
  private(set) var authoritiesRevision: Int64 = 0
  public private(set) var retirements: [String: HostRetirement] = [:]
  public private(set) var revision: Int64 = 0

  public var hostList: HostList { hosts.list }
  public var reports: [String: HostAgentReport] { hosts.reports }

  public init() {}

  public init(_ response: RangeResponse) {
    revision = response.header?.revision ?? 0
    for entry in response.kvs { update(entry, to: entry.value) }
  }

  public mutating func apply(_ events: [EtcdAPI.Event], upTo progress: Int64, at now: WallTime) {
    let before = hostList
    if events.isEmpty { revision = max(revision, progress) }
    for event in events {
      guard let entry = event.kv else { continue }
      update(entry, to: event.type == .put ? entry.value : nil)
      revision = entry.modRevision
    }
    hosts.detectRemoval(since: before, at: now)
  }

  /// Returns the cluster's hosts, including those that have yet to register again after a restore.
  public func allHosts(with history: HostMembershipHistory) -> HostList {
    history.adding(self).includingUnregisteredHosts(hostList)
  }

  var settingsRollout: SettingsRollout {
    SettingsRollout(
      id: settings?.id ?? "", hosts: hostList, reports: reports, lockHolder: settingsLockHolder)
  }

  /// Returns a transaction that fails if any of the records has changed.
  public func transaction(_ writes: [RequestOp]) -> TxnRequest {
    let isUnchanged = Compare(
      result: .less, target: .mod, key: Self.prefix, rangeEnd: KeyRanges.end(ofPrefix: Self.prefix),
      targetUnion: .modRevision(revision + 1))
    return TxnRequest(compare: [isUnchanged], success: writes)
  }

  /// `value` is nil if the key was deleted.
  private mutating func update(_ entry: KeyValue, to value: Bytes?) {
    let (key, json) = (entry.key, value?.json)
    func name(after prefix: String) -> String? { key.text.removingPrefix(prefix).map { "\($0)" } }
    if key == Self.authoritiesKey {
      authorities = SharedCAs(json)
      authoritiesRevision = value == nil ? 0 : entry.modRevision
    }
    if let uid = name(after: Self.retirementsPrefix) { retirements[uid] = HostRetirement(json) }
    if key == Self.settingsKey { settings = EncryptedClusterSettings(json) }
    if key == Self.settingsLockKey { settingsLockHolder = value?.text }
    if let uid = name(after: Self.removedPrefix) {
      hosts.apply(.putTombstone(uid: uid, HostRevocation(json)))
    }
    if let uid = name(after: Self.reportsPrefix) {
      hosts.apply(HostAgentReport(json).map { .putReport(uid: uid, $0) } ?? .deleteReport(uid: uid))
    }
    if let name = name(after: Self.hostsPrefix) {
      let host = Host(json).flatMap { $0.name == name ? $0 : nil }
      hosts.apply(host.map { .putHost($0) } ?? .deleteHost(name: name))
    }
  }
}

extension HostMembershipHistory {
  public func adding(_ records: ClusterRecords) -> HostMembershipHistory {
    var history = self
    history.record(records.hosts)
    return history
  }
}

extension HostRecords.Write {
  public var operations: [RequestOp] {
    switch self {
    case .putHost(let host): [.put(ClusterRecords.hostsPrefix + host.name, host.json)]
    case .deleteHost(let name): [.delete(Bytes(ClusterRecords.hostsPrefix + name))]
    case .putReport(let uid, let report): [.put(ClusterRecords.reportsPrefix + uid, report.json)]
    case .deleteReport(let uid):
      [ClusterRecords.reportsPrefix, ClusterRecords.retirementsPrefix].map {
        .delete(Bytes($0 + uid))
      }
    case .putTombstone(let uid, let revocation):
      [.put(ClusterRecords.removedPrefix + uid, revocation?.json)]
    case .deleteNode(let name):
      // Delete the heartbeat too, because the Node would otherwise be registered again.
      [
        .delete(NodeStoreKeys(node: name).heartbeat),
        .delete(StoreKey.object(ObjectKey(.node, name: name)).bytes),
      ]
    }
  }
}

extension TxnRequest {
  /// A compare-and-swap of one key. Revision 0 means that the key must not exist.
  public init(put value: Bytes, at key: Bytes, ifModRevision revision: Int64) {
    self.init(
      compare: [Compare(target: .mod, key: key, targetUnion: .modRevision(revision))],
      success: [RequestOp(request: .put(PutRequest(key: key, value: value)))])
  }
}

extension RequestOp {
  public static func put(_ key: String, _ value: JSONValue?) -> RequestOp {
    RequestOp(request: .put(PutRequest(key: Bytes(key), value: Bytes(value?.text() ?? ""))))
  }

  public static func delete(_ key: Bytes) -> RequestOp {
    RequestOp(request: .deleteRange(DeleteRangeRequest(key: key)))
  }
}
