import Base
import EtcdAPI
import KVStore
import Protobuf
import Raft
import Testing
import WAL

@testable import StoreServerCore

@Suite struct `Serving clients` {
  @Test(arguments: [1, 3])
  func `a new cluster elects a leader without waiting for a timeout`(count: Int) throws {
    let cluster = try TestCluster(count)
    for id in cluster.ids { cluster.step(id, .started) }
    cluster.advance(.milliseconds(300))
    let leader = try #require(cluster.leader)
    guard let follower = cluster.ids.first(where: { $0 != leader }) else { return }
    let term = try cluster.stats(leader).term
    try cluster.kill(follower)
    try cluster.start(follower)
    cluster.step(follower, .started)
    cluster.advance(.seconds(2))
    #expect(try cluster.leader == leader && cluster.stats(leader).term == term)
  }

  @Test func `a single member elects itself and serves writes and reads`() throws {
    let cluster = try TestCluster(1)
    let id = try cluster.awaitLeader()
    let put = try cluster.put(id, "a", "1")
    let header = try #require(put.header)
    #expect(header.clusterID == 0xC1)
    #expect(header.memberID == id.value)
    #expect(header.revision == 2)
    let got = try cluster.get(id, "a")
    #expect(got.kvs.map(\.value) == ["1"])
    #expect(got.kvs.map(\.modRevision) == [2])
  }

  @Test func `a write to any member can be read from any member`() throws {
    let cluster = try TestCluster()
    _ = try cluster.awaitLeader()
    for (position, id) in cluster.ids.enumerated() {
      _ = try cluster.put(id, Bytes("key\(position)"), Bytes("from \(id)"))
    }
    for id in cluster.ids {
      for position in 0..<3 {
        let value = try cluster.value(id, Bytes("key\(position)"))
        #expect(value == Bytes("from \(cluster.ids[position])"))
      }
    }
  }

  @Test func `writes that arrive together become one entry and one log write`() throws {
    let cluster = try TestCluster(1)
    let id = try cluster.awaitLeader()
    cluster.advance(.seconds(1))
    let before = try cluster.stats(id).lastIndex
    let writes = try cluster.node(id).diskWrites
    let origins = (0..<100).map { _ in cluster.newOrigin() }
    let items = origins.enumerated().map { number, origin in
      ClientEvent.request(
        origin, .put, nil, body: PutRequest(key: Bytes("k\(number)"), value: "v").encoded)
    }
    cluster.step(id, clients: items)
    cluster.settle()
    for origin in origins { #expect(cluster.responses[origin]?.end == .ok) }
    #expect(try cluster.stats(id).lastIndex.value == before.value + 1)
    #expect(try cluster.node(id).diskWrites == writes + 1)
  }

  @Test func `a transaction compares and writes, and a read-only one does not enter the log`()
    throws
  {
    let cluster = try TestCluster()
    let leader = try cluster.awaitLeader()
    _ = try cluster.put(leader, "a", "1")
    cluster.advance(.seconds(1))
    let before = try cluster.stats(leader).lastIndex
    var range = RequestOp()
    range.request = .range(RangeRequest(key: "a"))
    let read: TxnResponse = try cluster.call(
      leader, .transaction, TxnRequest(compare: [], success: [range], failure: []))
    #expect(read.succeeded)
    #expect(try cluster.stats(leader).lastIndex == before)
    var compare = Compare()
    compare.key = "a"
    compare.target = .value
    compare.targetUnion = .value("1")
    var put = RequestOp()
    put.request = .put(PutRequest(key: "a", value: "2"))
    let follower = try #require(cluster.ids.first { $0 != leader })
    let write: TxnResponse = try cluster.call(
      follower, .transaction, TxnRequest(compare: [compare], success: [put], failure: []))
    #expect(write.succeeded)
    #expect(try cluster.value(leader, "a") == "2")
  }

  @Test func `requests that etcd rejects are rejected before they are proposed`() throws {
    let cluster = try TestCluster(1)
    let id = try cluster.awaitLeader()
    cluster.advance(.seconds(1))
    let before = try cluster.stats(id).lastIndex
    #expect(throws: EtcdStatus.keyNotProvided) { _ = try cluster.put(id, "", "x") }
    let big = Bytes([UInt8](repeating: 1, count: 1 << 18))
    #expect(throws: EtcdStatus.requestTooLarge) { _ = try cluster.put(id, "k", big) }
    #expect(throws: EtcdStatus.leaseTTLTooLarge) {
      let _: LeaseGrantResponse = try cluster.call(
        id, .leaseGrant, LeaseGrantRequest(ttl: 9_000_000_001, id: 0))
    }
    #expect(try cluster.stats(id).lastIndex == before)
  }

  @Test func `without a leader, a write times out after 5 s plus two election timeouts`() throws {
    let cluster = try TestCluster()
    let leader = try cluster.awaitLeader()
    let follower = try #require(cluster.ids.first { $0 != leader })
    cluster.partitioned = Set(cluster.ids)
    cluster.advance(.seconds(5))
    let origin = cluster.send(follower, .put, PutRequest(key: "a", value: "1"))
    let read = cluster.send(follower, .range, RangeRequest(key: "a"))
    let serializable = cluster.send(
      follower, .range, RangeRequest(key: "a", serializable: true))
    cluster.settle()
    #expect(cluster.responses[serializable]?.end == .ok)
    cluster.advance(.milliseconds(6900))
    #expect(cluster.responses[origin] == nil)
    cluster.advance(.milliseconds(200))
    #expect(cluster.responses[origin]?.end == .timedOut)
    #expect(cluster.responses[read]?.end == .timedOut)
  }

  @Test func `a write that waited for a leader is proposed once there is one`() throws {
    let cluster = try TestCluster()
    let leader = try cluster.awaitLeader()
    let follower = try #require(cluster.ids.first { $0 != leader })
    cluster.partitioned = [leader]
    cluster.advance(until: { (try? cluster.stats(follower).leader) != leader }, "leader lost")
    let origin = cluster.send(follower, .put, PutRequest(key: "late", value: "1"))
    cluster.advance(until: { cluster.responses[origin]?.end == .ok }, "the write is answered")
    #expect(try cluster.value(follower, "late") == "1")
  }

  @Test func `members are listed with their published names and URLs`() throws {
    let cluster = try TestCluster()
    let leader = try cluster.awaitLeader()
    cluster.advance(.seconds(1))
    let list: MemberListResponse = try cluster.call(
      leader, .memberList, MemberListRequest(linearizable: true))
    #expect(list.members.map(\.id) == cluster.ids.map(\.value))
    #expect(list.members.map(\.name) == cluster.ids.map { "m\($0)" })
    #expect(list.members.map(\.peerURLs) == cluster.ids.map { ["http://127.0.0.1:\($0.value)"] })
    #expect(
      list.members.map(\.clientURLs) == cluster.ids.map { ["http://127.0.0.1:\($0.value + 1)"] })
    #expect(list.header?.revision == 0)
  }

  @Test func `status names the leader, the term and the version`() throws {
    let cluster = try TestCluster()
    let leader = try cluster.awaitLeader()
    for id in cluster.ids {
      let status: StatusResponse = try cluster.call(id, .status, StatusRequest())
      #expect(status.leader == leader.value)
      #expect(status.version == "3.6.13")
      #expect(status.raftTerm == (try cluster.stats(leader).term.value))
      #expect(status.errors.isEmpty)
    }
  }

  @Test func `an idle cluster neither writes nor reads`() throws {
    let cluster = try TestCluster()
    let leader = try cluster.awaitLeader()
    let _: LeaseGrantResponse = try cluster.call(
      leader, .leaseGrant, LeaseGrantRequest(ttl: 3600, id: 7))
    cluster.advance(.seconds(2))
    let before = try cluster.ids.map { try cluster.node($0).diskWrites }
    let ranges = try cluster.ids.map { try cluster.stats($0).counters.ranges }
    cluster.advance(.seconds(60))
    #expect(try cluster.ids.map { try cluster.node($0).diskWrites } == before)
    #expect(try cluster.ids.map { try cluster.stats($0).counters.ranges } == ranges)
  }

  @Test func `the same events produce the same effects`() throws {
    func run() throws -> UInt32 {
      let cluster = try TestCluster(3, seed: 99)
      let leader = try cluster.awaitLeader()
      for number in 0..<20 {
        _ = try cluster.put(cluster.ids[number % 3], Bytes("k\(number)"), "v")
      }
      let _: LeaseGrantResponse = try cluster.call(
        leader, .leaseGrant, LeaseGrantRequest(ttl: 3, id: 0))
      cluster.advance(.seconds(5))
      return cluster.trace.value
    }
    #expect(try run() == run())
  }

  @Test func `requests beyond the pending limit are rejected immediately`() throws {
    let cluster = try TestCluster(3) { $0.limits.requestsPendingMax = 10 }
    let leader = try cluster.awaitLeader()
    cluster.advance(.seconds(1))
    cluster.partitioned = Set(cluster.ids)
    let origins = (0..<12).map { _ in
      cluster.send(leader, .put, PutRequest(key: "k", value: "v"))
    }
    let ends = origins.map { cluster.responses[$0]?.end }
    #expect(ends.prefix(10).allSatisfy { $0 == nil })
    #expect(ends.suffix(2).allSatisfy { $0 == .tooManyRequests })
  }
}
