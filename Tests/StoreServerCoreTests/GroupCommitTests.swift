import Base
import EtcdAPI
import Raft
import Testing

@testable import StoreServerCore

@Suite struct GroupCommitTests {
  /// Starts the puts in separate steps, and returns how much the leader's log grew until all ended.
  private func entryCount(forPuts count: Int, in cluster: TestCluster) throws -> UInt64 {
    let leader = try #require(cluster.leader)
    func lastIndex() throws -> UInt64 {
      let index = try cluster.node(leader).member?.raft.lastIndex
      return try #require(index).value
    }
    let before = try lastIndex()
    let origins = (0..<count).map { _ in
      cluster.send(leader, .put, PutRequest(key: "a", value: "1"))
    }
    cluster.settle()
    #expect(origins.allSatisfy { cluster.responses[$0]?.end == .ok })
    return try lastIndex() - before
  }

  @Test func `a single client never waits`() throws {
    let cluster = try TestCluster()
    _ = try cluster.awaitLeader()
    cluster.advance(.seconds(1))
    let start = cluster.instant
    for _ in 0..<20 { #expect(try entryCount(forPuts: 1, in: cluster) == 1) }
    #expect(cluster.instant == start)
  }

  @Test func `concurrent clients share an entry as soon as all have sent their writes`() {
    var policy = GroupCommit()
    let now = Instant(nanoseconds: 0)
    func waits(_ count: Int, isCommitted: Bool) -> Bool {
      policy.deadline(
        for: GroupCommit.Queue(count: count, bytes: count, since: now), isLogWriting: false,
        isLastBatchCommitted: isCommitted, at: now) != nil
    }
    policy.recordBatch(of: 3, at: now)
    #expect(waits(5, isCommitted: false))
    #expect((5...8).map { waits($0, isCommitted: true) } == [true, true, true, false])
  }

  @Test func `writes that wait for clients which have left are still committed`() throws {
    let cluster = try TestCluster()
    _ = try cluster.awaitLeader()
    cluster.advance(.seconds(1))
    #expect(try entryCount(forPuts: 8, in: cluster) == 2)
    let start = cluster.instant
    #expect(try entryCount(forPuts: 3, in: cluster) == 1)
    #expect(cluster.instant - start == .milliseconds(2))
  }

  @Test(arguments: 0..<20 as Range<UInt64>) func `no write waits for over 2 ms`(seed: UInt64) {
    var (random, policy, now) = (PRNG(seed: seed), GroupCommit(), Instant(nanoseconds: 0))
    func pick(below limit: UInt64) -> Int { Int(random.next() % limit) }
    for _ in 0..<500 {
      let since = now
      now = now + .microseconds(pick(below: 3000))
      if pick(below: 2) == 0 { policy.recordBatch(of: pick(below: 9), at: now) }
      let queue = GroupCommit.Queue(count: 1 + pick(below: 9), bytes: 100, since: since)
      let deadline = policy.deadline(
        for: queue, isLogWriting: pick(below: 2) == 0, isLastBatchCommitted: pick(below: 2) == 0,
        at: now)
      #expect(deadline.map { now < $0 && $0 <= since + .milliseconds(2) } ?? true)
    }
  }
}
