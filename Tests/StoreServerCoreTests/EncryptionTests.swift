import Base
import EtcdAPI
import KVStore
import Testing
import WAL

@testable import StoreServerCore

/// A trivial cipher that lets a test detect which key was used. The real key has its own tests.
private struct ToyKey: EncryptionKey {
  let name: UInt64

  func seal(_ plain: Bytes, context: Bytes) -> Bytes {
    Bytes((context.array + plain.array).map { $0 ^ UInt8(0x80 | name) })
  }

  func open(_ sealed: Bytes, context: Bytes) -> Bytes? {
    let plain = seal(sealed, context: Bytes())
    return plain.hasPrefix(context) ? plain.dropFirst(context.count) : nil
  }
}

@Suite struct `Encryption at rest` {
  private static let secret: Bytes = "the secret of a client"
  private static let keys = [nil, ToyKey(name: 1), ToyKey(name: 2)]

  /// Returns a stopped member that has the secret in segments, in its manifest and in its log.
  private func stopped(under key: ToyKey?) throws -> (TestCluster, TestNode) {
    let cluster = try TestCluster(1) { configuration in
      configuration.encryption = EncryptionAtRest(current: key)
      configuration.keySpace.segmentBytes = 1024
      configuration.limits.checkpointLogBytes = 16 << 10
    }
    let id = try cluster.awaitLeader()
    for number in 0..<40 { _ = try cluster.put(id, Bytes("k\(number)"), Self.secret) }
    try #require(cluster.storedSegments(id).count > 1)
    try cluster.kill(id)
    return (cluster, try cluster.node(id))
  }

  /// Returns the names of the keys with which the secret is stored on disk. 0 means plaintext.
  private func keysInUse(_ node: TestNode) -> [UInt64] {
    let all = Array(node.disk.contents.values.joined().filter { $0 != 0 })
    return Self.keys.filter { key in
      all.firstRange(of: (key?.seal(Self.secret, context: Bytes()) ?? Self.secret).array) != nil
    }.map { $0?.name ?? 0 }
  }

  private func expectAllKeys(_ cluster: TestCluster) throws {
    let id = try cluster.awaitLeader()
    let found: RangeResponse = try cluster.call(id, .range, RangeRequest(key: "k", rangeEnd: "l"))
    #expect(found.kvs.map(\.value) == Array(repeating: Self.secret, count: 40))
  }

  @Test(arguments: [(0, 1), (1, 2), (2, 0)])
  func `a directory is fully re-encrypted with the first key despite power losses`(
    from: Int, to: Int
  ) throws {
    for operations in 0... {
      let (cluster, node) = try stopped(under: Self.keys[from])
      #expect(keysInUse(node) == [UInt64(from)])
      node.configuration.encryption = EncryptionAtRest(
        current: Self.keys[to], previous: Self.keys.compactMap { $0 })
      node.disk.operationsLeft = operations
      let isDone = (try? cluster.start(cluster.ids[0])) != nil
      var random = PRNG(seed: UInt64(operations))
      node.disk.operationsLeft = nil
      try cluster.kill(cluster.ids[0], losingPower: &random)
      // After a successful start, the previous keys are no longer needed.
      if isDone { node.configuration.encryption = EncryptionAtRest(current: Self.keys[to]) }
      try cluster.start(cluster.ids[0])
      #expect(keysInUse(node) == [UInt64(to)], "after \(operations) operations")
      try expectAllKeys(cluster)
      if isDone { return #expect(operations > 20) }
    }
  }

  @Test func `a member without the key leaves the directory unchanged`() throws {
    let (cluster, node) = try stopped(under: ToyKey(name: 1))
    let before = node.disk.contents
    for key in [nil, ToyKey(name: 2)] {
      node.configuration.encryption = EncryptionAtRest(current: key)
      #expect(throws: MemberError.keyMissing(file: "checkpoint/manifest", key: 1)) {
        try cluster.start(cluster.ids[0])
      }
    }
    #expect(node.disk.contents == before)
  }

  @Test func `a member installs a snapshot from members with other keys`() throws {
    var number = 0
    let cluster = try TestCluster { configuration in
      configuration.encryption = EncryptionAtRest(current: Self.keys[number])
      (configuration.keySpace.segmentBytes, configuration.limits.checkpointLogBytes) = (1024, 4096)
      (configuration.logTailBytesMax, configuration.logCatchUpBytesMax) = (0, 0)
      number += 1
    }
    let leader = try cluster.awaitLeader()
    let late = try #require(cluster.ids.last { $0 != leader })
    try cluster.kill(late)
    for number in 0..<40 { _ = try cluster.put(leader, Bytes("k\(number)"), Self.secret) }
    try cluster.start(late)
    cluster.advance(.seconds(1))
    let node = try cluster.node(late)
    #expect(node.reports.contains { if case .snapshotInstalled = $0 { true } else { false } })
    #expect(try cluster.value(late, "k0") == Self.secret)
    #expect(keysInUse(node) == [node.configuration.encryption.current?.name])
  }
}
