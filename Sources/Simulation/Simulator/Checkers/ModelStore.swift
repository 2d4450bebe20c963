import Base
import EtcdAPI

/// A minimal reference model of the key space, for comparison with the real store.
struct ModelStore {
  private(set) var revision: Int64 = 1
  private(set) var keys: [Bytes: KeyValue] = [:]

  /// Applies a request. Returns the expected response without headers, and the events of the new
  /// revision; there are none if nothing changed.
  mutating func apply(_ request: SimulatedRequest) -> (
    response: SimulatedResponse?, events: [Event]
  ) {
    var pending = Transaction(keys: keys, main: revision + 1)
    let response: SimulatedResponse?
    switch request {
    case .put(let put): response = .put(pending.put(put))
    case .deleteRange(let delete): response = .deleteRange(pending.delete(delete))
    case .transaction(let txn): response = .transaction(pending.applyTxn(txn))
    case .leaseRevoke(let revoke):
      pending.endLease(revoke.id)
      response = nil
    case .range(let range): response = .range(pending.range(range))
    case .compact, .leaseGrant, .leaseTimeToLive: response = nil
    }
    if !pending.events.isEmpty {
      keys = pending.keys
      revision += 1
    }
    return (response, pending.events)
  }

  /// Deletes all keys of a lease in one revision.
  mutating func endLease(_ id: Int64) -> [Event] {
    apply(.leaseRevoke(LeaseRevokeRequest(id: id))).events
  }

  /// The IDs of the leases that have keys, in ascending order.
  var leases: [Int64] { Set(keys.values.map(\.lease)).subtracting([0]).sorted() }

  static func isKey(_ key: Bytes, within start: Bytes, _ end: Bytes) -> Bool {
    if end.isEmpty { return key == start }
    if end == Bytes([0]) { return key >= start }
    return key >= start && key < end
  }

  private struct Transaction {
    var keys: [Bytes: KeyValue]
    let main: Int64
    var events: [Event] = []

    private func sortedKeyValues(_ start: Bytes, _ end: Bytes) -> [KeyValue] {
      keys.values.filter { ModelStore.isKey($0.key, within: start, end) }.sorted { $0.key < $1.key }
    }

    func range(_ request: RangeRequest) -> RangeResponse {
      let found = sortedKeyValues(request.key, request.rangeEnd)
      var response = RangeResponse(count: Int64(found.count))
      if request.countOnly { return response }
      let limit = request.limit > 0 ? Int(request.limit) : found.count
      response.kvs = found.prefix(limit).map { kv in
        var kv = kv
        if request.keysOnly { kv.value = Bytes() }
        return kv
      }
      response.more = found.count > limit
      return response
    }

    mutating func put(_ request: PutRequest) -> PutResponse {
      let previous = keys[request.key]
      let kv = KeyValue(
        key: request.key, createRevision: previous?.createRevision ?? main, modRevision: main,
        version: (previous?.version ?? 0) + 1, value: request.value, lease: request.lease)
      keys[request.key] = kv
      events.append(Event(type: .put, kv: kv, prevKv: previous))
      return PutResponse(prevKv: request.prevKv ? previous : nil)
    }

    mutating func delete(_ request: DeleteRangeRequest) -> DeleteRangeResponse {
      let found = sortedKeyValues(request.key, request.rangeEnd)
      for kv in found { remove(kv) }
      return DeleteRangeResponse(deleted: Int64(found.count), prevKvs: request.prevKv ? found : [])
    }

    mutating func endLease(_ id: Int64) {
      for kv in keys.values.filter({ $0.lease == id }).sorted(by: { $0.key < $1.key }) {
        remove(kv)
      }
    }

    private mutating func remove(_ kv: KeyValue) {
      keys[kv.key] = nil
      events.append(Event(type: .delete, kv: KeyValue(key: kv.key, modRevision: main), prevKv: kv))
    }

    mutating func applyTxn(_ request: TxnRequest) -> TxnResponse {
      let succeeded = request.compare.allSatisfy(isSatisfied)
      let responses: [ResponseOp] = (succeeded ? request.success : request.failure).map {
        switch $0.request {
        case .range(let inner): ResponseOp(response: .range(range(inner)))
        case .put(let inner): ResponseOp(response: .put(put(inner)))
        case .deleteRange(let inner): ResponseOp(response: .deleteRange(delete(inner)))
        case .txn, nil: preconditionFailure("the workload nests no transactions")
        }
      }
      return TxnResponse(succeeded: succeeded, responses: responses)
    }

    private func isSatisfied(_ compare: Compare) -> Bool {
      let kv = keys[compare.key]
      switch compare.targetUnion {
      case .version(let value): return isSatisfied(compare.result, kv?.version ?? 0, value)
      case .createRevision(let value):
        return isSatisfied(compare.result, kv?.createRevision ?? 0, value)
      case .modRevision(let value): return isSatisfied(compare.result, kv?.modRevision ?? 0, value)
      case .lease(let value): return isSatisfied(compare.result, kv?.lease ?? 0, value)
      // As in etcd, a value comparison on a missing key fails.
      case .value(let value):
        return kv.map { isSatisfied(compare.result, $0.value, value) } ?? false
      case nil: preconditionFailure("the workload names what it compares")
      }
    }

    private func isSatisfied<Value: Comparable>(
      _ result: Compare.CompareResult, _ found: Value, _ expected: Value
    ) -> Bool {
      switch result {
      case .equal: found == expected
      case .greater: found > expected
      case .less: found < expected
      case .notEqual: found != expected
      case .unrecognized: preconditionFailure("the workload compares as etcd does")
      }
    }
  }
}
