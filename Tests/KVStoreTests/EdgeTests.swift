import Base
import EtcdAPI
import KVStore
import Testing

@Suite struct `At the edges the key space answers as etcd` {
  private let store = Store()

  init() throws {
    for key: Bytes in ["c", "b", "a", "d"] { try store.put(key, key) }
    try store.compact(3)
  }

  @Test func `a watch whose range ends before it begins is refused`() {
    store.watch(WatchCreateRequest(key: "b", rangeEnd: "a"))
    #expect(store.pump()[1]?.map(\.cancelReason) == ["mvcc: watcher range is empty"])
  }

  @Test func `the cancel of a watch that a compaction ended is answered once`() {
    store.watch(WatchCreateRequest(key: "a", startRevision: 2))
    #expect(store.pump()[1]?.last?.compactRevision == 3)
    for _ in 0..<2 { store.send(.cancel(WatchCancelRequest(watchID: 0))) }
    #expect(store.pump()[1]?.map(\.canceled) == [true])
  }

  @Test func `a revision below zero is compacted within a transaction only`() throws {
    let request = RangeRequest(key: "a", revision: -1)
    #expect(try store.range(request).count == 1)
    #expect(throws: KVError.compacted) {
      try store.transaction(TxnRequest(success: [RequestOp(request: .range(request))]))
    }
  }

  /// etcd 3.4 checks all puts first; 3.6 checks the operations in one pass (`checkTxn`).
  @Test func `of two errors in a transaction the first one counts`() {
    let read = RequestOp(request: .range(RangeRequest(key: "a", revision: 2)))
    let write = RequestOp(request: .put(PutRequest(key: "a", lease: 9)))
    #expect(throws: KVError.compacted) {
      try store.transaction(TxnRequest(success: [read, write]))
    }
    #expect(throws: KVError.leaseNotFound) {
      try store.transaction(TxnRequest(success: [write, read]))
    }
  }

  @Test func `a sort target without an order cuts first, and with one sorts first`() throws {
    var request = RangeRequest(key: "a", rangeEnd: "z", limit: 1, sortTarget: .mod)
    #expect(try store.range(request).kvs.map(\.key) == ["b"])
    request.sortOrder = .ascend
    #expect(try store.range(request).kvs.map(\.key) == ["c"])
  }
}
