import Base
import Testing

@testable import ClusterHistory
@testable import Simulator

@Suite struct `History retention` {
  let disk = SimulatedDisk(random: PRNG(seed: 1))

  func second(_ number: Int64) -> WallTime { WallTime(milliseconds: number * 1000) }

  @Test
  func `after expiry, a read at a past revision is correct or the revision is in a reported gap`()
    throws
  {
    var hiddenCount = 0
    for seed: UInt64 in 0..<40 {
      var random = PRNG(seed: seed)
      let disk = SimulatedDisk(random: random.fork())
      var log = try HistoryLog(on: disk)
      var complete = try HistoryLog(on: SimulatedDisk(random: random.fork()))
      for _ in 0..<3 {
        var same = random
        try log.writeRandomChanges(20, &random)
        try complete.writeRandomChanges(20, &same)
        let limit = Int64(random.randomBelow(Int(log.manifest.revision)))
        try log.expireChanges(through: second(limit), bytesMax: random.randomBelow(2000))
      }
      try log.commit()
      log = try HistoryLog(on: disk)
      for name in HistoryLog.names {
        let gaps = log.manifest.gaps(in: String(name.prefix(1)))
        #expect(try log.value(of: name) == complete.value(of: name), "seed \(seed)")
        for revision in 1...log.manifest.revision
        where try log.value(of: name, at: revision) != complete.value(of: name, at: revision) {
          #expect(gaps.contains { $0.containsRevision(revision) }, "seed \(seed)")
          #expect(log.manifest.gaps.contains { $0.containsRevision(revision) }, "seed \(seed)")
          hiddenCount += 1
        }
      }
    }
    #expect(hiddenCount > 1000)
  }

  @Test
  func `a version expires with the change that replaced it, and the current version never does`()
    throws
  {
    var log = try HistoryLog(on: disk)
    try log.write("unchanged", to: "a/1")
    for revision in 3...6 { try log.write("v\(revision)", to: "a/2") }
    try log.expireChanges(through: second(5), bytesMax: 1 << 20)
    #expect(try log.index.entries.map(log.readValue) == ["unchanged", "v5", "v6"])
    #expect(log.manifest.gaps.map(\.through) == [5] && log.manifest.gaps.first?.cause == .expired)
    try log.expireChanges(through: second(100), bytesMax: 0)
    #expect(try log.index.entries.map(log.readValue) == ["unchanged", "v6"])
  }

  @Test func `a deleted object can be restored until its deletion expires`() throws {
    var log = try HistoryLog(on: disk)
    try log.write("data", to: "a/1")
    try log.write(nil, to: "a/1")
    try log.expireChanges(through: second(2), bytesMax: 1 << 20)
    #expect(try log.value(of: "a/1", at: 2) == "data" && log.manifest.gaps.isEmpty)
    try log.expireChanges(through: second(3), bytesMax: 1 << 20)
    try log.commit()
    #expect(try log.index.entries.isEmpty && disk.list(nil) == ["manifest"])
  }

  @Test func `the size limit shortens only the history of the busiest namespace`() throws {
    var log = try HistoryLog(on: disk)
    for number in 0..<3 { try log.write("v\(number)", to: "quiet/1") }
    for number in 0..<60 { try log.write("v\(number)", to: "busy/1") }
    let limit = log.manifest.bytesUsed / 2
    try log.expireChanges(through: second(0), bytesMax: limit)
    #expect((limit - 100...limit).contains(log.manifest.bytesUsed))
    #expect(try log.value(of: "quiet/1", at: 2) == "v0" && log.manifest.gaps(in: "quiet").isEmpty)
    #expect(log.manifest.gaps(in: "busy").contains { $0.containsRevision(5) })
  }

  @Test func `the size limit is met whenever the current versions fit`() throws {
    for seed: UInt64 in 0..<100 {
      var random = PRNG(seed: seed)
      var log = try HistoryLog(on: SimulatedDisk(random: random.fork()))
      try log.writeRandomChanges(60, &random)
      // Five objects with records of fewer than 100 bytes.
      let limit = 500 + random.randomBelow(2000)
      try log.expireChanges(through: second(0), bytesMax: limit)
      #expect(log.manifest.bytesUsed <= limit, "seed \(seed)")
    }
  }
}
