import Base
import KVStore
import Raft
import Testing
import WAL

@testable import StoreServerCore

@Suite struct `Peer frames` {
  private let frames: [PeerFrame] = [
    .raft(
      Message(
        from: NodeID(1), to: NodeID(2), term: Term(3),
        body: .heartbeat(commit: LogIndex(4), read: 5))),
    .forward(
      incarnation: 6, number: 7, term: Term(8),
      commands: [
        KVCommand(
          kind: .put, origin: NodeID(1), request: 9,
          identity: ClientIdentity(commonName: "n1", organizations: ["node", "x"]), body: "body"),
        KVCommand(kind: .compact, origin: NodeID(1), request: 10, identity: nil, body: ""),
      ]),
    .forwardRejected(term: Term(8), requests: [1, .max]),
    .fetch(snapshot: LogIndex(11), file: "1-2-3.segment", offset: 12),
    .chunk(snapshot: LogIndex(13), file: "", offset: 14, total: 15, bytes: "bytes"),
    .snapshotExpired(snapshot: LogIndex(16)),
    .bootstrapCheck,
    .bootstrapCheckResponse(isKnown: false),
    .damaged,
    .hashRequest(HashedLogPosition(index: LogIndex(2), revision: 2, compactRevision: 0)),
    .hashResponse(HashedLogPosition(index: LogIndex(17), revision: 18, compactRevision: 19), 20),
  ]

  @Test func `frames survive encoding and decoding`() throws {
    for frame in frames { #expect(try PeerFrame(decoding: frame.encoded()) == frame) }
  }

  @Test func `a frame with an unknown version or kind is rejected`() {
    #expect(throws: PeerFrameError.unknownVersion(2)) { try PeerFrame(decoding: Bytes([2, 1])) }
    #expect(throws: PeerFrameError.unknownKind(99)) { try PeerFrame(decoding: Bytes([1, 99])) }
    #expect(throws: PeerFrameError.malformed) { try PeerFrame(decoding: Bytes()) }
  }

  @Test func `corrupt frames do not crash a member`() throws {
    let cluster = try TestCluster()
    let leader = try cluster.awaitLeader()
    _ = try cluster.put(leader, "a", "1")
    var random = PRNG(seed: 7)
    for round in 0..<20_000 {
      var bytes = frames[round % frames.count].encoded().array
      for _ in 0..<random.randomBelow(4) + 1 {
        switch random.randomBelow(3) {
        case 0: bytes[random.randomBelow(bytes.count)] = UInt8(truncatingIfNeeded: random.next())
        case 1 where bytes.count > 3: bytes.removeLast(random.randomBelow(3))
        default: bytes.append(UInt8(truncatingIfNeeded: random.next()))
        }
      }
      // The member must not stop for any input, and must keep serving.
      cluster.step(leader, .received(Bytes(bytes), from: NodeID(1)))
      cluster.step(leader, .received(Bytes(bytes), from: cluster.ids[2]))
    }
    let stopped = try cluster.node(leader).stopped
    #expect(stopped == nil)
    cluster.advance(.seconds(30))
    let now = try cluster.awaitLeader()
    _ = try cluster.put(now, "b", "2")
    #expect(try cluster.value(now, "a") == "1")
  }
}

@Suite struct `Checkpoint manifests` {
  @Test func `a manifest survives encoding and decoding, and any corruption is detected`() throws {
    let manifest = CheckpointManifest(
      snapshot: SnapshotMetadata(
        last: EntryID(term: Term(2), index: LogIndex(70)),
        configuration: ClusterConfiguration(voters: [NodeID(1), NodeID(2), NodeID(3)])),
      durableFloor: .zero, state: "the key space's own")
    let bytes = manifest.encoded()
    #expect(try CheckpointManifest(decoding: bytes) == manifest)
    for offset in 0..<bytes.count {
      var damaged = bytes.array
      damaged[offset] ^= 0x40
      #expect(throws: CheckpointManifest.DecodingError.self) {
        try CheckpointManifest(decoding: Bytes(damaged))
      }
      #expect(throws: CheckpointManifest.DecodingError.self) {
        try CheckpointManifest(decoding: bytes.prefix(offset))
      }
    }
  }
}
