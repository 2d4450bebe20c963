import Base
import EtcdAPI

/// A minimal etcd: revisions, transactions, leases and a history for watches.
struct ModelStore {
  private(set) var revision: Int64 = 1
  private(set) var pairs: [Bytes: KeyValue] = [:]
  private(set) var history: [Event] = []
  /// Watches cannot deliver this revision or an earlier one.
  var compacted: Int64 = 0
  /// Requests for keys with this prefix are denied.
  var deniedPrefix: Bytes?
  /// The limit for the values of a transaction, and the error for larger ones.
  var requestLimit = (bytes: Int.max, error: EtcdStatus.requestTooLarge)
  /// Whether the store rejects all puts, as during the NOSPACE alarm.
  var isFull = false
  private var leases: [Int64: (seconds: Int64, expiry: Instant)] = [:]
  private var lastLease: Int64 = 0

  /// The page size of lists. It is small so that every list has several pages.
  private static let pageKeysMax = 3

  func values(_ prefix: Bytes) -> [String: String] {
    let found = range(prefix, KeyRanges.end(ofPrefix: prefix), in: pairs)
    return Dictionary(
      uniqueKeysWithValues: found.map { ($0.key.dropFirst(prefix.count).text, $0.value.text) })
  }

  mutating func set(_ key: Bytes, _ value: String?) {
    let request: RequestOp.Request =
      value.map { .put(PutRequest(key: key, value: Bytes($0))) }
      ?? .deleteRange(DeleteRangeRequest(key: key))
    _ = commit(TxnRequest(success: [RequestOp(request: request)]))
  }

  mutating func expireLeases(now: Instant) {
    for id in leases.filter({ $0.value.expiry <= now }).keys.sorted() { revoke(id) }
  }

  mutating func revoke(_ lease: Int64) {
    leases[lease] = nil
    for key in pairs.filter({ $0.value.lease == lease }).keys.sorted() { set(key, nil) }
  }

  mutating func apply(_ call: StoreCall, now: Instant) -> StoreResult {
    switch call {
    case .range(let request):
      if let deniedPrefix, request.key.hasPrefix(deniedPrefix) {
        return .rejected(.permissionDenied)
      }
      if request.revision > 0, request.revision < compacted { return .rejected(.compacted) }
      return .range(read(request))
    case .txn(let request):
      var bytes = 0
      for case .put(let put) in request.success.compactMap(\.request) {
        if put.lease != 0, leases[put.lease] == nil { return .rejected(.leaseNotFound) }
        if isFull { return .rejected(.noSpace) }
        bytes += put.value.count
      }
      return bytes > requestLimit.bytes ? .rejected(requestLimit.error) : .txn(commit(request))
    case .leaseGrant(let seconds):
      lastLease += 1
      leases[lastLease] = (seconds, now + .seconds(seconds))
      return .leaseGrant(LeaseGrantResponse(id: lastLease, ttl: seconds))
    case .leaseKeepAlive(let id):
      guard let seconds = leases[id]?.seconds else { return .leaseKeepAlive(ttlSeconds: 0) }
      leases[id] = (seconds, now + .seconds(seconds))
      return .leaseKeepAlive(ttlSeconds: seconds)
    case .leaseRevoke(let id):
      revoke(id)
      return .leaseRevoke
    }
  }

  private func range(_ key: Bytes, _ end: Bytes, in pairs: [Bytes: KeyValue]) -> [KeyValue] {
    if end.isEmpty { return pairs[key].map { [$0] } ?? [] }
    return pairs.values.filter { key <= $0.key && $0.key < end }.sorted { $0.key < $1.key }
  }

  private func read(_ request: RangeRequest) -> RangeResponse {
    var snapshot = pairs
    if request.revision > 0, request.revision < revision {
      snapshot = [:]
      for event in history {
        guard let pair = event.kv, pair.modRevision <= request.revision else { break }
        snapshot[pair.key] = event.type == .delete ? nil : pair
      }
    }
    let found = range(request.key, request.rangeEnd, in: snapshot)
    let limit = request.limit > 0 ? Self.pageKeysMax : .max
    return RangeResponse(
      header: ResponseHeader(revision: revision), kvs: Array(found.prefix(limit)),
      more: found.count > limit, count: Int64(found.count))
  }

  private mutating func commit(_ request: TxnRequest) -> TxnResponse {
    let count = history.count
    var response = execute(request)
    if history.count > count { revision += 1 }
    response.header = ResponseHeader(revision: revision)
    return response
  }

  private mutating func execute(_ request: TxnRequest) -> TxnResponse {
    let succeeded = request.compare.allSatisfy(isSatisfied)
    let operations = (succeeded ? request.success : request.failure).compactMap(\.request)
    let responses = operations.map { ResponseOp(response: execute($0)) }
    return TxnResponse(succeeded: succeeded, responses: responses)
  }

  private mutating func execute(_ operation: RequestOp.Request) -> ResponseOp.Response {
    switch operation {
    case .range(let request): return .range(read(request))
    case .txn(let request): return .txn(execute(request))
    case .put(let put):
      pairs[put.key] = KeyValue(
        key: put.key, createRevision: pairs[put.key]?.createRevision ?? revision + 1,
        modRevision: revision + 1, value: put.value, lease: put.lease)
      history.append(Event(type: .put, kv: pairs[put.key]))
      return .put(PutResponse())
    case .deleteRange(let request):
      guard pairs.removeValue(forKey: request.key) != nil else {
        return .deleteRange(DeleteRangeResponse())
      }
      history.append(
        Event(type: .delete, kv: KeyValue(key: request.key, modRevision: revision + 1)))
      return .deleteRange(DeleteRangeResponse(deleted: 1))
    }
  }

  private func isSatisfied(_ compare: Compare) -> Bool {
    let found = range(compare.key, compare.rangeEnd, in: pairs)
    return (found.isEmpty ? [KeyValue()] : found).allSatisfy { pair in
      switch (compare.result, compare.targetUnion) {
      case (.equal, .createRevision(let revision)): pair.createRevision == revision
      case (.greater, .createRevision(let revision)): pair.createRevision > revision
      case (.equal, .modRevision(let revision)): pair.modRevision == revision
      default: preconditionFailure("the model lacks the compare \(compare)")
      }
    }
  }
}
