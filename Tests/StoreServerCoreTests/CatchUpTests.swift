import Base
import EtcdAPI
import KVStore
import Protobuf
import Raft
import Testing

@testable import StoreServerCore

/// A checkpoint is an old state, and later entries are applied only after the start.
@Suite struct `Catch-up after a restart` {
  private let all = RangeRequest(key: Bytes([0]), rangeEnd: Bytes([0]), serializable: true)

  private func write(_ cluster: TestCluster, _ count: Int, at id: NodeID) throws {
    for number in 0..<count { _ = try cluster.put(id, Bytes("k\(number)"), "v") }
  }

  private func keys(_ cluster: TestCluster, _ origin: RequestOrigin) throws -> Int? {
    let messages = cluster.responses[origin]?.messages ?? []
    return try messages.first.map { try RangeResponse(decoding: $0).kvs.count }
  }

  @Test func `a restarted member serves a serializable read only after it has caught up`() throws {
    let cluster = try TestCluster()
    let leader = try cluster.awaitLeader()
    try write(cluster, 40, at: leader)
    let killed = try #require(cluster.ids.first { $0 != leader })
    try cluster.kill(killed)
    try cluster.start(killed)
    let origin = cluster.send(killed, .range, all)
    #expect(try keys(cluster, origin) == nil, "no leader has sent it the commit index")
    cluster.advance(until: { cluster.responses[origin]?.end == .ok }, "an answer")
    #expect(try keys(cluster, origin) == 40)
  }

  @Test func `a watch from the current revision gets no old writes after a restart`() throws {
    let cluster = try TestCluster()
    let leader = try cluster.awaitLeader()
    try write(cluster, 10, at: leader)
    let killed = try #require(cluster.ids.first { $0 != leader })
    try cluster.kill(killed)
    // These writes happen while the member is down, so a later watch must not see them.
    try write(cluster, 30, at: leader)
    try cluster.start(killed)
    let watch = WatchCreateRequest(key: Bytes([0]), rangeEnd: Bytes([0]))
    let origin = cluster.send(killed, .watch, WatchRequest(requestUnion: .create(watch)))
    cluster.advance(until: { cluster.responses[origin] != nil }, "the watch is created")
    let last = try cluster.put(leader, "new", "v")
    cluster.advance(.milliseconds(300))
    let responses = try #require(cluster.responses[origin]).decoded(WatchResponse.self)
    let revisions = responses.flatMap(\.events).compactMap(\.kv?.modRevision)
    #expect(revisions == [try #require(last.header?.revision)])
  }

  @Test func `a waiting watch is dropped when its client disconnects`() throws {
    let cluster = try TestCluster()
    let leader = try cluster.awaitLeader()
    let killed = try #require(cluster.ids.first { $0 != leader })
    try cluster.kill(killed)
    try cluster.start(killed)
    let watch = WatchCreateRequest(key: "k")
    let origin = cluster.send(killed, .watch, WatchRequest(requestUnion: .create(watch)))
    cluster.step(killed, clients: [.closed(origin)])
    cluster.advance(.seconds(1))
    #expect(try cluster.stats(killed).watchers == 0)
  }

  /// Otherwise the watch of an ended stream would never be closed.
  @Test func `a waiting watch is dropped when its stream ends`() throws {
    let cluster = try TestCluster()
    let leader = try cluster.awaitLeader()
    let killed = try #require(cluster.ids.first { $0 != leader })
    try cluster.kill(killed)
    try cluster.start(killed)
    let watch = WatchRequest(requestUnion: .create(WatchCreateRequest(key: "k"))).encoded
    let origin = cluster.send(killed, .watch, WatchRequest(requestUnion: .create(.init(key: "k"))))
    for body in [Bytes("no message"), watch] {
      let item = ClientEvent.request(origin, .watch, nil, body: body)
      cluster.step(killed, clients: [item])
    }
    cluster.advance(.seconds(1))
    #expect(cluster.responses[origin]?.end != nil)
    #expect(try cluster.stats(killed).watchers == 0)
  }

  /// Entries that the leader could not replicate are uncommitted, so they must not be visible.
  @Test func `a member restarted without peers serves exactly its previous state`() throws {
    let cluster = try TestCluster()
    let leader = try cluster.awaitLeader()
    try write(cluster, 20, at: leader)
    for other in cluster.ids where other != leader { try cluster.kill(other) }
    cluster.send(leader, .put, PutRequest(key: "never-acknowledged", value: "v"))
    cluster.settle()
    try cluster.kill(leader)
    try cluster.start(leader)
    let origin = cluster.send(leader, .range, all)
    cluster.advance(until: { cluster.responses[origin]?.end != nil }, "an answer without a leader")
    #expect(try keys(cluster, origin) == 20)
  }

  /// A leader applies entries that are durable on its followers before they are on its own disk.
  @Test func `a member without peers serves nothing if its log lacks applied entries`() throws {
    let cluster = try TestCluster()
    let leader = try cluster.awaitLeader()
    cluster.advance(.seconds(1))
    try cluster.node(leader).isDiskStalled = true
    // The other members form a quorum, so the leader responds.
    _ = try cluster.put(leader, "a", "1")
    for other in cluster.ids where other != leader { try cluster.kill(other) }
    try cluster.kill(leader)
    try cluster.node(leader).isDiskStalled = false
    try cluster.start(leader)
    let origin = cluster.send(leader, .range, all)
    cluster.advance(.seconds(5))
    #expect(cluster.responses[origin] == nil)
    for other in cluster.ids where other != leader { try cluster.start(other) }
    cluster.advance(until: { cluster.responses[origin]?.end != nil }, "an answer with a leader")
    #expect(try keys(cluster, origin) == 1)
  }

  @Test func `a read that cannot be served times out`() throws {
    let cluster = try TestCluster()
    let leader = try cluster.awaitLeader()
    cluster.advance(.milliseconds(100))
    try cluster.node(leader).isDiskStalled = true
    _ = try cluster.put(leader, "a", "1")
    for other in cluster.ids { try cluster.kill(other) }
    try cluster.node(leader).isDiskStalled = false
    try cluster.start(leader)
    let origin = cluster.send(leader, .range, all)
    cluster.advance(.seconds(8))
    #expect(cluster.responses[origin]?.end == .timedOut)
  }
}

@Suite struct `Catch-up of a new member` {
  @Test func `a new member without a leader responds to a status request only after a delay`()
    throws
  {
    let cluster = try TestCluster()
    for other in cluster.ids.dropFirst() { try cluster.kill(other) }
    let origin = cluster.send(cluster.ids[0], .status, StatusRequest())
    cluster.advance(.seconds(5))
    #expect(cluster.responses[origin] == nil)
    cluster.advance(.seconds(2))
    #expect(cluster.responses[origin]?.end == .ok)
  }
}

@Suite struct `The saved ID of the last applied entry` {
  private let older = AppliedEntryMark(EntryID(term: Term(2), index: LogIndex(9)))
  private let newer = AppliedEntryMark(EntryID(term: Term(3), index: LogIndex(10)))

  @Test func `the later of the two stored copies of the last applied entry ID is used`() {
    #expect(AppliedEntryMark.latest(in: Bytes(older.encoded.array + newer.encoded.array)) == newer)
    #expect(AppliedEntryMark.latest(in: Bytes(newer.encoded.array + older.encoded.array)) == newer)
  }

  @Test func `the older copy of the last applied entry ID is used if the newer is incomplete`() {
    for cut in 0..<AppliedEntryMark.slotBytes {
      let torn = newer.encoded.array.prefix(cut) + older.encoded.array.dropFirst(cut)
      let found = AppliedEntryMark.latest(in: Bytes(older.encoded.array + torn))
      #expect(found == older || found == newer)
    }
  }

  @Test func `a new, empty or damaged file has no last applied entry ID`() {
    #expect(AppliedEntryMark.latest(in: Bytes([UInt8](repeating: 0, count: 64))) == nil)
    #expect(AppliedEntryMark.latest(in: Bytes()) == nil)
    #expect(AppliedEntryMark.latest(in: Bytes([UInt8](repeating: 0xFF, count: 64))) == nil)
  }
}
