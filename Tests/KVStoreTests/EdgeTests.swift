import Base
import EtcdAPI
import KVStore
import Testing

@Suite struct `The key space matches etcd in edge cases` {
  private let store = Store()

  init() throws {
    for key: Bytes in ["c", "b", "a", "d"] { try store.put(key, key) }
    try store.compact(3)
  }

  @Test func `a watch whose range ends before its start is rejected`() {
    store.watch(WatchCreateRequest(key: "b", rangeEnd: "a"))
    #expect(store.pump()[1]?.map(\.cancelReason) == ["mvcc: watcher range is empty"])
  }

  @Test func `cancelling a watch that a compaction ended gets exactly one response`() {
    store.watch(WatchCreateRequest(key: "a", startRevision: 2))
    #expect(store.pump()[1]?.last?.compactRevision == 3)
    for _ in 0..<2 { store.send(.cancel(WatchCancelRequest(watchID: 0))) }
    #expect(store.pump()[1]?.map(\.canceled) == [true])
  }

  @Test func `a negative revision counts as compacted only within a transaction`() throws {
    let request = RangeRequest(key: "a", revision: -1)
    #expect(try store.range(request).count == 1)
    #expect(throws: KVError.compacted) {
      try store.transaction(TxnRequest(success: [RequestOp(request: .range(request))]))
    }
  }

  /// etcd 3.4 checks all puts first; 3.6 checks the operations in one pass (`checkTxn`).
  @Test func `the first of two errors in a transaction is reported`() {
    let read = RequestOp(request: .range(RangeRequest(key: "a", revision: 2)))
    let write = RequestOp(request: .put(PutRequest(key: "a", lease: 9)))
    #expect(throws: KVError.compacted) {
      try store.transaction(TxnRequest(success: [read, write]))
    }
    #expect(throws: KVError.leaseNotFound) {
      try store.transaction(TxnRequest(success: [write, read]))
    }
  }

  @Test func `a sort target without an order applies the limit before sorting`() throws {
    var request = RangeRequest(key: "a", rangeEnd: "z", limit: 1, sortTarget: .mod)
    #expect(try store.range(request).kvs.map(\.key) == ["b"])
    request.sortOrder = .ascend
    #expect(try store.range(request).kvs.map(\.key) == ["c"])
  }
}
