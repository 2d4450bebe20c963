import Base
import Raft
import Testing
import WAL

/// A log whose current segment is recycled and half full. Records of the previous generation follow
/// the tail, and a copy of the old file provides the earlier content of every sector.
struct RecycledSegmentFixture {
  let driven: DrivenLog
  /// The name of the current segment, and the file's content before it was recycled.
  let name: String
  let previous: [UInt8]
  /// The start offsets of the current segment's batches, and the end offset of the last one.
  private(set) var starts: [Int] = []
  private(set) var end = 0
  /// The index of the last entry before each batch.
  private(set) var precedingIndexes: [UInt64] = []
  let checkpoint = EntryID(term: Term(1), index: LogIndex(12))

  init() throws {
    var driven = try DrivenLog(
      WriteAheadLog.Configuration(segmentBytes: 16384, batchBytesMax: 8192, sparesMax: 2))
    for index in 1...12 { try driven.write([entry(UInt64(index), bytes: 1900)]) }
    try driven.write([entry(13, bytes: 1900)])
    let spares = driven.log.releaseSegments(through: LogIndex(12))
    try driven.disk.perform(spares)
    let spareName = try #require(
      try driven.disk.list("wal").last { $0.hasSuffix(".spare") })
    previous = driven.disk["wal/" + spareName]
    name = "wal/0000000000000003.wal"
    var index: UInt64 = 14
    // Fills the second segment, so that the spare becomes the third.
    while driven.disk[name].isEmpty {
      try driven.write([entry(index, bytes: 1900)])
      index += 1
    }
    starts = [512]
    precedingIndexes = [index - 2]
    for bytes in [10, 600, 1300, 40, 2000, 900] {
      starts.append(Int(driven.log.durable.offset))
      precedingIndexes.append(index - 1)
      try driven.write([entry(index, bytes: bytes)])
      index += 1
    }
    end = Int(driven.log.durable.offset)
    precedingIndexes.append(index - 1)
    self.driven = driven
  }

  /// Returns the index of the batch that contains a sector, or `starts.count` after the last batch.
  func batch(_ sector: Int) -> Int {
    (starts.lastIndex { $0 <= sector * 512 } ?? -1) + (sector * 512 >= end ? 1 : 0)
  }

  /// Checks recovery of a segment whose first damaged batch is `batch`. Recovery must report
  /// corruption if an intact later batch exists, and otherwise treat the damage as a torn tail.
  func check(_ segment: [UInt8], firstDamaged batch: Int, hasLaterBatch: Bool, _ label: String)
    throws
  {
    let disk = driven.disk
    let before = disk.contents
    defer { for (name, bytes) in before { disk[name] = bytes } }
    disk[name] = segment
    let damaged = disk.contents
    if hasLaterBatch {
      let offset = batch < 0 ? 0 : starts[batch]
      #expect(
        throws: WALError.corrupt(
          file: FilePath(name), offset: UInt64(offset), batch < 0 ? .segmentHeader : .batch),
        "\(label)"
      ) { try driven.recover(checkpoint) }
      #expect(disk.contents == damaged, "\(label): corruption is left as it is")
      return
    }
    let recovery = try driven.recover(checkpoint)
    #expect(recovery.entries.last?.index.value == precedingIndexes[batch], "\(label)")
    // Recovery erases the torn tail, and the log accepts new writes.
    let start = batch < starts.count ? starts[batch] : end
    #expect(disk[name][start...].allSatisfy { $0 == 0 }, "\(label)")
    #expect(disk[name].count == 16384)
    var again = driven
    again.log = recovery.log
    try again.write([entry(precedingIndexes[batch] + 1, term: 2)])
    let second = try again.recover(checkpoint)
    #expect(second.entries.last == entry(precedingIndexes[batch] + 1, term: 2), "\(label)")
    #expect(second.tornPosition == nil)
  }

  /// Checks recovery of a segment in which some sectors are damaged and all others are intact.
  func checkChange(_ segment: [UInt8], _ label: String) throws {
    let original = driven.disk[name]
    let changed = (0..<end / 512).filter {
      segment[$0 * 512..<$0 * 512 + 512] != original[$0 * 512..<$0 * 512 + 512]
    }
    guard let first = changed.first else {
      try check(segment, firstDamaged: starts.count, hasLaterBatch: false, label)
      return
    }
    let damaged = batch(first)
    try check(segment, firstDamaged: damaged, hasLaterBatch: damaged < starts.count - 1, label)
  }
}

@Suite struct `Damage at every sector of the tail` {
  @Test func `truncation preserves the batches before the truncation point`() throws {
    let fixture = try RecycledSegmentFixture()
    let original = fixture.driven.disk[fixture.name]
    for sector in 1...fixture.end / 512 {
      let cut = Array(original[..<(sector * 512)])
      try fixture.check(
        cut, firstDamaged: fixture.batch(sector), hasLaterBatch: false, "cut at sector \(sector)")
    }
  }

  @Test func `truncation keeps a batch that lost only its padding`() throws {
    let fixture = try RecycledSegmentFixture()
    let original = fixture.driven.disk[fixture.name]
    for (batch, end) in (fixture.starts.dropFirst() + [fixture.end]).enumerated() {
      let padding = try #require(original[..<end].lastIndex { $0 != 0 }) + 1
      for length in [fixture.starts[batch] + 1, padding - 1, padding, end - 1] {
        try fixture.check(
          Array(original[..<length]), firstDamaged: length < padding ? batch : batch + 1,
          hasLaterBatch: false, "truncated to \(length) bytes")
      }
    }
  }

  @Test func `truncation keeps a segment header that lost only its padding`() throws {
    let fixture = try RecycledSegmentFixture()
    let header = Array(fixture.driven.disk[fixture.name][..<511])
    try fixture.check(header, firstDamaged: 0, hasLaterBatch: false, "truncated to 511 bytes")
  }

  @Test func `a zeroed sector is a torn write in the last batch and corruption in earlier ones`()
    throws
  {
    let fixture = try RecycledSegmentFixture()
    for sector in 0..<fixture.end / 512 + 2 {
      var segment = fixture.driven.disk[fixture.name]
      for offset in sector * 512..<sector * 512 + 512 { segment[offset] = 0 }
      try fixture.checkChange(segment, "zeroed sector \(sector)")
    }
  }

  @Test func `zeros from a sector to the end of the file are treated as a torn tail`() throws {
    let fixture = try RecycledSegmentFixture()
    for sector in 1...fixture.end / 512 {
      var segment = fixture.driven.disk[fixture.name]
      for offset in sector * 512..<segment.count { segment[offset] = 0 }
      try fixture.check(
        segment, firstDamaged: fixture.batch(sector), hasLaterBatch: false, "zeros from \(sector)")
    }
  }

  @Test func `two swapped sectors are detected`() throws {
    let fixture = try RecycledSegmentFixture()
    for sector in 0..<fixture.end / 512 {
      for other in sector + 1..<fixture.end / 512 + 1 {
        var segment = fixture.driven.disk[fixture.name]
        for offset in 0..<512 {
          segment.swapAt(sector * 512 + offset, other * 512 + offset)
        }
        try fixture.checkChange(segment, "sectors \(sector) and \(other) swapped")
      }
    }
  }

  @Test func `a sector left over from a segment file's previous use is not read as log data`()
    throws
  {
    let fixture = try RecycledSegmentFixture()
    let original = fixture.driven.disk[fixture.name]
    #expect(fixture.previous.count == original.count)
    for sector in 0..<original.count / 512 {
      var segment = original
      let range = sector * 512..<sector * 512 + 512
      segment.replaceSubrange(range, with: fixture.previous[range])
      try fixture.checkChange(segment, "previous generation at sector \(sector)")
    }
  }

  @Test func `leftover data of a reused segment file after any sector is treated as a torn tail`()
    throws
  {
    let fixture = try RecycledSegmentFixture()
    let original = fixture.driven.disk[fixture.name]
    for sector in 1...fixture.end / 512 {
      let segment = Array(original[..<(sector * 512)] + fixture.previous[(sector * 512)...])
      try fixture.check(
        segment, firstDamaged: fixture.batch(sector), hasLaterBatch: false,
        "previous generation from sector \(sector)")
    }
  }

  @Test func `any subset of the last write's sectors is a torn tail`() throws {
    let fixture = try RecycledSegmentFixture()
    let original = fixture.driven.disk[fixture.name]
    let last = fixture.starts.count - 1
    let sectors = Array(fixture.starts[last] / 512..<fixture.end / 512)
    for subset in 0..<(1 << sectors.count) - 1 {
      var segment = original
      for (bit, sector) in sectors.enumerated() where subset >> bit & 1 == 0 {
        let range = sector * 512..<sector * 512 + 512
        segment.replaceSubrange(range, with: fixture.previous[range])
      }
      try fixture.check(segment, firstDamaged: last, hasLaterBatch: false, "subset \(subset)")
    }
  }

  @Test func `a stored value that imitates a batch is not treated as evidence of corruption`()
    throws
  {
    // A client stores sectors of another log with the same offsets and generation.
    var other = try DrivenLog()
    for index in 1...6 { try other.write([entry(UInt64(index))]) }
    let copied = Array(other.disk["wal/0000000000000001.wal"][1024...])
    let disk = CrashDisk()
    let created = WriteAheadLog.create(smallSegments, salt: 0x0DD)
    try disk.perform(created.operations)
    var log = created.log
    let filler = [UInt8](repeating: 1, count: 512 - 100)
    log.append(
      PersistRequest(
        sequence: PersistSequence(1), hardState: nil,
        entries: [
          Entry(
            id: EntryID(term: Term(1), index: LogIndex(1)), kind: .command,
            payload: Bytes(filler + copied.prefix(3000)))
        ]))
    let flushed = try log.flush()
    try disk.perform(try #require(flushed))
    // The header's sector is lost, so the remaining data starts with another log's batch headers.
    var segment = disk["wal/0000000000000001.wal"]
    #expect(segment[1024..<1536] == copied[0..<512])
    for offset in 512..<1024 { segment[offset] = 0 }
    disk["wal/0000000000000001.wal"] = segment
    let recovery = try WriteAheadLog.recover(smallSegments, from: disk, checkpoint: .zero)
    #expect(recovery.entries.isEmpty)
  }
}
