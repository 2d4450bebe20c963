import Base
import ClusterCore
import EtcdAPI
import JSON
import Linux
import NodeAgentCore
import Objects

/// The hosts, CAs and settings below `/cluster/` at one revision. Every host may read them.
struct ClusterRecords: Sendable {
  static let prefix = Bytes("/cluster/")
  fileprivate static let hostsPrefix = "/cluster/hosts/"
  /// Each removed host has a key below this prefix, named by its uid. The value is its
  /// `HostRevocation`, or empty.
  fileprivate static let removedPrefix = "/cluster/removed-hosts/"
  /// The `HostAgentReport` of each host, by uid.
  fileprivate static let reportsPrefix = "/cluster/host-agents/"
  static let authoritiesKey = Bytes("/cluster/authorities")
  static let settingsKey = Bytes("/cluster/settings")
  /// The uid of the host that is applying the settings.
  static let settingsLockKey = Bytes("/cluster/settings-lock")

  private(set) var hosts = HostRecords()
  private(set) var settings: EncryptedClusterSettings?
  private(set) var settingsLockHolder: String?
  private(set) var authorities: SharedCAs?
  private(set) var revision: Int64 = 0

  var hostList: HostList { hosts.list }
  var reports: [String: HostAgentReport] { hosts.reports }

  init() {}

  init(_ response: RangeResponse) {
    revision = response.header?.revision ?? 0
    for entry in response.kvs { update(entry.key, to: entry.value) }
  }

  mutating func apply(_ events: [EtcdAPI.Event]) {
    let before = hostList
    for event in events {
      guard let entry = event.kv else { continue }
      update(entry.key, to: event.type == .put ? entry.value : nil)
      revision = entry.modRevision
    }
    hosts.detectRemoval(since: before, at: Machine.wallTime())
  }

  /// `value` is nil if the key was deleted.
  private mutating func update(_ key: Bytes, to value: Bytes?) {
    let json = value.flatMap { try? JSONValue(parsing: $0) }
    func name(after prefix: String) -> String? { key.text.removingPrefix(prefix).map { "\($0)" } }
    if key == Self.authoritiesKey { authorities = SharedCAs(json) }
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

extension HostRecords.Write {
  var operations: [RequestOp] {
    switch self {
    case .putHost(let host): [.put(ClusterRecords.hostsPrefix + host.name, host.json)]
    case .deleteHost(let name): [.delete(Bytes(ClusterRecords.hostsPrefix + name))]
    case .putReport(let uid, let report): [.put(ClusterRecords.reportsPrefix + uid, report.json)]
    case .deleteReport(let uid): [.delete(Bytes(ClusterRecords.reportsPrefix + uid))]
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
  init(put value: Bytes, at key: Bytes, ifModRevision revision: Int64) {
    self.init(
      compare: [Compare(target: .mod, key: key, targetUnion: .modRevision(revision))],
      success: [RequestOp(request: .put(PutRequest(key: key, value: value)))])
  }
}

extension RequestOp {
  fileprivate static func put(_ key: String, _ value: JSONValue?) -> RequestOp {
    RequestOp(request: .put(PutRequest(key: Bytes(key), value: Bytes(value?.text() ?? ""))))
  }

  static func delete(_ key: Bytes) -> RequestOp {
    RequestOp(request: .deleteRange(DeleteRangeRequest(key: key)))
  }
}
