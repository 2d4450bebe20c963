import Base
import EtcdAPI
import Objects

/// A minimal store for tests, with keys, revisions, transactions, leases and a history for watches.
/// It responds as etcd does (api/etcdserverpb; server/etcdserver/apply).
struct ModelStore {
  private(set) var revision: Int64 = 1
  private(set) var keys: [Bytes: KeyValue] = [:]
  /// The events of each revision, in ascending order.
  private(set) var history: [(revision: Int64, events: [EtcdAPI.Event])] = []
  private(set) var compacted: Int64 = 0
  private(set) var leases: [Int64: Instant] = [:]
  private(set) var ranges = 0
  private var secondsOfLease: [Int64: Int64] = [:]
  private var nextLease: Int64 = 1000

  var sorted: [KeyValue] { keys.values.sorted { $0.key < $1.key } }

  func keys(under prefix: Bytes) -> [KeyValue] { sorted.filter { $0.key.hasPrefix(prefix) } }

  // MARK: - Requests

  mutating func respond(_ call: StoreCall, now: Instant) -> StoreResult {
    expire(now: now)
    switch call {
    case .range(let request):
      ranges += 1
      return range(request)
    case .txn(let request): return txn(request)
    case .leaseGrant(let seconds):
      nextLease += 1
      leases[nextLease] = now + .seconds(seconds)
      secondsOfLease[nextLease] = seconds
      return .leaseGrant(LeaseGrantResponse(header: header, id: nextLease, ttl: seconds))
    case .leaseKeepAlive(let id):
      guard let seconds = secondsOfLease[id] else { return .leaseKeepAlive(ttlSeconds: 0) }
      leases[id] = now + .seconds(seconds)
      return .leaseKeepAlive(ttlSeconds: seconds)
    case .leaseRevoke(let id):
      guard leases[id] != nil else { return .rejected(.leaseNotFound) }
      drop(lease: id)
      return .leaseRevoke
    }
  }

  private var header: ResponseHeader { ResponseHeader(revision: revision) }

  private func range(_ request: RangeRequest) -> StoreResult {
    if request.revision > 0 && request.revision < compacted { return .rejected(.compacted) }
    let keys = request.revision > 0 ? keys(at: request.revision) : sorted
    var response = read(request, of: keys)
    response.header = header
    return .range(response)
  }

  private func read(_ request: RangeRequest, of keys: [KeyValue]) -> RangeResponse {
    let found = keys.filter { covers(request.key, request.rangeEnd, $0.key) }
    var response = RangeResponse(count: Int64(found.count))
    if !request.countOnly {
      let limit = request.limit > 0 ? Int(request.limit) : found.count
      response.kvs = Array(found.prefix(limit))
      response.more = found.count > limit
      if request.keysOnly {
        for position in response.kvs.indices { response.kvs[position].value = Bytes() }
      }
    }
    return response
  }

  /// Returns the keys at a past revision, by replaying the history.
  private func keys(at target: Int64) -> [KeyValue] {
    var past: [Bytes: KeyValue] = [:]
    for (revision, events) in history where revision <= target {
      for event in events {
        guard let value = event.kv else { continue }
        past[value.key] = event.type == .delete ? nil : value
      }
    }
    return past.values.sorted { $0.key < $1.key }
  }

  private func covers(_ key: Bytes, _ end: Bytes, _ other: Bytes) -> Bool {
    end.isEmpty ? other == key : other >= key && other < end
  }

  mutating func txn(_ request: TxnRequest) -> StoreResult {
    let operations = request.compare.allSatisfy(holds) ? request.success : request.failure
    let succeeded = request.compare.allSatisfy(holds)
    for case .put(let put)? in operations.map(\.request)
    where put.lease != 0 && leases[put.lease] == nil { return .rejected(.leaseNotFound) }
    var response = TxnResponse(succeeded: succeeded)
    var events: [EtcdAPI.Event] = []
    for operation in operations {
      switch operation.request {
      case .range(let range):
        response.responses.append(
          ResponseOp(response: .range(read(range, of: sorted))))
      case .put(let put):
        events.append(write(put))
        response.responses.append(ResponseOp(response: .put(PutResponse())))
      case .deleteRange(let deletion):
        let deleted = remove(
          sorted.filter { covers(deletion.key, deletion.rangeEnd, $0.key) })
        events += deleted
        response.responses.append(
          ResponseOp(response: .deleteRange(DeleteRangeResponse(deleted: Int64(deleted.count)))))
      case .txn, nil: preconditionFailure("no nested Txn is sent")
      }
    }
    record(events)
    response.header = header
    return .txn(response)
  }

  private func holds(_ compare: Compare) -> Bool {
    if case .value(let value)? = compare.targetUnion { return keys[compare.key]?.value == value }
    let end = compare.rangeEnd
    var found =
      end.isEmpty
      ? keys[compare.key].map { [$0] } ?? []
      : keys.values.filter { covers(compare.key, end, $0.key) }
    // A missing key compares as revision 0, and a comparison of an empty range succeeds.
    if found.isEmpty && end.isEmpty { found = [KeyValue()] }
    return found.allSatisfy { value in
      let (own, target): (Int64, Int64) =
        switch compare.targetUnion {
        case .createRevision(let revision): (value.createRevision, revision)
        case .modRevision(let revision): (value.modRevision, revision)
        case .version, .value, .lease, nil: preconditionFailure("not compared by a component")
        }
      switch compare.result {
      case .equal: return own == target
      case .greater: return own > target
      case .less, .notEqual, .unrecognized: preconditionFailure("not compared by a component")
      }
    }
  }

  // MARK: - Writes

  private mutating func write(_ put: PutRequest) -> EtcdAPI.Event {
    let old = keys[put.key]
    let value = KeyValue(
      key: put.key, createRevision: old?.createRevision ?? revision + 1,
      modRevision: revision + 1, version: (old?.version ?? 0) + 1, value: put.value,
      lease: put.lease)
    keys[put.key] = value
    return EtcdAPI.Event(kv: value)
  }

  private mutating func remove(_ deleted: [KeyValue]) -> [EtcdAPI.Event] {
    deleted.map { value in
      keys[value.key] = nil
      return EtcdAPI.Event(type: .delete, kv: KeyValue(key: value.key, modRevision: revision + 1))
    }
  }

  private mutating func record(_ events: [EtcdAPI.Event]) {
    guard !events.isEmpty else { return }
    revision += 1
    history.append((revision, events))
  }

  /// A user's write.
  mutating func put(_ key: StoreKey, _ value: Bytes) {
    record([write(PutRequest(key: key.bytes, value: value))])
  }

  mutating func delete(_ key: StoreKey) {
    record(remove(sorted.filter { $0.key == key.bytes }))
  }

  mutating func expire(now: Instant) {
    for (id, until) in leases.sorted(by: { $0.key < $1.key }) where until <= now { drop(lease: id) }
  }

  mutating func drop(lease: Int64) {
    leases[lease] = nil
    secondsOfLease[lease] = nil
    record(remove(sorted.filter { $0.lease == lease }))
  }

  func seconds(ofLease id: Int64) -> Int64? { secondsOfLease[id] }

  mutating func compact() { compacted = revision }

  // MARK: - Watches

  /// Returns the events for a watch from `start`, or nil if that revision is compacted.
  func events(
    of request: WatchCreateRequest, from start: Int64, upTo end: Int64
  ) -> [EtcdAPI.Event]? {
    if start < compacted { return nil }
    let revisions = history.filter { $0.revision >= start && $0.revision <= end }
    return revisions.flatMap(\.events).filter { event in
      event.kv.map { covers(request.key, request.rangeEnd, $0.key) } ?? false
    }
  }
}
