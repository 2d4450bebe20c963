import Base
import EtcdAPI
import Testing

@testable import ClusterHistory
@testable import Simulator

extension HistoryLog {
  /// Opens a log with small segments.
  init(on disk: SimulatedDisk, keyName: UInt64 = 1, storeRevision: Int64 = .max) throws {
    try self.init(
      on: disk, key: SimulatedEncryptionKey(name: keyName), storeRevision: storeRevision,
      segmentBytes: 300
    ) { _ in }
  }

  static func key(_ name: String) -> Bytes { Bytes("/registry/configmaps/\(name)") }

  /// Appends a change of the ConfigMap `NAMESPACE/NAME`. Revision n is written at second n.
  mutating func write(_ value: String?, to name: String) throws {
    let key = Self.key(name)
    let exists = index.entry(of: key)?.operation.leavesActive == true
    guard exists || value != nil else { return }
    manifest.revision += 1
    try append(
      HistoryRecord(
        operation: value == nil ? .remove : exists ? .update : .create, revision: manifest.revision,
        time: WallTime(milliseconds: manifest.revision * 1000), key: key,
        body: value.map { self.key.seal(Bytes($0), context: key) } ?? Bytes()))
  }

  static let names = ["a/1", "a/2", "a/3", "b/1", "c/1"]

  mutating func writeRandomChanges(_ count: Int, _ random: inout PRNG) throws {
    for _ in 0..<count {
      let value = random.randomBelow(4) == 0 ? nil : "value \(manifest.revision)"
      try write(value, to: Self.names[random.randomBelow(Self.names.count)])
    }
  }

  /// Returns nil if the object did not exist.
  func value(of name: String, at revision: Int64 = .max) throws -> String? {
    try index.entry(of: Self.key(name), at: revision).flatMap {
      $0.operation == .remove ? nil : try readValue($0).text
    }
  }

  func records() throws -> [HistoryRecord] { try index.entries.map(readRecord) }
}

@Suite struct `The history log` {
  let disk = SimulatedDisk(random: PRNG(seed: 1))

  func committedLog() throws -> HistoryLog {
    var (log, random) = (try HistoryLog(on: disk), PRNG(seed: 1))
    try log.writeRandomChanges(30, &random)
    try log.commit()
    return log
  }

  func hasFile(containing text: String) throws -> Bool {
    try disk.list(nil).map { FilePath($0) }.contains {
      try disk.read($0, offset: 0, count: Int(disk.size($0))).contains(Bytes(text))
    }
  }

  @Test func `every version is readable at its revision, before and after a restart`() throws {
    var (log, random) = (try HistoryLog(on: disk), PRNG(seed: 2))
    var states: [Int64: [String: String]] = [1: [:]]
    for number in 0..<100 {
      let (name, value) = (
        HistoryLog.names[random.randomBelow(5)], number % 4 == 3 ? nil : "v\(number)"
      )
      var state = states[log.manifest.revision] ?? [:]
      state[name] = value
      try log.write(value, to: name)
      states[log.manifest.revision] = state
    }
    func check(_ log: HistoryLog) throws {
      for (revision, state) in states {
        for name in HistoryLog.names {
          #expect(try log.value(of: name, at: revision) == state[name])
        }
      }
    }
    try check(log)
    try log.commit()
    try check(HistoryLog(on: disk))
  }

  @Test(arguments: [false, true])
  func `a power loss at any step of a commit leaves the old or the new history`(expires: Bool)
    throws
  {
    for seed: UInt64 in 0..<200 {
      let disk = SimulatedDisk(random: PRNG(seed: seed))
      var (log, random) = (try HistoryLog(on: disk), PRNG(seed: seed))
      try log.writeRandomChanges(15, &random)
      try log.commit()
      let old = try log.records()
      try log.writeRandomChanges(15, &random)
      if expires {
        try log.expireChanges(through: WallTime(milliseconds: 12_000), bytesMax: 1 << 20)
      }
      let new = try log.records()
      disk.operationsBeforeCrash = Int(seed % 20)
      let isCommitted = (try? log.commit()) != nil
      disk.operationsBeforeCrash = nil
      disk.crash()
      let reopened = try HistoryLog(on: disk)
      #expect(!reopened.isCorrupted, "seed \(seed)")
      #expect(try (isCommitted ? [new] : [old, new]).contains(reopened.records()), "seed \(seed)")
    }
  }

  @Test func `a version is recorded only if its desired state differs from the last one`() throws {
    var (log, random) = (try HistoryLog(on: disk), PRNG(seed: 3))
    var last: Int?
    for _ in 0..<300 {
      let number = random.randomBelow(4) == 0 ? random.randomBelow(3) : last ?? 0
      let data = [#""a":"\#(number)","b":"""#, #""b":"","a":"\#(number)""#][random.randomBelow(2)]
      let metadata = #"{"name":"1","managedFields":[{"manager":"m\#(random.randomBelow(2))"}]}"#
      var stored = KeyValue()
      stored.key = HistoryLog.key("a/1")
      stored.value = Bytes(#"{"metadata":\#(metadata),"data":{\#(data)}}"#)
      let count = log.index.entries.count
      log.manifest.revision += 1
      let revision = log.manifest.revision
      try log.recordListPage([stored], at: revision, now: WallTime(milliseconds: revision * 1000))
      #expect(log.index.entries.count - count == (number == last ? 0 : 1))
      last = number
      // A restart discards the cached hashes.
      guard random.randomBelow(20) == 0 else { continue }
      try log.commit()
      log = try HistoryLog(on: disk)
    }
  }

  @Test func `records that were written but not committed never reappear`() throws {
    var log = try committedLog()
    let committed = try log.records()
    for _ in 0..<20 { try log.write("uncommitted", to: "a/1") }
    log = try HistoryLog(on: disk)
    try log.write("new", to: "b/1")
    try log.compact()
    try log.commit()
    let reopened = try HistoryLog(on: disk)
    #expect(try reopened.records().dropLast() == committed[...] && !reopened.isCorrupted)
    #expect(try reopened.value(of: "b/1") == "new" && !hasFile(containing: "uncommitted"))
  }

  @Test func `a damaged, truncated or missing segment is reported and yields no wrong record`()
    throws
  {
    let log = try committedLog()
    let (records, segment) = (try log.records(), log.manifest.segments[1])
    let path = HistoryManifest.Segment.path(segment.number)
    let damages: [(SimulatedDisk) -> Void] =
      stride(from: 0, to: segment.length, by: 7).flatMap { offset -> [(SimulatedDisk) -> Void] in
        [
          { $0.tamperWithFile(path) { $0[offset] ^= 1 } },
          { $0.tamperWithFile(path) { $0.removeSubrange(offset...) } },
        ]
      } + [{ $0.delete(path) }]
    for damage in damages {
      let copy = disk.copy()
      damage(copy)
      let reopened = try HistoryLog(on: copy)
      #expect(try reopened.isCorrupted && reopened.records().allSatisfy(records.contains))
    }
  }

  @Test func `damage after the log was opened is an error and not an empty value`() throws {
    let log = try committedLog()
    disk.tamperWithFile(HistoryManifest.Segment.path(log.manifest.segments[0].number)) {
      $0[20] ^= 1
    }
    #expect(throws: HistoryError.self) { try log.readValue(log.index.entries[0]) }
  }

  @Test(arguments: ["another key", "an older store", "a damaged manifest"])
  func `a history that is damaged or does not match the store is moved aside, not deleted`(
    cause: String
  ) throws {
    let revision = try committedLog().manifest.revision
    let files = try disk.list(nil).sorted()
    if cause == "a damaged manifest" { disk.tamperWithFile(HistoryManifest.path) { $0[30] ^= 1 } }
    var archive: FilePath?
    let log = try HistoryLog(
      on: disk, key: SimulatedEncryptionKey(name: cause == "another key" ? 2 : 1),
      storeRevision: cause == "an older store" ? revision - 1 : revision, segmentBytes: 300
    ) { archive = $0 }
    #expect(log.index.entries.isEmpty)
    #expect(try archive != nil && disk.list(archive).sorted() == files)
  }

  @Test func `records from a peer are sorted by revision, and duplicates are dropped`() throws {
    let records = try committedLog().records()
    for seed: UInt64 in 0..<20 {
      var random = PRNG(seed: seed)
      let disk = SimulatedDisk(random: random.fork())
      var log = try HistoryLog(on: disk)
      for record in (records + records.prefix(10)).shuffled(using: &random) {
        try log.append(record)
      }
      try log.commit()
      #expect(try HistoryLog(on: disk).records() == records)
    }
  }

  @Test func `a range of revisions excludes its start and includes its end`() throws {
    let index = try committedLog().index
    let revisions = index.entries.map(\.revision)
    for start: Int64 in 0..<32 {
      for end: Int64 in 0..<32 {
        let found = index.entries(after: start, through: end).map(\.revision)
        #expect(found == revisions.filter { start < $0 && $0 <= end })
      }
    }
  }

  @Test func `a purge erases an object's earlier versions from the disk, and nothing else`() throws
  {
    var log = try HistoryLog(on: disk)
    for (name, value) in [("a/1", "leaked"), ("a/2", "old"), ("a/2", "new"), ("a/1", "changed")] {
      try log.write(value, to: name)
    }
    try log.commit()
    let key = Bytes(joining: ["/history/purges", HistoryLog.key("a/1")])
    try log.purge([#require(PurgeRequest(KeyValue(key: key, modRevision: log.manifest.revision)))])
    try log.commit()
    #expect(try log.index.entries.map(log.readValue) == ["old", "new", "changed"])
    #expect(try !hasFile(containing: "leaked") && hasFile(containing: "changed"))
  }
}
