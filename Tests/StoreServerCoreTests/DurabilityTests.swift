import Base
import EtcdAPI
import KVStore
import Protobuf
import Raft
import Testing
import WAL

@testable import StoreServerCore

/// Lowers the limits so that a few hundred writes cause checkpoints, sealed segments and log
/// compaction.
func smallCheckpoints(_ configuration: inout MemberConfiguration) {
  configuration.limits.checkpointLogBytes = 64 << 10
  configuration.limits.checkpointWriteBytes = 8 << 10
  configuration.limits.snapshotChunkBytes = 4 << 10
  configuration.limits.snapshotChunksInFlight = 2
  configuration.keySpace = KeySpaceConfiguration(segmentBytes: 32 << 10)
  configuration.logTailBytesMax = 4 << 10
  configuration.logCatchUpBytesMax = 0
}

@Suite struct `Member restarts` {
  @Test func `all acknowledged writes survive a restart of all members`() throws {
    let cluster = try TestCluster()
    var random = PRNG(seed: 1)
    let leader = try cluster.awaitLeader()
    for number in 0..<50 {
      _ = try cluster.put(cluster.ids[number % 3], Bytes("k\(number)"), Bytes("v\(number)"))
    }
    let revision = try cluster.stats(leader).revision
    for id in cluster.ids { try cluster.kill(id, losingPower: &random) }
    for id in cluster.ids { try cluster.start(id) }
    _ = try cluster.awaitLeader()
    for id in cluster.ids {
      for number in 0..<50 {
        #expect(try cluster.value(id, Bytes("k\(number)")) == Bytes("v\(number)"))
      }
      #expect(try cluster.stats(id).revision == revision)
    }
  }

  @Test(arguments: 0..<12)
  func `acknowledged writes survive a power loss at any moment`(seed: Int) throws {
    let cluster = try TestCluster(3, seed: UInt64(seed), smallCheckpoints)
    var random = PRNG(seed: UInt64(seed))
    _ = try cluster.awaitLeader()
    var acknowledged: [Bytes: Bytes] = [:]
    for round in 0..<6 {
      var sent: [(origin: RequestOrigin, key: Bytes, value: Bytes)] = []
      for number in 0..<40 {
        let key = Bytes("k\(random.randomBelow(60))-\(round)-\(number)")
        let value = Bytes([UInt8](repeating: UInt8(number), count: random.randomBelow(900)))
        let id = cluster.ids[random.randomBelow(3)]
        sent.append((cluster.send(id, .put, PutRequest(key: key, value: value)), key, value))
        if random.randomBool(Probability(1, in: 2)) { cluster.settle() }
      }
      let victim = cluster.ids[random.randomBelow(3)]
      try cluster.kill(victim, losingPower: &random)
      cluster.settle()
      cluster.advance(.seconds(random.randomBelow(3)))
      for write in sent where cluster.responses[write.origin]?.end == .ok {
        acknowledged[write.key] = write.value
      }
      try cluster.start(victim)
      cluster.advance(.seconds(3))
    }
    _ = try cluster.awaitLeader()
    #expect(acknowledged.count > 50)
    for id in cluster.ids {
      for (key, value) in acknowledged { #expect(try cluster.value(id, key) == value) }
    }
    let hashes = try cluster.ids.map { id -> UInt32 in
      let response: HashKVResponse = try cluster.call(id, .hashKV, HashKVRequest())
      return response.hash
    }
    #expect(Set(hashes).count == 1)
  }

  @Test func `a checkpoint releases the log, and a restart continues from it`() throws {
    let cluster = try TestCluster(1, smallCheckpoints)
    let id = try cluster.awaitLeader()
    for number in 0..<300 {
      _ = try cluster.put(
        id, Bytes("k\(number % 40)"), Bytes([UInt8](repeating: UInt8(number % 251), count: 900)))
    }
    cluster.settle()
    let node = try cluster.node(id)
    let checkpoints = node.reports.filter { if case .checkpointed = $0 { true } else { false } }
    #expect(checkpoints.count >= 3)
    #expect(try node.disk.list("checkpoint").contains { $0.hasSuffix(".segment") })
    let revision = try cluster.stats(id).revision
    var random = PRNG(seed: 3)
    try cluster.kill(id, losingPower: &random)
    try cluster.start(id)
    _ = try cluster.awaitLeader()
    #expect(try cluster.stats(id).revision == revision)
    for number in 260..<300 {
      #expect(
        try cluster.value(id, Bytes("k\(number % 40)"))
          == Bytes([UInt8](repeating: UInt8(number % 251), count: 900)))
    }
    // Files that no checkpoint lists are deleted.
    let named = Set(try cluster.storedSegments(id).map(\.fileName))
    let files = try node.disk.list("checkpoint").filter { $0.hasSuffix(".segment") }
    #expect(Set(files) == named)
  }

  @Test func `a member with memory-mapped segments keeps working and serves a snapshot`() throws {
    let cluster = try TestCluster(3, smallCheckpoints)
    let leader = try cluster.awaitLeader()
    let behind = try #require(cluster.ids.first { $0 != leader })
    cluster.advance(.seconds(1))
    cluster.partitioned = [behind]
    let node = try cluster.node(leader)
    var mapped = 0
    for number in 0..<400 {
      _ = try cluster.put(
        leader, Bytes("k\(number % 90)"), Bytes([UInt8](repeating: UInt8(number % 251), count: 900))
      )
      for (segment, file) in node.member?.mappableSegments ?? [] {
        let bytes = try node.disk.read(file, offset: 0, count: 1 << 20)
        let isTaken = node.member?.mapSegment(segment, to: MappedCopy(bytes))
        #expect(isTaken == true)
        mapped += 1
      }
      node.member?.releaseMappedPages()
    }
    #expect(mapped > 5)
    #expect(node.member?.mappableSegments.isEmpty == true)
    cluster.partitioned = []
    let other = try cluster.node(behind)
    cluster.advance(
      until: {
        other.reports.contains { if case .snapshotInstalled = $0 { true } else { false } }
      }, "a snapshot is installed")
    cluster.advance(.seconds(2))
    for number in 310..<400 {
      for id in [leader, behind] {
        let found = try cluster.get(id, Bytes("k\(number % 90)"), serializable: true).kvs.first
        #expect(found?.value == Bytes([UInt8](repeating: UInt8(number % 251), count: 900)))
      }
    }
  }

  @Test func `a member that fell far behind receives a snapshot`() throws {
    let cluster = try TestCluster(3, smallCheckpoints)
    let leader = try cluster.awaitLeader()
    let behind = try #require(cluster.ids.first { $0 != leader })
    _ = try cluster.put(behind, "before", "1")
    let origin = cluster.newOrigin()
    var create = WatchCreateRequest()
    create.key = "watched"
    cluster.send(behind, .watch, WatchRequest(requestUnion: .create(create)), on: origin)
    cluster.settle()
    cluster.partitioned = [behind]
    for number in 0..<400 {
      _ = try cluster.put(
        leader, Bytes("k\(number)"), Bytes([UInt8](repeating: UInt8(number % 251), count: 900)))
      if number % 100 == 0 { _ = try cluster.put(leader, "watched", Bytes("\(number)")) }
    }
    cluster.partitioned = []
    let node = try cluster.node(behind)
    cluster.advance(
      until: {
        node.reports.contains { if case .snapshotInstalled = $0 { true } else { false } }
      }, "a snapshot is installed")
    cluster.advance(.seconds(2))
    for number in stride(from: 0, to: 400, by: 37) {
      let value = try cluster.get(behind, Bytes("k\(number)"), serializable: true).kvs.first?.value
      #expect(value == Bytes([UInt8](repeating: UInt8(number % 251), count: 900)))
    }
    // The watch saw every change, although the member did not apply them individually.
    let responses = try #require(cluster.responses[origin]).decoded(WatchResponse.self)
    #expect(responses.flatMap(\.events).compactMap(\.kv?.value) == ["0", "100", "200", "300"])
    // The installed snapshot is durable.
    var random = PRNG(seed: 5)
    let revision = try cluster.stats(behind).revision
    try cluster.kill(behind, losingPower: &random)
    try cluster.start(behind)
    #expect(try cluster.stats(behind).revision > 300)
    cluster.advance(.seconds(3))
    #expect(try cluster.stats(behind).revision == revision)
  }

  @Test func `a snapshot transfer continues after the sender is replaced`() throws {
    let cluster = try TestCluster(3, smallCheckpoints)
    let leader = try cluster.awaitLeader()
    let behind = try #require(cluster.ids.first { $0 != leader })
    cluster.partitioned = [behind]
    for number in 0..<400 {
      _ = try cluster.put(
        leader, Bytes("k\(number)"), Bytes([UInt8](repeating: UInt8(number % 251), count: 900)))
    }
    cluster.partitioned = []
    // Some frames are delivered, then the leader is killed during the transfer.
    cluster.advance(
      until: { cluster.isReceivingSnapshot(behind) }, "a snapshot is on its way", settling: 3)
    var random = PRNG(seed: 8)
    try cluster.kill(leader, losingPower: &random)
    cluster.advance(.seconds(20))
    #expect(
      try cluster.get(behind, "k399", serializable: true).kvs.first?.value
        == Bytes([UInt8](repeating: UInt8(399 % 251), count: 900)))
  }
}

@Suite struct `Disk failures` {
  @Test func `a failed write stops the member, and the others continue`() throws {
    let cluster = try TestCluster()
    let leader = try cluster.awaitLeader()
    cluster.advance(.seconds(1))
    try cluster.node(leader).disk.operationsLeft = 1
    let origin = cluster.send(leader, .put, PutRequest(key: "a", value: "1"))
    cluster.settle()
    let node = try cluster.node(leader)
    #expect(node.stopped == .disk(.failed("disk", errno: 5)))
    // The member acknowledged nothing, and emits no further effects.
    cluster.step(leader, .tick)
    for id in cluster.ids where id != leader { cluster.step(id, .disconnected(leader)) }
    node.member = nil
    cluster.advance(until: { cluster.leader != nil }, "another leader")
    let other = try #require(cluster.leader)
    _ = try cluster.put(other, "b", "2")
    #expect(try cluster.value(other, "b") == "2")
    // The write was replicated before the local disk write, so it may or may not be committed.
    if cluster.responses[origin]?.end == .ok { #expect(try cluster.value(other, "a") == "1") }
  }

  @Test func `a stalled disk does not delay writes that the other members can commit`() throws {
    let cluster = try TestCluster()
    let leader = try cluster.awaitLeader()
    cluster.advance(.seconds(1))
    try cluster.node(leader).isDiskStalled = true
    let origin = cluster.send(leader, .put, PutRequest(key: "a", value: "1"))
    cluster.settle()
    #expect(cluster.responses[origin]?.end == .ok)
    try cluster.node(leader).isDiskStalled = false
    cluster.settle()
    #expect(try cluster.value(leader, "a") == "1")
  }
}

@Suite struct `Data directories` {
  private func expect(
    _ expected: MemberError, _ change: (TestNode) throws -> MemberConfiguration
  ) throws {
    let cluster = try TestCluster(1)
    let id = try cluster.awaitLeader()
    _ = try cluster.put(id, "a", "1")
    let node = try cluster.node(id)
    node.member = nil
    let configuration = try change(node)
    let before = node.disk.contents
    #expect(throws: expected) {
      _ = try StoreMember.recover(
        configuration, disk: node.disk, time: cluster.time, seed: 9, mark: nil)
    }
    #expect(node.disk.contents == before)
  }

  @Test func `the directory of another cluster is rejected`() throws {
    try expect(.otherCluster(found: 0xC1, expected: 0xC2)) { node in
      var configuration = node.configuration
      configuration.clusterID = 0xC2
      return configuration
    }
  }

  @Test func `the directory of another member is rejected`() throws {
    try expect(.otherMember(found: NodeID(0x1001), expected: NodeID(0x1002))) { node in
      MemberConfiguration(
        id: NodeID(0x1002), clusterID: 0xC1,
        initialMembers: [
          MemberConfiguration.InitialMember(id: NodeID(0x1002), name: "b", peerURLs: [])
        ])
    }
  }

  @Test func `a member that lost its log does not start with its old ID`() throws {
    try expect(.log(.missing(directory: "wal"))) { node in
      for name in try node.disk.list("wal") {
        try node.disk.perform([.remove(FilePath("wal/" + name))])
      }
      return node.configuration
    }
  }

  @Test func `a directory without its identity file is not treated as new`() throws {
    try expect(.identityLost(remains: "wal/0000000000000001.wal")) { node in
      try node.disk.perform([.remove("member")])
      return node.configuration
    }
  }

  @Test func `a damaged manifest is reported`() throws {
    try expect(.corrupt(file: "checkpoint/manifest", offset: 16)) { node in
      node.disk["checkpoint/manifest"][40] ^= 1
      return node.configuration
    }
  }

  @Test func `a newer format version is rejected`() throws {
    try expect(.unknownVersion(file: "member", version: 2)) { node in
      node.disk["member"][8] = 2
      return node.configuration
    }
  }

  @Test func `a member that lost its entire directory never votes with its old ID`() throws {
    let cluster = try TestCluster()
    _ = try cluster.awaitLeader()
    cluster.advance(.seconds(2))
    var random = PRNG(seed: 2)
    let lost = cluster.ids[2]
    try cluster.kill(lost, losingPower: &random)
    let node = try cluster.node(lost)
    try node.disk.perform(node.disk.contents.keys.sorted().map { .remove(FilePath($0)) })
    try cluster.start(lost)
    cluster.advance(.seconds(2))
    #expect(node.stopped == .alreadyBootstrapped)
    #expect(node.reports.allSatisfy { if case .roleChanged = $0 { false } else { true } })
    // The other members continue without it.
    let leader = try cluster.awaitLeader()
    _ = try cluster.put(leader, "a", "1")
  }

  @Test func `an interrupted first start is repeated from the beginning`() throws {
    let cluster = try TestCluster(1)
    let configuration = try cluster.node(cluster.ids[0]).configuration
    for count in 0..<25 {
      for seed in 0..<6 {
        let disk = CrashDisk()
        var random = PRNG(seed: UInt64(seed))
        disk.operationsLeft = count
        do throws(MemberError) {
          _ = try StoreMember.recover(
            configuration, disk: disk, time: cluster.time, seed: UInt64(seed), mark: nil)
        } catch {
          #expect(error == .disk(.failed("disk", errno: 5)))
        }
        disk.crash(&random)
        _ = try StoreMember.recover(
          configuration, disk: disk, time: cluster.time, seed: UInt64(seed + 100),
          mark: nil)
      }
    }
  }
}

/// An in-memory stand-in for a mapped file.
private final class MappedCopy: MappedFile {
  let bytes: UnsafeRawBufferPointer

  init(_ content: Bytes) {
    let copy = UnsafeMutableRawBufferPointer.allocate(byteCount: content.count, alignment: 16)
    copy.copyBytes(from: content.array)
    bytes = UnsafeRawBufferPointer(copy)
  }

  deinit { bytes.deallocate() }

  func releasePages() {}
}
