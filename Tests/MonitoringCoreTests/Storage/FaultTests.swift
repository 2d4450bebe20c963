import Base
import PromQL
import Testing

@testable import MonitoringCore

@Suite struct `Storage faults` {
  private let harness: SeriesStoreHarness

  init() throws {
    harness = try SeriesStoreHarness()
  }

  @Test func `a crash after any disk operation loses at most one log interval's samples`() throws {
    var kills: [(files: [FilePath: [UInt8]], appended: [Labels: [BitExactSample]])] = []
    harness.disk.onChange = { [unowned harness] in kills.append(($0, harness.appended)) }
    harness.scrape(times: 10, every: 1800)
    #expect(kills.count > 20)
    for kill in kills {
      let restarted = try SeriesStoreHarness(files: kill.files)
      let found = try restarted.snapshot.points()
      for (labels, points) in kill.appended {
        #expect([points, points.dropLast()].contains(found[labels] ?? []))
      }
      #expect(restarted.disk.list(nil).allSatisfy { $0.hasSuffix(".block") })
    }
  }

  @Test func `a log truncated at any byte yields its complete batches, and the loss is logged`()
    throws
  {
    var ends: [Int] = []
    for _ in 0..<4 {
      harness.scrape(times: 1, every: 2)
      ends.append(harness.disk.usedBytes)
    }
    let log = try #require(harness.disk.files["1.log"])
    for length in 0...log.count {
      let restarted = try SeriesStoreHarness(files: ["1.log": Array(log.prefix(length))])
      let count = try restarted.snapshot.points().values.joined().count
      #expect(count == 3 * ends.count { $0 <= length })
      #expect(restarted.logMessages.isEmpty == (ends + [FileHeader.byteCount]).contains(length))
    }
  }

  @Test func `a corrupted byte in a block is reported and yields no incorrect sample`() throws {
    harness.scrape(times: 4, every: 1800)
    let (path, block) = try #require(harness.disk.files.first)
    let directoryEnd =
      FileHeader.byteCount + (try FileHeader(decoding: Bytes(block)).directoryBytes)
    for offset in block.indices {
      harness.disk.files[path] = block
      harness.disk.files[path]?[offset] ^= 0x10
      let snapshot = harness.snapshot
      let found = try snapshot.points()
      #expect(found.count == (offset < directoryEnd ? 0 : 2))
      #expect(found.allSatisfy { harness.appended[$0] == $1 })
      #expect(snapshot.failures.count == 1)
    }
  }

  @Test func `a full disk is logged once, and no data is lost if space is freed in time`() throws {
    harness.disk.capacity = 150
    harness.scrape(times: 30, every: 600)
    #expect(harness.logMessages.map(\.fields) == [[["reason", "1.log: the disk is full"]]])
    #expect(try harness.snapshot.points() == harness.appended)
    harness.disk.capacity = .max
    harness.advance(seconds: 10)
    #expect(harness.store.diskFailure == nil)
    #expect(try SeriesStoreHarness(files: harness.disk.files).snapshot.points() == harness.appended)
  }

  @Test func `memory use stays bounded while the disk stays full`() throws {
    harness.disk.capacity = 0
    harness.scrape(times: 48, every: 3600)
    #expect(try harness.snapshot.points() == harness.appended.mapValues { $0.suffix(6) })
    #expect(harness.logMessages.contains { $0.text.contains("dropped the oldest samples") })
  }

  @Test func `a log with a newer format version is rejected`() {
    var header = ByteBuffer()
    header.write(checked: Bytes([14] + "keelson.series".utf8 + [2]))
    #expect(throws: StorageError.unknownVersion("7.log", 2)) {
      try SeriesStoreHarness(files: ["7.log": header.bytes.array])
    }
  }
}
