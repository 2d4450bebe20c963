import Base
import Raft
import Testing
import WAL

/// Runs a log under seeded crashes and tracks the writes that `completed` confirmed as durable.
private struct CrashRun {
  var random: PRNG
  var driven: DrivenLog
  /// All appended entries, and the number of them that were confirmed.
  var appended: [Entry] = []
  var confirmed = 0
  var hardState = HardState()
  var hardStates: [HardState] = [HardState()]
  var checkpoint = EntryID.zero
  var floor = WALPosition.zero
  var term: UInt64 = 1

  init(seed: UInt64) throws {
    random = PRNG(seed: seed)
    driven = try DrivenLog()
  }

  mutating func runRandomOperations() throws {
    for _ in 0..<random.randomBelow(12) + 1 {
      switch random.randomBelow(10) {
      case 0 where confirmed < appended.count: overwrite()
      case 1: vote()
      case 2: try takeCheckpoint()
      case 3:
        if let operations = driven.log.prepareSpareSegment() {
          try driven.disk.perform(operations)
          driven.log.recordSparePrepared()
        }
      default: appendRandomEntries()
      }
      if random.randomBool(Probability(1, in: 2)) { try flush() }
    }
  }

  private mutating func appendRandomEntries() {
    let entries = (0..<random.randomBelow(3) + 1).map { position in
      entry(UInt64(appended.count + position + 1), term: term, bytes: random.randomBelow(1500))
    }
    appended += entries
    driven.append(entries)
  }

  /// Replaces some unconfirmed entries with a new leader's entries.
  private mutating func overwrite() {
    term += 1
    appended.removeLast(random.randomBelow(appended.count - confirmed) + 1)
    appendRandomEntries()
  }

  private mutating func vote() {
    term += 1
    let state = HardState(term: Term(term), vote: NodeID(random.randomBelow(3) + 1))
    hardStates.append(state)
    driven.append([], state)
  }

  private mutating func flush() throws {
    let appendedBefore = appended.count
    let last = hardStates[hardStates.count - 1]
    try driven.flush()
    confirmed = appendedBefore
    hardState = last
  }

  private mutating func takeCheckpoint() throws {
    guard confirmed > Int(checkpoint.index.value) else { return }
    checkpoint = appended[confirmed - 1].id
    floor = driven.log.durable
    try driven.disk.perform(driven.log.releaseSegments(through: checkpoint.index))
  }

  /// Simulates a power loss during random operations, then recovers the log and verifies it.
  mutating func crashAndCheck() throws {
    driven.disk.operationsLeft = random.randomBelow(40)
    do { try runRandomOperations() } catch DiskError.failed {}
    driven.disk.crash(&random)
    let recovery = try driven.recover(checkpoint, floor: floor)
    let checkpointedCount = Int(checkpoint.index.value)
    // All confirmed entries must be present. Further appended entries may follow, in order.
    let recoveredCount = checkpointedCount + recovery.entries.count
    try #require(recoveredCount >= confirmed)
    let expected = appended[checkpointedCount..<confirmed]
    #expect(Array(recovery.entries.prefix(expected.count)) == Array(expected))
    #expect(hardStates.contains(recovery.hardState))
    #expect(recovery.hardState.term >= hardState.term)
    appended = Array(appended[..<checkpointedCount]) + recovery.entries
    confirmed = appended.count
    hardState = recovery.hardState
    hardStates = [hardState]
    driven.log = recovery.log
  }
}

@Suite struct `A log that loses power` {
  @Test(arguments: 0..<150)
  func `the log keeps all confirmed entries after a power loss`(seed: Int) throws {
    var run = try CrashRun(seed: UInt64(seed))
    for _ in 0..<12 { try run.crashAndCheck() }
  }
}

@Suite struct `A log whose sync failed` {
  /// ext4 and XFS keep the pages of a failed sync cached and mark them as clean (fsyncgate).
  @Test func `recovery rewrites entries that are only in the page cache to make them durable`()
    throws
  {
    for count in 1...8 {
      var driven = try DrivenLog()
      for index in 1...UInt64(count) { try driven.write([entry(index, bytes: 1500)]) }
      driven.append([entry(UInt64(count) + 1, bytes: 1500)])
      driven.disk.syncsToFail = 1
      #expect(throws: DiskError.self) { try driven.flush() }
      // The process restarts, but the machine does not.
      let found = try driven.recover().entries
      #expect(found.count == count + 1)
      var random = PRNG(seed: UInt64(count))
      driven.disk.crash(&random)
      #expect(try driven.recover().entries == found)
    }
  }
}

@Suite struct `Corrupt segment files` {
  @Test func `recovery from flipped, copied or random bytes returns entries or an error`() throws {
    let fixture = try RecycledSegmentFixture()
    let original = fixture.driven.disk[fixture.name]
    let contents = fixture.driven.disk.contents
    let originalEntries = try fixture.driven.recover(fixture.checkpoint).entries
    var random = PRNG(seed: 20_261_122)
    var rejectedCount = 0
    for _ in 0..<1500 {
      var segment = original
      for _ in 0..<random.randomBelow(4) + 1 {
        let start = random.randomBelow(
          random.randomBool(Probability(1, in: 2)) ? fixture.end : segment.count)
        let length = min(random.randomBelow(64) + 1, segment.count - start)
        let source = random.randomBelow(segment.count - length)
        for offset in 0..<length {
          switch random.randomBelow(3) {
          case 0: segment[start + offset] ^= UInt8(1) << UInt8(random.randomBelow(8))
          case 1: segment[start + offset] = segment[source + offset]
          default: segment[start + offset] = UInt8(truncatingIfNeeded: random.next())
          }
        }
      }
      for (name, bytes) in contents { fixture.driven.disk[name] = bytes }
      fixture.driven.disk[fixture.name] = segment
      do {
        let entries = try fixture.driven.recover(fixture.checkpoint).entries
        #expect(entries == Array(originalEntries.prefix(entries.count)))
      } catch is WALError {
        rejectedCount += 1
        #expect(fixture.driven.disk[fixture.name] == segment)
      }
    }
    #expect(rejectedCount > 0 && rejectedCount < 1500)
  }

  @Test func `a file of random bytes is reported as corrupt at its start`() throws {
    var random = PRNG(seed: 5)
    for length in [0, 1, 511, 512, 4096] {
      let disk = CrashDisk()
      disk["wal/0000000000000001.wal"] = (0..<length).map { _ in
        UInt8(truncatingIfNeeded: random.next())
      }
      #expect(
        throws: WALError.corrupt(file: "wal/0000000000000001.wal", offset: 0, .segmentHeader)
      ) { try WriteAheadLog.recover(smallSegments, from: disk, checkpoint: .zero) }
    }
  }
}
