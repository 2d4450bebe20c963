import Base
import EtcdAPI
import KVStore
import Testing

@Suite struct `An import` {
  private let store = Store()

  private static func put(_ key: Bytes, at revision: Int64, lease: Int64 = 0) -> Event {
    Event(
      kv: KeyValue(
        key: key, createRevision: 2, modRevision: revision, version: 2, value: key, lease: lease))
  }

  @discardableResult
  private func apply(_ request: ImportRequest) throws(KVError) -> ImportResponse {
    try store.apply(.importing, request)
  }

  @Test func `an import preserves revisions and versions, and later changes reach watches`()
    throws
  {
    store.watch(WatchCreateRequest(key: "other"), stream: 2)
    let copied = [Self.put("b", at: 7), Self.put("a", at: 40)]
    try apply(ImportRequest(events: copied))
    _ = store.pump()
    #expect(try apply(ImportRequest(copiedRevision: 50)).header?.revision == 50)
    _ = store.pump()
    #expect(try store.range("a", "z").kvs == copied.reversed().map(\.kv))
    #expect(throws: KVError.compacted) { try store.range("a", revision: 49) }
    // One revision may span two requests.
    let later = [
      Event(type: .delete, kv: KeyValue(key: "a", modRevision: 51)), Self.put("c", at: 51),
    ]
    try apply(ImportRequest(changesBefore: 2, events: [later[0]]))
    try apply(ImportRequest(changesBefore: 3, events: [later[1]]))
    store.watch(WatchCreateRequest(key: "a", rangeEnd: "z", startRevision: 51))
    #expect(store.pump()[1]?.flatMap(\.events) == later)
    #expect(try store.put("d").header?.revision == 52)
  }

  @Test func `an import request is idempotent, and is rejected after another client's write`()
    throws
  {
    let request = ImportRequest(events: [Self.put("a", at: 5)])
    #expect(try [apply(request), apply(request)].map(\.changes) == [1, 1])
    try store.put("foreign")
    #expect(throws: KVError.importOutOfOrder) {
      try apply(ImportRequest(changesBefore: 1, events: [Self.put("b", at: 6)]))
    }
  }

  @Test(arguments: [[9, 8], [1], [1 << 62]] as [[Int64]])
  func `an import rejects out-of-order or out-of-range revisions`(revisions: [Int64]) throws {
    #expect(throws: KVError.importOutOfOrder) {
      try apply(ImportRequest(events: revisions.map { Self.put("a", at: $0) }))
    }
    #expect(try apply(ImportRequest()).changes == 0)
  }

  @Test func `imported leases do not expire until the final import request sets their TTLs`() throws
  {
    try apply(
      ImportRequest(events: [Self.put("a", at: 5, lease: 1), Self.put("b", at: 6, lease: 2)]))
    store.advanceTime(seconds: 1_000_000)
    #expect(try store.range("a", "z").count == 2)
    let alive = LeaseTimeToLiveResponse(id: 1, ttl: 10, grantedTTL: 60)
    try apply(ImportRequest(leases: [alive], isLast: true))
    store.advanceTime(seconds: 9)
    #expect(try store.range("a", "z").kvs.map(\.key) == ["a"])
    #expect(try store.timeToLive(1).grantedTTL == 60)
    store.advanceTime(seconds: 2)
    #expect(try store.range("a", "z").count == 0)
  }
}
