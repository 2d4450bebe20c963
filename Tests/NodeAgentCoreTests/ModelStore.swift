import Base
import EtcdAPI

/// A minimal in-memory store for the tests of one node: keys with leases, transactions with the
/// comparisons that agents use, and watches. It rejects anything else.
struct ModelStore {
  private(set) var keys: [Bytes: KeyValue] = [:]
  private(set) var revision: Int64 = 1
  private var leases: [Int64: Int64] = [:]
  private var lastLease: Int64 = 100
  private var watches: [StoreWatchID: WatchCreateRequest] = [:]
  private var history: [(revision: Int64, event: Event)] = []
  private(set) var oldest: Int64 = 1
  /// The next revision to deliver to each watch.
  private var nextRevisions: [StoreWatchID: Int] = [:]
  /// How often each key was written.
  private(set) var writes: [Bytes: Int] = [:]

  mutating func put(_ key: Bytes, _ value: Bytes, lease: Int64 = 0) {
    revision += 1
    write(key, value, lease: lease)
  }

  mutating func delete(_ key: Bytes) {
    guard keys[key] != nil else { return }
    revision += 1
    remove(key)
  }

  /// Expires a lease and deletes its keys.
  mutating func expire(_ lease: Int64) {
    guard leases.removeValue(forKey: lease) != nil else { return }
    let expired = keys.values.filter { $0.lease == lease }.map(\.key).sorted()
    if expired.isEmpty { return }
    revision += 1
    for key in expired { remove(key) }
  }

  /// Discards the history before the current revision.
  mutating func compact() {
    oldest = revision
    history.removeAll { $0.revision < revision }
    nextRevisions = [:]
  }

  mutating func handle(_ call: StoreCall) -> StoreResult {
    switch call {
    case .range(let request): return .range(range(request))
    case .txn(let request): return txn(request)
    case .leaseGrant(let seconds):
      lastLease += 1
      leases[lastLease] = seconds
      return .leaseGrant(LeaseGrantResponse(header: header, id: lastLease, ttl: seconds))
    case .leaseKeepAlive(let id): return .leaseKeepAlive(ttlSeconds: leases[id] ?? 0)
    case .leaseRevoke(let id):
      expire(id)
      return .leaseRevoke
    }
  }

  mutating func watch(_ id: StoreWatchID, _ request: WatchCreateRequest) {
    watches[id] = request
  }

  mutating func cancel(_ id: StoreWatchID) {
    watches[id] = nil
    nextRevisions[id] = nil
  }

  var watchCount: Int { watches.count }

  mutating func dropWatches() {
    watches = [:]
    nextRevisions = [:]
  }

  /// Returns the pending events, with one delivery for each watch.
  mutating func deliveries() -> [StoreEvent] {
    var deliveries: [StoreEvent] = []
    for (id, request) in watches.sorted(by: { $0.key < $1.key }) {
      let start = nextRevisions[id] ?? Int(request.startRevision)
      if start < Int(oldest) {
        deliveries.append(.delivered(id, .compacted(oldest: oldest)))
        cancel(id)
        continue
      }
      let events = history.filter {
        $0.revision >= Int64(start) && covers(request, $0.event.kv?.key ?? Bytes())
      }
      nextRevisions[id] = Int(revision) + 1
      if events.isEmpty { continue }
      deliveries.append(
        .delivered(id, .events(revision: revision, events.map(\.event))))
    }
    return deliveries
  }

  private func covers(_ request: WatchCreateRequest, _ key: Bytes) -> Bool {
    request.key == key || (request.key < key && key < request.rangeEnd)
  }

  private var header: ResponseHeader { ResponseHeader(revision: revision) }

  private func range(_ request: RangeRequest) -> RangeResponse {
    let found = keys.values.filter { entry in
      request.rangeEnd.isEmpty
        ? entry.key == request.key : request.key <= entry.key && entry.key < request.rangeEnd
    }
    return RangeResponse(
      header: header, kvs: found.sorted { $0.key < $1.key }, count: Int64(found.count))
  }

  private mutating func txn(_ request: TxnRequest) -> StoreResult {
    let succeeds = request.compare.allSatisfy { compare in
      let entry = keys[compare.key]
      switch compare.targetUnion {
      case .createRevision(let expected): return (entry?.createRevision ?? 0) == expected
      case .modRevision(let expected): return (entry?.modRevision ?? 0) == expected
      case .version, .value, .lease, nil: return false
      }
    }
    let operations = succeeds ? request.success : request.failure
    for operation in operations {
      if case .put(let put)? = operation.request, put.lease != 0, leases[put.lease] == nil {
        return .rejected(.leaseNotFound)
      }
    }
    if succeeds, !operations.isEmpty { revision += 1 }
    let responses = operations.map { operation -> ResponseOp in
      switch operation.request {
      case .put(let put):
        write(put.key, put.value, lease: put.lease)
        return ResponseOp(response: .put(PutResponse(header: header)))
      case .deleteRange(let delete):
        remove(delete.key)
        return ResponseOp(response: .deleteRange(DeleteRangeResponse(header: header)))
      case .range(let request): return ResponseOp(response: .range(range(request)))
      case .txn, nil: return ResponseOp()
      }
    }
    return .txn(TxnResponse(header: header, succeeded: succeeds, responses: responses))
  }

  private mutating func write(_ key: Bytes, _ value: Bytes, lease: Int64) {
    let previous = keys[key]
    let entry = KeyValue(
      key: key, createRevision: previous?.createRevision ?? revision, modRevision: revision,
      version: (previous?.version ?? 0) + 1, value: value, lease: lease)
    keys[key] = entry
    writes[key, default: 0] += 1
    history.append((revision, Event(type: .put, kv: entry)))
  }

  private mutating func remove(_ key: Bytes) {
    guard keys.removeValue(forKey: key) != nil else { return }
    history.append(
      (revision, Event(type: .delete, kv: KeyValue(key: key, modRevision: revision))))
  }
}
