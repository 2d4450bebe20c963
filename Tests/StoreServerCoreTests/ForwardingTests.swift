import Base
import EtcdAPI
import KVStore
import Protobuf
import Raft
import Testing
import WAL

@testable import StoreServerCore

@Suite struct `Forwarding writes to the leader` {
  private func put(_ key: Bytes, of origin: NodeID, number: UInt64) -> KVCommand {
    KVCommand(
      kind: .put, origin: origin, request: number, identity: nil,
      body: PutRequest(key: key, value: "x").encoded)
  }

  @Test func `a forwarded write that the leader receives twice is applied once`() throws {
    let cluster = try TestCluster()
    let leader = try cluster.awaitLeader()
    let follower = try #require(cluster.ids.first { $0 != leader })
    cluster.advance(.seconds(1))
    let before = try cluster.stats(leader).revision
    let frame = PeerFrame.forward(
      incarnation: 99, number: 1, term: try cluster.stats(leader).term,
      commands: [put("twice", of: follower, number: 1 << 60)]
    ).encoded()
    cluster.step(leader, .received(frame, from: follower))
    cluster.step(leader, .received(frame, from: follower))
    cluster.settle()
    #expect(try cluster.stats(leader).revision == before + 1)
  }

  @Test func `a member cannot forward writes on behalf of another member`() throws {
    let cluster = try TestCluster()
    let leader = try cluster.awaitLeader()
    let others = cluster.ids.filter { $0 != leader }
    cluster.advance(.seconds(1))
    let before = try cluster.stats(leader).revision
    let frame = PeerFrame.forward(
      incarnation: 99, number: 1, term: try cluster.stats(leader).term,
      commands: [put("forged", of: others[0], number: 1 << 60)]
    ).encoded()
    cluster.step(leader, .received(frame, from: others[1]))
    cluster.settle()
    #expect(try cluster.stats(leader).revision == before)
  }

  @Test func `a write that a former leader rejects is sent to the next leader`() throws {
    let cluster = try TestCluster()
    let leader = try cluster.awaitLeader()
    let follower = try #require(cluster.ids.first { $0 != leader })
    cluster.advance(.seconds(1))
    // The leader has transferred leadership, which the follower does not know yet.
    let origin = cluster.send(follower, .put, PutRequest(key: "a", value: "1"))
    cluster.step(leader, .transferLeadership)
    cluster.advance(.seconds(3))
    #expect(cluster.leader != leader)
    #expect(cluster.responses[origin]?.end == .ok)
    #expect(try cluster.value(follower, "a") == "1")
    #expect(try cluster.stats(follower).proposalsPending == 0)
  }

  @Test func `a write whose frame is lost times out if the leader does not change`() throws {
    let cluster = try TestCluster()
    let leader = try cluster.awaitLeader()
    let follower = try #require(cluster.ids.first { $0 != leader })
    cluster.advance(.seconds(1))
    cluster.partitioned = [follower]
    let origin = cluster.send(follower, .put, PutRequest(key: "lost", value: "1"))
    cluster.settle()
    cluster.partitioned = []
    cluster.advance(.seconds(8))
    #expect(cluster.responses[origin]?.end == .timedOut)
    #expect(try cluster.value(leader, "lost") == nil)
  }

  @Test func `a write lost with its leader is proposed exactly once by the next leader`() throws {
    let cluster = try TestCluster()
    let leader = try cluster.awaitLeader()
    let others = cluster.ids.filter { $0 != leader }
    var random = PRNG(seed: 11)
    cluster.advance(.seconds(1))
    let before = try cluster.stats(others[0]).revision
    // Some writes reach the leader's log, and others are still in transit.
    try cluster.node(leader).isDiskStalled = true
    let origins = (0..<8).map { number in
      cluster.send(others[number % 2], .put, PutRequest(key: Bytes("k\(number)"), value: "v"))
    }
    cluster.settle(rounds: 1)
    try cluster.kill(leader, losingPower: &random)
    cluster.advance(.seconds(4))
    for origin in origins { #expect(cluster.responses[origin]?.end == .ok) }
    #expect(try cluster.stats(others[0]).revision == before + 8)
  }

  @Test func `a partitioned leader resubmits its writes exactly once through the next leader`()
    throws
  {
    let cluster = try TestCluster()
    let leader = try cluster.awaitLeader()
    let other = try #require(cluster.ids.first { $0 != leader })
    cluster.advance(.seconds(1))
    let before = try cluster.stats(leader).revision
    cluster.partitioned = [leader]
    let origin = cluster.send(leader, .put, PutRequest(key: "a", value: "1"))
    cluster.advance(.seconds(4))
    #expect(cluster.responses[origin] == nil)
    cluster.partitioned = []
    cluster.advance(.seconds(2))
    #expect(cluster.responses[origin]?.end == .ok)
    #expect(try cluster.value(other, "a") == "1")
    #expect(try cluster.stats(other).revision == before + 1)
  }

  @Test func `a late rejection from an earlier term does not repeat a write`() throws {
    let instant = Instant(nanoseconds: 1)
    var pending = PendingWrites(firstNumber: 1 << 32)
    let number = pending.add(.system, deadline: instant)
    let command = put("a", of: NodeID(1), number: number)
    pending.setSent(command, in: Term(1))
    let early = pending.takeUnconfirmedCommands(before: Term(1))
    #expect(early.isEmpty)
    let lost = pending.takeUnconfirmedCommands(before: Term(2))
    #expect(lost == [command])
    pending.setSent(command, in: Term(2))
    let late = pending.takeRejectedCommand(number, in: Term(1))
    #expect(late == nil)
    let refused = pending.takeRejectedCommand(number, in: Term(2))
    #expect(refused == command)
  }

  @Test func `a write that a snapshot may contain is not proposed again`() throws {
    var pending = PendingWrites(firstNumber: 7)
    let number = pending.add(.system, deadline: Instant(nanoseconds: 1))
    pending.setSent(put("a", of: NodeID(1), number: number), in: Term(1))
    pending.disableResending()
    let lost = pending.takeUnconfirmedCommands(before: Term(9))
    #expect(lost.isEmpty)
    #expect(pending.contains(number))
  }

  @Test func `a write from before a member's restart is not mistaken for a new write`() throws {
    let cluster = try TestCluster()
    let leader = try cluster.awaitLeader()
    let follower = try #require(cluster.ids.first { $0 != leader })
    var random = PRNG(seed: 4)
    _ = try cluster.put(follower, "old", "1")
    try cluster.kill(follower, losingPower: &random)
    try cluster.start(follower)
    // The new process's write gets its own revision, although the log is applied again.
    let origin = cluster.send(follower, .put, PutRequest(key: "new", value: "2"))
    cluster.advance(.seconds(2))
    let responses = try #require(cluster.responses[origin]).decoded(PutResponse.self)
    let revision = try cluster.get(leader, "new").kvs.first?.modRevision
    #expect(responses.map(\.header?.revision) == [revision])
  }

  @Test func `a snapshot transfer succeeds while compactions rewrite its segments`() throws {
    let cluster = try TestCluster(3, smallCheckpoints)
    let leader = try cluster.awaitLeader()
    let behind = try #require(cluster.ids.first { $0 != leader })
    cluster.partitioned = [behind]
    func fill(_ from: Int) throws {
      for number in from..<from + 300 {
        _ = try cluster.put(
          leader, Bytes("k\(number % 50)"),
          Bytes([UInt8](repeating: UInt8(number % 251), count: 900)))
      }
      var compact = CompactionRequest()
      compact.revision = try cluster.stats(leader).revision
      let _: CompactionResponse = try cluster.call(leader, .compact, compact)
      cluster.settle()
    }
    try fill(0)
    cluster.partitioned = []
    cluster.advance(.milliseconds(300), settling: 4)
    try fill(300)
    cluster.advance(.seconds(10))
    let hashes = try cluster.ids.map { id -> UInt32 in
      let response: HashKVResponse = try cluster.call(id, .hashKV, HashKVRequest())
      return response.hash
    }
    #expect(Set(hashes).count == 1)
    #expect(try cluster.stats(behind).revision == cluster.stats(leader).revision)
  }

  @Test func `all members have the same state hash, which includes leases`() throws {
    let cluster = try TestCluster()
    let leader = try cluster.awaitLeader()
    func hashes() throws -> Set<UInt32> {
      cluster.settle()
      return Set(
        try cluster.ids.map { id in
          let response: HashResponse = try cluster.call(id, .hash, HashRequest())
          #expect(response.header?.memberID == id.value)
          return response.hash
        })
    }
    _ = try cluster.put(leader, "a", "1")
    cluster.advance(.seconds(1))
    let first = try hashes()
    #expect(first.count == 1)
    let _: LeaseGrantResponse = try cluster.call(
      leader, .leaseGrant, LeaseGrantRequest(ttl: 600, id: 7))
    cluster.advance(.seconds(1))
    let second = try hashes()
    #expect(second.count == 1 && second != first)
  }
}
