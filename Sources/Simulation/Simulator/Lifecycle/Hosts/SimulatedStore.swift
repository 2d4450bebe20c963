import Base
import ClusterCore
import EtcdAPI
import JSON

/// A store as a single linearizable value. The `store` scenario tests replication.
struct SimulatedStore {
  var members: [Member] = []
  var roles = DefaultCertificateRoles.document
  /// The value that a user has written last.
  var userValue = 0
  private(set) var revision: Int64 = 1
  private(set) var records = ClusterRecords()
  private var entries: [Bytes: KeyValue] = [:]
  /// The events after `compactedRevision`.
  private var events: [EtcdAPI.Event] = []
  private var compactedRevision: Int64 = 0

  init() { readRecords() }

  /// The voting members. A new member votes only after it has started, which sets its name.
  var voters: [Member] { members.filter { !$0.name.isEmpty } }

  subscript(key: Bytes) -> KeyValue? { entries[key] }

  func range(_ key: Bytes, _ end: Bytes) -> RangeResponse {
    var response = RangeResponse()
    response.header = ResponseHeader(revision: revision)
    response.kvs =
      end.isEmpty
      ? entries[key].map { [$0] } ?? []
      : entries.values.filter { key <= $0.key && $0.key < end }.sorted { $0.key < $1.key }
    return response
  }

  /// Returns the events of the watch's first revision, or none if it has to wait.
  func nextEvents(for watch: WatchCreateRequest) throws(StoreError) -> [EtcdAPI.Event] {
    guard watch.startRevision > compactedRevision else {
      throw .compacted(oldest: compactedRevision)
    }
    let matching = events.reversed().prefix { $0.kv?.modRevision ?? 0 >= watch.startRevision }
      .reversed().filter {
        let key = $0.kv?.key ?? Bytes()
        return watch.rangeEnd.isEmpty ? key == watch.key : watch.key <= key && key < watch.rangeEnd
      }
    return matching.filter { $0.kv?.modRevision == matching.first?.kv?.modRevision }
  }

  @discardableResult mutating func commit(_ request: TxnRequest) -> Bool {
    let succeeds = request.compare.allSatisfy { compare in
      let found = range(compare.key, compare.rangeEnd).kvs
      return switch compare.targetUnion {
      case .modRevision(let limit)? where compare.result == .less:
        found.allSatisfy { $0.modRevision < limit }
      case .modRevision(let limit)? where compare.result == .greater:
        found.first?.modRevision ?? 0 > limit
      case .modRevision(let expected)?: found.first?.modRevision ?? 0 == expected
      case .value(let expected)?: found.first?.value == expected
      default: false
      }
    }
    let count = events.count
    for operation in succeeds ? request.success : request.failure {
      switch operation.request {
      case .put(let put)?:
        let entry = KeyValue(
          key: put.key, createRevision: entries[put.key]?.createRevision ?? revision + 1,
          modRevision: revision + 1, value: put.value)
        entries[put.key] = entry
        events.append(EtcdAPI.Event(type: .put, kv: entry))
      case .deleteRange(let deletion)? where entries.removeValue(forKey: deletion.key) != nil:
        events.append(
          EtcdAPI.Event(type: .delete, kv: KeyValue(key: deletion.key, modRevision: revision + 1)))
      default: break
      }
    }
    guard events.count > count else { return succeeds }
    revision += 1
    if events[count...].contains(where: { $0.kv?.key.hasPrefix(ClusterRecords.prefix) == true }) {
      readRecords()
    }
    return succeeds
  }

  mutating func set(_ key: Bytes, to value: JSONValue?) {
    commit(TxnRequest(success: [value.map { .put(key.text, $0) } ?? .delete(key)]))
  }

  /// Continues at a revision that no client has seen, as a restore does.
  mutating func bumpRevision(above known: Int64) {
    revision = max(revision, known) + 1000
    (compactedRevision, events) = (revision, [])
    readRecords()
  }

  private mutating func readRecords() {
    records = ClusterRecords(
      range(ClusterRecords.prefix, KeyRanges.end(ofPrefix: ClusterRecords.prefix)))
  }
}

/// A backup archive.
struct SimulatedBackup {
  let manifest: BackupManifest
  let disk: SimulatedMachine.Disk
  let store: SimulatedStore
}
