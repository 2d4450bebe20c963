import Base
import EtcdAPI
import KVStore
import Testing

@Suite struct `Compaction that leaves obsolete records in segments` {
  private let store = Store(segmentBytes: 4096)
  private let first: [SegmentID]

  init() throws {
    for number in 0..<1000 { try store.put(Bytes("k\(1000 + number)"), "first") }
    first = store.space.segments
  }

  private func compact() throws {
    try store.compact(store.space.revision)
    finish()
  }

  private func finish() {
    while store.space.isCompacting {
      store.space.continueCompaction(bytesMax: 1000, leavesHoles: true)
    }
  }

  /// The number of initial segments that were replaced.
  private var rewritten: Int { Set(first).subtracting(store.space.segments).count }

  private func restarted() throws -> Store {
    var restoration = try KeySpaceRestorer(manifest: store.space.makeCheckpoint().manifest)
    while let id = restoration.next {
      let bytes = store.space.copyOfSegment(id)
      try restoration.addSegment(#require(bytes))
    }
    let restarted = Store()
    restarted.space = try restoration.buildKeySpace()
    return restarted
  }

  @Test func `compaction rewrites a segment only once a quarter of it is compacted records`() throws
  {
    for round in 0..<3 {
      #expect(rewritten == 0)
      for number in stride(from: round, to: 1000, by: 10) {
        try store.put(Bytes("k\(1000 + number)"), "second")
      }
      let before = store.space.sizeBytes
      try compact()
      let after = store.space.sizeBytes
      #expect(after + 5_000 < before)
    }
    #expect(rewritten == first.count)
  }

  @Test func `a deleted key stays deleted while its compacted value is still in a segment`() throws
  {
    try store.delete("k1005")
    for _ in 0..<300 { try store.put("busy", "value") }
    try compact()
    #expect(rewritten == 0)
    let again = try restarted()
    #expect(try again.range("k1005").count == 0)
    #expect(try again.range("k", "l").kvs == store.range("k", "l").kvs)
  }

  @Test func `a defragmentation removes compacted records from the segments`() throws {
    try store.put("k1005", "second")
    try compact()
    let expected = try store.range("k", "l")
    try store.space.startDefragmentation(identity: nil)
    finish()
    #expect(rewritten == 1)
    #expect(try store.range("k", "l") == expected)
    // Without holes, the manifest is version 1 again.
    let manifest = store.space.makeCheckpoint().manifest
    #expect(manifest[4] == 1)
  }
}
