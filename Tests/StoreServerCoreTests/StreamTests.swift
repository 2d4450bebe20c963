import Base
import EtcdAPI
import KVStore
import Protobuf
import Raft
import Testing
import WAL

@testable import StoreServerCore

@Suite struct `Client streams` {
  private func create(
    _ key: Bytes, _ change: (inout WatchCreateRequest) -> Void = { _ in }
  ) -> WatchRequest {
    var create = WatchCreateRequest()
    create.key = key
    change(&create)
    return WatchRequest(requestUnion: .create(create))
  }

  private func events(_ cluster: TestCluster, _ origin: RequestOrigin) throws -> [Event] {
    try cluster.responses[origin, default: CallResponses()].decoded(WatchResponse.self).flatMap(
      \.events)
  }

  @Test func `a watch on a follower gets its creation response, then other members' writes`() throws
  {
    let cluster = try TestCluster()
    let leader = try cluster.awaitLeader()
    let follower = try #require(cluster.ids.first { $0 != leader })
    let origin = cluster.send(follower, .watch, create("a"))
    cluster.settle()
    _ = try cluster.put(leader, "a", "1")
    _ = try cluster.put(leader, "b", "2")
    _ = try cluster.put(leader, "a", "3")
    let responses = try #require(cluster.responses[origin]).decoded(WatchResponse.self)
    #expect(responses.first?.created == true)
    #expect(responses.dropFirst().flatMap(\.events).compactMap(\.kv?.value) == ["1", "3"])
    #expect(responses.last?.header?.memberID == follower.value)
  }

  @Test func `a congested watch gets its events later, and a closed watch gets none`() throws {
    let cluster = try TestCluster(1)
    let id = try cluster.awaitLeader()
    let slow = cluster.send(id, .watch, create("a"))
    let closedWatch = cluster.send(id, .watch, create("a"))
    cluster.settle()
    cluster.step(id, clients: [.congested(slow), .closed(closedWatch)])
    _ = try cluster.put(id, "a", "1")
    #expect(try events(cluster, slow).isEmpty)
    #expect(try events(cluster, closedWatch).isEmpty)
    cluster.step(id, clients: [.writable(slow)])
    cluster.settle()
    #expect(try events(cluster, slow).compactMap(\.kv?.value) == ["1"])
    #expect(try cluster.stats(id).watchStreams == 1)
  }

  @Test func `a stream that closes with many pending events leaves no backlog`() throws {
    let cluster = try TestCluster(1) { $0.limits.watchBytesPerStep = 256 }
    let id = try cluster.awaitLeader()
    let origin = cluster.send(id, .watch, create("a") { $0.rangeEnd = "b" })
    cluster.settle()
    let value = Bytes([UInt8](repeating: 1, count: 4000))
    let puts = (0..<200).map { number in
      ClientEvent.request(
        cluster.newOrigin(), .put, nil,
        body: PutRequest(key: Bytes("a\(number)"), value: value).encoded)
    }
    cluster.step(id, clients: [.congested(origin)])
    cluster.step(id, clients: puts)
    cluster.settle()
    cluster.step(id, clients: [.writable(origin)])
    #expect(cluster.nodes[id]?.member?.hasBacklog == true)
    cluster.step(id, clients: [.closed(origin)])
    #expect(cluster.nodes[id]?.member?.hasBacklog == false)
    #expect(try events(cluster, origin).count < 200)
  }

  @Test func `a lease can be renewed through any member, which returns its TTL`() throws {
    let cluster = try TestCluster()
    let leader = try cluster.awaitLeader()
    let follower = try #require(cluster.ids.first { $0 != leader })
    let grant: LeaseGrantResponse = try cluster.call(
      follower, .leaseGrant, LeaseGrantRequest(ttl: 5, id: 0))
    #expect(grant.id > 0)
    #expect(grant.ttl == 5)
    _ = try cluster.put(leader, "leased", "x", lease: grant.id)
    let stream = cluster.newOrigin()
    for _ in 0..<10 {
      cluster.send(follower, .leaseKeepAlive, LeaseKeepAliveRequest(id: grant.id), on: stream)
      cluster.advance(.seconds(2))
    }
    let responses = try #require(cluster.responses[stream])
    #expect(
      try responses.decoded(LeaseKeepAliveResponse.self).map(\.ttl)
        == Array(repeating: 5, count: 10))
    #expect(try cluster.value(leader, "leased") == "x")
    cluster.step(follower, clients: [.halfClosed(stream, .leaseKeepAlive)])
    #expect(cluster.responses[stream]?.end == .ok)
    let left: LeaseTimeToLiveResponse = try cluster.call(
      follower, .leaseTimeToLive, LeaseTimeToLiveRequest(id: grant.id, keys: true))
    #expect((2...3).contains(left.ttl))
    #expect(left.grantedTTL == 5)
    #expect(left.keys == ["leased"])
  }

  @Test func `a half-close before the first message ends a keep-alive but not a watch`() throws {
    let cluster = try TestCluster()
    let leader = try cluster.awaitLeader()
    let (keepAlive, watch) = (cluster.newOrigin(), cluster.newOrigin())
    cluster.step(
      leader, clients: [.halfClosed(keepAlive, .leaseKeepAlive), .halfClosed(watch, .watch)])
    #expect(cluster.responses[keepAlive]?.end == .ok)
    #expect(cluster.responses[watch]?.end == nil)
  }

  @Test func `a lease expires after its TTL and not before, also across a leader change`() throws {
    let cluster = try TestCluster()
    let leader = try cluster.awaitLeader()
    let _: LeaseGrantResponse = try cluster.call(
      leader, .leaseGrant, LeaseGrantRequest(ttl: 5, id: 77))
    _ = try cluster.put(leader, "leased", "x", lease: 77)
    let other = try #require(cluster.ids.first { $0 != leader })
    let watch = cluster.send(other, .watch, create("leased") { $0.prevKv = true })
    cluster.advance(.seconds(4))
    #expect(try events(cluster, watch).isEmpty)
    cluster.step(leader, .transferLeadership)
    cluster.settle()
    #expect(cluster.leader != leader)
    for id in cluster.ids {
      let left: LeaseTimeToLiveResponse = try cluster.call(
        id, .leaseTimeToLive, LeaseTimeToLiveRequest(id: 77))
      #expect((4...5).contains(left.ttl))
    }
    cluster.advance(.milliseconds(900))
    #expect(try events(cluster, watch).isEmpty)
    // The new leader counts from the last batch that was applied, which was the put.
    cluster.advance(.seconds(5))
    let ended = try events(cluster, watch)
    #expect(ended.map(\.type) == [.delete])
    #expect(ended.first?.prevKv?.value == "x")
    #expect(try cluster.value(leader, "leased") == nil)
  }

  @Test func `renewing an unknown lease returns a zero TTL, and a short TTL is raised`() throws {
    let cluster = try TestCluster(1)
    let id = try cluster.awaitLeader()
    let stream = cluster.send(id, .leaseKeepAlive, LeaseKeepAliveRequest(id: 4711))
    cluster.settle()
    let responses = try #require(cluster.responses[stream]).decoded(LeaseKeepAliveResponse.self)
    #expect(responses.map(\.ttl) == [0])
    let grant: LeaseGrantResponse = try cluster.call(
      id, .leaseGrant, LeaseGrantRequest(ttl: -5, id: 1))
    #expect(grant.ttl == 2)
  }
}

@Suite struct `Limits of the store` {
  @Test func `over its quota the store rejects puts, raises NOSPACE and allows deletes`() throws {
    let cluster = try TestCluster(3) { configuration in
      configuration.limits.quotaBytes = 300 << 10
      configuration.keySpace = KeySpaceConfiguration(segmentBytes: 32 << 10)
    }
    let leader = try cluster.awaitLeader()
    var rejection: EtcdStatus?
    for number in 0..<1000 where rejection == nil {
      do {
        _ = try cluster.put(
          leader, Bytes("k\(number % 10)"), Bytes([UInt8](repeating: 1, count: 2000)))
      } catch let error as EtcdStatus {
        rejection = error
      }
    }
    #expect(rejection == .noSpace)
    // No tick has passed, but the rejected client must see the alarm on every member.
    var get = AlarmRequest()
    get.action = .get
    let raised: AlarmResponse = try cluster.call(cluster.ids[0], .alarm, get)
    #expect(raised.alarms == [AlarmMember(memberID: leader.value, alarm: .nospace)])
    #expect(throws: EtcdStatus.noSpace) { _ = try cluster.put(leader, "other", "x") }
    // Deleting and compacting free space, and then the leader clears the alarm.
    var delete = DeleteRangeRequest()
    delete.key = "k"
    delete.rangeEnd = "l"
    let deleted: DeleteRangeResponse = try cluster.call(leader, .deleteRange, delete)
    #expect(deleted.deleted == 10)
    var compact = CompactionRequest()
    compact.revision = try cluster.stats(leader).revision
    let _: CompactionResponse = try cluster.call(leader, .compact, compact)
    cluster.settle()
    cluster.advance(.milliseconds(200))
    _ = try cluster.put(leader, "other", "x")
    #expect(try cluster.value(leader, "other") == "x")
  }
}

@Suite struct `Initial certificate roles` {
  private let document: Bytes = """
    {"roles":[{"name":"node","permissions":[
    {"key":"/nodes/{cn}/","prefix":true,"access":"readwrite"}]}]}
    """
  private let root = ClientIdentity(commonName: "admin", organizations: ["root"])
  private let node = ClientIdentity(commonName: "n1", organizations: ["node"])

  @Test func `no request is served before the roles are applied`() throws {
    let cluster = try TestCluster(3) { $0.certificateRoles = document }
    #expect(throws: EtcdStatus.noLeader) {
      let _: RangeResponse = try cluster.call(
        cluster.ids[0], .range, RangeRequest(key: "a", serializable: true))
    }
    _ = try cluster.awaitLeader()
    cluster.advance(.seconds(1))
    #expect(throws: EtcdStatus.permissionDenied) { _ = try cluster.put(cluster.ids[0], "a", "1") }
    for id in cluster.ids {
      let _: PutResponse = try cluster.call(
        id, .put, PutRequest(key: "/nodes/n1/x", value: "1"), as: node)
      #expect(throws: EtcdStatus.permissionDenied) {
        let _: PutResponse = try cluster.call(
          id, .put, PutRequest(key: "/nodes/n10/x", value: "1"), as: node)
      }
    }
    let roles: CertificateRolesGetResponse = try cluster.call(
      cluster.ids[1], .certificateRolesGet, CertificateRolesGetRequest(), as: root)
    #expect(roles.document == document)
    #expect(roles.revision == 1)
  }

  @Test func `the initial roles are applied even if only one member is configured with them`()
    throws
  {
    for position in 0..<3 {
      let cluster = try TestCluster(3) { configuration in
        if configuration.id == NodeID(0x1001 + UInt64(position)) {
          configuration.certificateRoles = document
        }
      }
      _ = try cluster.awaitLeader()
      cluster.advance(.seconds(5))
      for id in cluster.ids {
        #expect(throws: EtcdStatus.permissionDenied) { _ = try cluster.put(id, "a", "1") }
        let _: PutResponse = try cluster.call(
          id, .put, PutRequest(key: "/nodes/n1/x", value: "1"), as: node)
      }
    }
  }
}
