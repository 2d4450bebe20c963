import Base
import EtcdAPI
import KVStore
import Raft
import Testing

@testable import StoreServerCore

@Suite struct `New and slow members` {
  private let cluster: TestCluster

  init() throws { cluster = try TestCluster() }

  private func stalls() throws -> [StallReason?] {
    try cluster.ids.map { try cluster.stats($0).stall }
  }

  /// Lets each disk complete one request per period, while a client keeps writing.
  private func writeOnSlowDisks(period: Duration, count: Int, at id: NodeID) {
    for _ in 0..<count {
      for node in cluster.nodes.values { node.isDiskStalled = true }
      cluster.send(id, .put, PutRequest(key: "k", value: "v"))
      cluster.advance(period)
      for node in cluster.nodes.values { node.isDiskStalled = false }
      cluster.settle()
    }
  }

  @Test func `a member serves no data before its first catch-up, even after a restart`() throws {
    let late = cluster.ids[2]
    cluster.partitioned = [late]
    _ = try cluster.put(try cluster.awaitLeader(), "secret", "before")
    for _ in 0..<2 {
      let read = cluster.send(late, .range, RangeRequest(key: "secret", serializable: true))
      let watch = cluster.send(
        late, .watch, WatchRequest(requestUnion: .create(.init(key: "secret"))))
      cluster.advance(.seconds(8))
      #expect(cluster.responses[read]?.end == .timedOut && cluster.responses[watch] == nil)
      try cluster.kill(late)
      try cluster.start(late)
    }
  }

  @Test func `a watch reports no progress before its start revision`() throws {
    let cluster = try TestCluster(1) { $0.limits.watchProgressPeriod = .milliseconds(200) }
    let id = try cluster.awaitLeader()
    let request = WatchCreateRequest(key: "a", startRevision: 4, progressNotify: true)
    let origin = cluster.send(id, .watch, WatchRequest(requestUnion: .create(request)))
    cluster.send(id, .watch, WatchRequest(requestUnion: .progress(.init())), on: origin)
    for _ in 0..<3 {
      cluster.advance(.seconds(1))
      _ = try cluster.put(id, "other", "v")
    }
    let responses = try #require(cluster.responses[origin]).decoded(WatchResponse.self).dropFirst()
    #expect(responses.compactMap(\.header?.revision).min() == 3)
    #expect(responses.contains { $0.watchID == -1 })
  }

  @Test(arguments: [true, false])
  func `only the member whose disk hangs is not ready`(isLeader: Bool) throws {
    let leader = try cluster.awaitLeader()
    cluster.advance(.seconds(1))
    let hung = try #require(cluster.ids.first { ($0 == leader) == isLeader })
    try cluster.node(hung).isDiskStalled = true
    _ = try cluster.put(leader, "a", "1")
    cluster.advance(.seconds(4))
    #expect(try stalls().map { $0 != nil } == cluster.ids.map { $0 == hung })
    let next = try #require(cluster.leader)
    #expect(next != hung)
    _ = try cluster.put(next, "a", "2")
    try cluster.node(hung).isDiskStalled = false
    cluster.advance(.seconds(1))
    #expect(try stalls() == [nil, nil, nil] && cluster.value(hung, "a") == "2")
  }

  @Test func `a leader is not ready if its only follower cannot write`() throws {
    let leader = try cluster.awaitLeader()
    let followers = cluster.ids.filter { $0 != leader }
    try cluster.node(followers[0]).isDiskStalled = true
    try cluster.kill(followers[1])
    cluster.send(leader, .put, PutRequest(key: "a", value: "1"))
    cluster.advance(.seconds(4))
    #expect(try cluster.stats(leader).stall == .commit)
  }

  @Test func `a leader keeps its leadership if all disks are slow`() throws {
    let leader = try cluster.awaitLeader()
    let term = try cluster.stats(leader).term
    writeOnSlowDisks(period: .milliseconds(2_900), count: 10, at: leader)
    #expect(try cluster.stats(leader).term == term)
  }

  @Test(arguments: [1_200, 3_000])
  func `a lease expires even on slow disks`(milliseconds: Int) throws {
    let id = try cluster.awaitLeader()
    let _: LeaseGrantResponse = try cluster.call(id, .leaseGrant, LeaseGrantRequest(ttl: 3, id: 7))
    _ = try cluster.put(id, "leased", "x", lease: 7)
    writeOnSlowDisks(period: .milliseconds(milliseconds), count: 13_000 / milliseconds, at: id)
    #expect(try cluster.value(id, "leased") == nil)
  }

  @Test func `a large entry is not resent to a member that has not responded`() throws {
    let leader = try cluster.awaitLeader()
    let slow = try #require(cluster.ids.first { $0 != leader })
    try cluster.kill(slow)
    let value = Bytes([UInt8](repeating: 1, count: 50_000))
    for _ in 0..<4 { _ = try cluster.put(leader, "a", value) }
    var sent = 0
    cluster.onEffect = { _, effect in
      if case .send(let frame, slow) = effect { sent += Bytes(joining: frame).count }
    }
    try cluster.start(slow)
    try cluster.node(slow).isDiskStalled = true
    cluster.advance(.seconds(2))
    try cluster.node(slow).isDiskStalled = false
    cluster.advance(.seconds(1))
    #expect(try cluster.value(slow, "a") == value)
    #expect(sent < 220_000)
  }
}
