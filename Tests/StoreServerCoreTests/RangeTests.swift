import Base
import EtcdAPI
import KVStore
import Protobuf
import Raft
import Testing
import WAL

@testable import StoreServerCore

@Suite struct `Large ranges that are processed incrementally` {
  private func filled(
    keys: Int = 3000, _ change: (inout MemberLimits) -> Void = { _ in }
  ) throws -> (cluster: TestCluster, id: NodeID) {
    let cluster = try TestCluster(1) { configuration in
      configuration.limits.readBytesPerStep = 16 << 10
      change(&configuration.limits)
    }
    let id = try cluster.awaitLeader()
    for start in stride(from: 0, to: keys, by: 100) {
      let items = (start..<start + 100).map { number in
        ClientEvent.request(
          cluster.newOrigin(), .put, nil,
          body: PutRequest(key: Bytes("k\(10_000 + number)"), value: Bytes("v\(number)")).encoded)
      }
      cluster.step(id, clients: items)
      cluster.settle()
    }
    return (cluster, id)
  }

  private func everything(limit: Int64 = 0) -> RangeRequest {
    RangeRequest(key: "k", rangeEnd: "l", limit: limit)
  }

  @Test func `a long range is complete, ordered and at one revision despite concurrent writes`()
    throws
  {
    let (cluster, id) = try filled(keys: 20_000)
    let revision = try cluster.stats(id).revision
    let origin = cluster.send(id, .range, everything())
    #expect(cluster.responses[origin] == nil)
    // Writes and another read complete first, without waiting for the range.
    _ = cluster.send(id, .put, PutRequest(key: "k10001", value: "changed"))
    var delete = DeleteRangeRequest()
    delete.key = "k12"
    delete.rangeEnd = "k13"
    _ = cluster.send(id, .deleteRange, delete)
    var compact = CompactionRequest()
    compact.revision = revision + 1
    cluster.settle(rounds: 2)
    _ = cluster.send(id, .compact, compact)
    cluster.settle()
    let answer = try #require(cluster.responses[origin])
    #expect(answer.end == .ok)
    let response = try RangeResponse(decoding: try #require(answer.messages.first))
    #expect(response.header?.revision == revision)
    #expect(response.count == 20_000)
    #expect(response.kvs.map(\.key) == (0..<20_000).map { Bytes("k\(10_000 + $0)") })
    #expect(response.kvs.map(\.value) == (0..<20_000).map { Bytes("v\($0)") })
  }

  @Test func `other requests are served while a long range is being read`() throws {
    let (cluster, id) = try filled(keys: 20_000)
    let long = (0..<6).map { _ in cluster.send(id, .range, everything()) }
    let short = cluster.send(id, .range, RangeRequest(key: "k10007"))
    #expect(cluster.responses[short]?.end == .ok)
    #expect(long.allSatisfy { cluster.responses[$0]?.end == nil })
    cluster.settle()
    for origin in long {
      let messages = try #require(cluster.responses[origin]).decoded(RangeResponse.self)
      #expect(messages.map(\.count) == [20_000])
    }
  }

  @Test func `a long response is written no faster than its client reads it`() throws {
    let (cluster, id) = try filled()
    let origin = cluster.send(id, .range, everything())
    while cluster.responses[origin] == nil { cluster.step(id, .resume) }
    cluster.step(id, clients: [.congested(origin)])
    cluster.settle()
    let sent = try #require(cluster.responses[origin]?.messages.first).count
    #expect(sent < 8 << 10 && cluster.responses[origin]?.end == nil)
    cluster.step(id, clients: [.writable(origin)])
    cluster.settle()
    #expect(try cluster.responses[origin]?.decoded(RangeResponse.self).first?.kvs.count == 3000)
  }

  @Test func `waiting ranges count toward the limit on pending requests`() throws {
    let (cluster, id) = try filled { $0.requestsPendingMax = 120 }
    var origins: [RequestOrigin] = []
    for _ in 0..<200 { origins.append(cluster.send(id, .range, everything())) }
    cluster.settle()
    let ends = origins.map { cluster.responses[$0]?.end }
    #expect(Set(ends) == [.ok, .tooManyRequests])
    #expect(ends.prefix(120).allSatisfy { $0 == .ok })
  }

  @Test func `sorted or filtered ranges are also read incrementally`() throws {
    let (cluster, id) = try filled(keys: 20_000)
    var (last, recent) = (everything(limit: 1), everything())
    (last.sortOrder, last.sortTarget) = (.descend, .value)
    recent.minModRevision = try cluster.stats(id).revision
    let origins = [last, recent].map { cluster.send(id, .range, $0) }
    #expect(origins.allSatisfy { cluster.responses[$0] == nil })
    cluster.settle()
    let found = try origins.flatMap {
      try #require(cluster.responses[$0]).decoded(RangeResponse.self)
    }
    #expect(found.map { $0.kvs.map(\.value) } == [["v9999"], ["v19999"]])
  }

  @Test func `a range with a small limit is served while long ranges are waiting`() throws {
    let (cluster, id) = try filled()
    let long = (0..<8).map { _ in cluster.send(id, .range, everything()) }
    var page = everything(limit: 500)
    page.rangeEnd = "k10600"
    let origin = cluster.send(id, .range, page)
    while cluster.responses[origin]?.end == nil { cluster.settle(rounds: 1) }
    #expect(long.allSatisfy { cluster.responses[$0]?.end == nil })
  }

  @Test func `a large range is deleted incrementally, and no client sees a partial deletion`()
    throws
  {
    let (cluster, id) = try filled { $0.deletedKeysPerStep = 100 }
    let revision = try cluster.stats(id).revision
    let deletion = cluster.send(id, .deleteRange, DeleteRangeRequest(key: "k", rangeEnd: "l"))
    while try cluster.stats(id).keys == 3000 { cluster.settle(rounds: 1) }
    try #require(cluster.stats(id).keys > 2500)
    let create = WatchCreateRequest(key: "k", rangeEnd: "l")
    let watch = cluster.send(id, .watch, WatchRequest(requestUnion: .create(create)))
    let read = cluster.send(id, .range, RangeRequest(key: "k", rangeEnd: "l", serializable: true))
    cluster.settle()
    #expect(
      try cluster.responses[deletion]?.decoded(DeleteRangeResponse.self).first?.deleted == 3000)
    let found = try #require(cluster.responses[read]?.decoded(RangeResponse.self).first)
    #expect(found.count == 0 && found.header?.revision == revision + 1)
    #expect(
      try cluster.responses[watch]?.decoded(WatchResponse.self).map(\.events.count) == [0, 3000])
  }

  @Test func `a hash is computed incrementally, over the state at its start`() throws {
    let (cluster, id) = try filled(keys: 20_000)
    let expected: HashKVResponse = try cluster.call(id, .hashKV, HashKVRequest())
    let origin = cluster.send(id, .hashKV, HashKVRequest())
    #expect(cluster.responses[origin] == nil)
    _ = try cluster.put(id, "k29999", "changed")
    #expect(try cluster.responses[origin]?.decoded() == [expected])
  }

  @Test func `a long range ends when its client disconnects`() throws {
    let (cluster, id) = try filled(keys: 20_000)
    let origins = (0..<6).map { _ in cluster.send(id, .range, everything(limit: 19_900)) }
    cluster.step(id, clients: [.closed(origins[1]), .closed(origins[5])])
    cluster.settle()
    for (position, origin) in origins.enumerated() {
      #expect((cluster.responses[origin] == nil) == [1, 5].contains(position))
    }
    let more = try #require(cluster.responses[origins[0]]).decoded(RangeResponse.self)
    #expect(more.map(\.more) == [true])
    #expect(more.map(\.kvs.count) == [19_900])
    #expect(more.map(\.count) == [20_000])
  }
}
