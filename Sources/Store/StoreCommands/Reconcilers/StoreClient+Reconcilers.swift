public import Base
public import EtcdAPI
public import KeelsonReconcilerCore
public import StoreClient

extension StoreClient {
  /// Reads the custom reconcilers whose state is under `prefix`. It reads no desired value, and its
  /// cost does not depend on the number of reconciled keys.
  public func reconcilers(under prefix: Bytes = ReconcilerPrefixes.root) async throws(StoreError)
    -> [ReconcilerState]
  {
    var request = RangeRequest(prefix: prefix)
    // A page is also read in one transaction, which has at most 128 operations.
    (request.limit, request.keysOnly) = (100, true)
    var entries: [KeyValue] = []
    while true {
      let page = try await range(request)
      var reads: [RequestOp] = []
      for entry in page.kvs {
        if ReconcilerState.endOfStatusKeys(containing: entry.key) == nil {
          reads.append(RequestOp(request: .range(RangeRequest(key: entry.key))))
        } else {
          entries.append(entry)
        }
      }
      let responses = reads.isEmpty ? [] : try await txn(TxnRequest(success: reads)).responses
      for case .range(let range)? in responses.map(\.response) { entries += range.kvs }
      guard page.more, let last = page.kvs.last?.key else { return ReconcilerState.list(entries) }
      request.key = ReconcilerState.endOfStatusKeys(containing: last) ?? Bytes(last.array + [0])
    }
  }
}
