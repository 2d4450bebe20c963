import Base
import Foundation
import KVStore
import Raft
import Testing
import WAL

@testable import StoreServerCore

@Suite struct `Formats on disk and between members` {
  private static let fixtures = URL(filePath: #filePath).deletingLastPathComponent()
    .deletingLastPathComponent().deletingLastPathComponent().appending(path: "Fixtures/member")

  private func expect(_ bytes: Bytes, _ name: String) throws {
    let file = Self.fixtures.appending(path: name)
    if ProcessInfo.processInfo.environment["UPDATE_FIXTURES"] == "1" {
      try Data(bytes.array).write(to: file)
    }
    #expect(bytes.array == Array(try Data(contentsOf: file)), "\(name)")
  }

  private static let frames: [(name: String, frame: PeerFrame)] = [
    (
      "raft",
      .raft(
        Message(
          from: NodeID(1), to: NodeID(2), term: Term(3),
          body: .append(
            previous: EntryID(term: Term(2), index: LogIndex(4)),
            entries: [
              Entry(
                id: EntryID(term: Term(3), index: LogIndex(5)), kind: .command, payload: "entry")
            ], commit: LogIndex(4))))
    ),
    (
      "forward",
      .forward(
        incarnation: 6, number: 7, term: Term(8),
        commands: [
          KVCommand(
            kind: .put, origin: NodeID(1), request: 9,
            identity: ClientIdentity(commonName: "n1", organizations: ["node"]), body: "body")
        ])
    ),
    ("refused", .forwardRejected(term: Term(8), requests: [1, 2])),
    ("fetch", .fetch(snapshot: LogIndex(11), file: "1-2-3.segment", offset: 300)),
    (
      "chunk",
      .chunk(snapshot: LogIndex(13), file: "1-2-3.segment", offset: 300, total: 305, bytes: "bytes")
    ),
    ("gone", .snapshotExpired(snapshot: LogIndex(16))),
    ("introduction", .bootstrapCheck),
    ("introduced", .bootstrapCheckResponse(isKnown: true)),
    ("promises", .watermarks(watermark(1), startup: watermark(4), receiver: watermark(7))),
    ("ping", .ping(17)),
    ("pong", .pong(18)),
  ]

  private static func watermark(_ start: UInt64) -> DiskWatermark {
    DiskWatermark(
      incarnation: start,
      position: DurableRaftPosition(term: Term(start + 1), index: LogIndex(start + 2)))
  }

  @Test func `peer frames match their golden files`() throws {
    for (name, frame) in Self.frames {
      try expect(frame.encoded(), "frame-1-\(name).bin")
      let file = Self.fixtures.appending(path: "frame-1-\(name).bin")
      #expect(try PeerFrame(decoding: Bytes(Array(Data(contentsOf: file)))) == frame)
    }
  }

  @Test func `the checkpoint manifest matches its golden file`() throws {
    let manifest = CheckpointManifest(
      snapshot: SnapshotMetadata(
        last: EntryID(term: Term(2), index: LogIndex(70)),
        configuration: ClusterConfiguration(
          voters: [NodeID(1), NodeID(2)], learners: [NodeID(3)])),
      durableFloor: WALPosition(generation: 4, offset: 1024), state: "the key space's own")
    try expect(manifest.encoded(), "manifest-1.bin")
    let bytes = try Data(contentsOf: Self.fixtures.appending(path: "manifest-1.bin"))
    #expect(try CheckpointManifest(decoding: Bytes(Array(bytes))) == manifest)
    #expect(Array(bytes.prefix(12)) == Array("KEELCHK\n".utf8) + [1, 0, 0, 0])
  }

  @Test func `the encoding of the last applied entry ID matches its golden file`() throws {
    let mark = AppliedEntryMark(EntryID(term: Term(2), index: LogIndex(70)))
    try expect(mark.encoded, "applied-1.bin")
    let bytes = try Data(contentsOf: Self.fixtures.appending(path: "applied-1.bin"))
    #expect(AppliedEntryMark.latest(in: Bytes(Array(bytes))) == mark)
    #expect(Array(bytes.prefix(12)) == Array("KEELAPP\n".utf8) + [1, 0, 0, 0])
  }

  @Test func `the member identity file matches its golden file`() throws {
    let cluster = try TestCluster(1)
    let bytes = try cluster.node(cluster.ids[0]).disk["member"]
    try expect(Bytes(bytes), "member-1.bin")
    #expect(Array(bytes.prefix(12)) == Array("KEELMEM\n".utf8) + [1, 0, 0, 0])
  }
}
