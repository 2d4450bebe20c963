import Base
import EtcdAPI
import Testing

@testable import StoreCommands

private func put(_ key: Bytes, created: Int64, at revision: Int64) -> Event {
  Event(kv: KeyValue(key: key, createRevision: created, modRevision: revision))
}

private func delete(_ key: Bytes, at revision: Int64) -> Event {
  Event(type: .delete, kv: KeyValue(key: key, modRevision: revision))
}

@Suite struct `Observing an election` {
  @Test func `only a new leader or a new value of the leader is reported`() {
    var view = ElectionCandidates()
    #expect(view.replace(with: []) == nil)
    let changes = view.apply([
      put("e/b", created: 2, at: 2), put("e/a", created: 3, at: 3), put("e/a", created: 3, at: 4),
      put("e/b", created: 2, at: 5), delete("e/b", at: 6), delete("e/a", at: 7),
    ])
    #expect(changes.map(\.modRevision) == [2, 5, 4])
  }

  @Test func `a candidate that is deleted together with the leader never leads`() {
    var view = ElectionCandidates()
    _ = view.apply([put("e/a", created: 2, at: 2), put("e/b", created: 3, at: 3)])
    #expect(view.apply([delete("e/a", at: 4), delete("e/b", at: 4)]).isEmpty)
  }
}

@Suite struct `Mirroring` {
  private func plan(_ arguments: String...) throws -> MirrorTransactionBuilder {
    try MirrorTransactionBuilder(StoreCommand.makeMirror.flags.parse(arguments))
  }

  @Test func `mirroring writes one transaction per revision, split at --max-txn-ops`() throws {
    let events = [put("a", created: 2, at: 2)] + ["a", "b", "c"].map { delete($0, at: 3) }
    #expect(try plan().transactions(for: events).map(\.success.count) == [1, 3])
    #expect(
      try plan("--max-txn-ops=2").transactions(for: events).map(\.success.count) == [1, 2, 1])
  }

  @Test func `mirroring splits the initial copy into transactions of limited size`() throws {
    let keys = [200, 200, 200, 1_000, 1].map { kibibytes in
      KeyValue(key: "k", value: Bytes([UInt8](repeating: 0, count: kibibytes << 10)))
    }
    #expect(try plan().transactions(copying: keys).map(\.success.count) == [2, 1, 1, 1])
  }

  @Test func `mirroring with --no-dest-prefix removes the source prefix from keys`() throws {
    let plan = try plan("--prefix=/a/", "--no-dest-prefix")
    #expect(
      plan.transactions(for: [delete("/a/k", at: 2)]).flatMap(\.success)
        == [RequestOp(request: .deleteRange(DeleteRangeRequest(key: "k")))])
  }
}

@Suite struct `Check reports` {
  @Test func `hashes are compared only between the same revisions`() {
    func differing(_ members: (revision: Int64, compacted: Int64, hash: UInt32)...) -> [Int64] {
      let responses = members.map {
        HashKVResponse(
          header: ResponseHeader(revision: $0.revision), hash: $0.hash,
          compactRevision: $0.compacted)
      }
      return HashKVResponse.revisionsWithDifferentHashes(responses, requested: 0)
    }
    #expect(differing((9, 2, 1), (9, 2, 1), (9, 2, 7)) == [9])
    #expect(differing((9, 2, 1), (9, 2, 1), (8, 2, 5), (9, 4, 6)) == [])
  }

  // The limits and the wording are those of `etcdctl check perf`.
  @Test func `a slow request or an error fails the performance check`() {
    var statistics = WriteLoadGenerator.Statistics()
    statistics.elapsedSeconds = 1
    for seconds in [0.01, 0.03] { statistics.recordLatency(seconds: seconds) }
    #expect(
      statistics.report(expectedRate: 2).lines == [
        "PASS: Throughput is 2 writes/s", "PASS: Slowest request took 0.030000s",
        "PASS: Stddev is 0.010000s", "PASS",
      ])
    #expect(!statistics.report(expectedRate: 3).hasPassed)
    var failed = statistics
    failed.errors["timeout"] = 1
    #expect(!failed.report(expectedRate: 2).hasPassed)
    statistics.recordLatency(seconds: 0.6)
    #expect(!statistics.report(expectedRate: 2).hasPassed)
  }
}
