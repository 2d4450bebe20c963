import Base
import Benchmark
import EtcdAPI
import EventLoop
import Linux
import Protobuf

/// Measures one member with a large data set: a restart, large lists and a compaction.
struct LargeStore {
  typealias Row = (what: String, figure: String)

  private let cluster: StoreCluster
  private let loop: EventLoop
  private let keys: BenchKeys
  private let keyCount: Int
  private var connection: CallConnection
  private var rows: [Row] = []

  private static let putsPerTransaction = 100
  private static let pagesMin = 500
  private static let everything = RangeRequest(key: "0", rangeEnd: ":")

  static func measure(_ server: ServerProgram, plan: BenchPlan) throws -> [Row] {
    let cold = try StoreCluster.with(server, members: 3, directory: plan.directory) { cluster in
      try cluster.restart()
      return cluster.startTime
    }
    return try StoreCluster.with(server, members: 1, directory: plan.directory) { cluster in
      var large = try LargeStore(cluster, plan)
      large.rows.append(("restart of three empty members, s", decimal(seconds(cold))))
      try large.listLargeValues()
      try large.fill()
      try large.restart()
      try large.listAll()
      try large.pageDuringLists()
      try large.compact()
      return large.rows
    }
  }

  private init(_ cluster: StoreCluster, _ plan: BenchPlan) throws {
    self.cluster = cluster
    loop = try EventLoop()
    keys = BenchKeys(clients: 1, valueBytes: plan.valueBytes)
    keyCount = plan.keyCount
    connection = try CallConnection(to: cluster.endpoints[0], loop: loop)
  }

  private mutating func listLargeValues() throws {
    let value = Bytes(Array(repeating: 0x61, count: 20_000))
    for number in 0..<400 {
      _ = try connection.send(.put, PutRequest(key: Bytes("large/\(number)"), value: value))
    }
    let list = RangeRequest(key: "large/", rangeEnd: "large0")
    let found = try RangeResponse(decoding: connection.send(.range, list))
    try require(found.kvs.count(where: { $0.value == value }) == 400, "large values are missing")
    try waitUntilIdle()
    let (before, count) = (try status().cpuTime, 100)
    for _ in 0..<count {
      try connection.finish(connection.start(.range, list, keepsResponse: false))
    }
    let milliseconds = 1000 * seconds(try status().cpuTime - before) / Double(count)
    rows.append(("list of 400 values of 20 kB, ms of CPU", decimal(milliseconds, 1)))
  }

  private func fill() throws {
    var calls = Deque<CallConnection.Call>()
    for first in stride(from: 0, to: keyCount, by: Self.putsPerTransaction) {
      let puts = (first..<min(first + Self.putsPerTransaction, keyCount)).map { key in
        RequestOp(request: .put(PutRequest(key: keys.text(key), value: keys.value(UInt64(key)))))
      }
      calls.append(try connection.start(.txn, TxnRequest(success: puts)))
      if calls.count > 8, let oldest = calls.popFirst() { try connection.finish(oldest) }
    }
    while let call = calls.popFirst() { try connection.finish(call) }
  }

  private mutating func restart() throws {
    try waitUntilIdle()
    let before = try status().residentBytes
    connection.close()
    try cluster.restart()
    connection = try CallConnection(to: cluster.endpoints[0], loop: loop)
    try waitUntilIdle()
    let after = try status().residentBytes
    rows.append(("first linearizable read after kill -9, s", decimal(seconds(cluster.startTime))))
    rows.append(
      ("resident memory before and after kill -9, MiB", "\(before >> 20), \(after >> 20)"))
  }

  private mutating func listAll() throws {
    let before = try status().residentBytes
    var peak = before
    let call = try connection.start(.range, Self.everything)
    while !loop.run(atMost: .milliseconds(10), until: { call.isFinished }) {
      peak = max(peak, try status().residentBytes)
    }
    peak = max(peak, try status().residentBytes)
    let found = try RangeResponse(decoding: connection.finish(call)).kvs
    let matches = found.enumerated().allSatisfy { key, pair in
      pair.key == keys.text(key) && pair.value == keys.value(UInt64(key))
    }
    try require(
      matches && found.count == keyCount, "the listed keys and values differ from those written")
    let growth = Double(peak - before) / Double(call.byteCount)
    rows.append(("memory for a full list / response size", decimal(growth)))
  }

  /// Requests pages while eight full lists are in progress, until there are enough samples for a
  /// p99.
  private mutating func pageDuringLists() throws {
    var (times, random) = ([Duration](), PRNG(seed: 1))
    while times.count < Self.pagesMin {
      let lists = try ListReader(Self.everything, count: 8, from: cluster.endpoints[0])
      repeat {
        let first = random.randomBelow(keyCount - 500)
        let page = RangeRequest(key: keys.text(first), rangeEnd: keys.text(first + 500), limit: 500)
        let start = Machine.now()
        let response = try connection.send(.range, page)
        times.append(Machine.now() - start)
        try require(
          RangeResponse(decoding: response).kvs.count == 500,
          "a range response has fewer than the expected 500 keys")
        _ = loop.run(atMost: .milliseconds(10)) { false }
      } while try !lists.isDone()
    }
    times.sort()
    let percentiles = [times[times.count / 2], times[times.count * 99 / 100]]
    rows.append(
      (
        "read of 500 keys during eight full lists, p50 and p99, ms",
        percentiles.map { decimal(1000 * seconds($0), 1) }.joined(separator: ", ")
      ))
  }

  private mutating func compact() throws {
    var revision: Int64 = 0
    for key in stride(from: 0, to: keyCount, by: keyCount / 1000) {
      let response = try connection.send(
        .put, PutRequest(key: keys.text(key), value: keys.value(1)))
      revision = try PutResponse(decoding: response).header?.revision ?? 0
    }
    try waitUntilIdle()
    let before = try writtenBytes()
    _ = try connection.send(.compact, CompactionRequest(revision: revision, physical: true))
    try waitUntilIdle()
    let written = Double(try writtenBytes() - before) / Double(1 << 20)
    rows.append(
      ("compaction after 1,000 evenly distributed puts, MiB written", decimal(written, 1)))
  }

  // MARK: - The member's process

  /// Waits until the member has been nearly idle for a second.
  private func waitUntilIdle() throws {
    for _ in 0..<60 {
      let before = (cpu: try status().cpuTime, written: try writtenBytes())
      _ = loop.run(atMost: .seconds(1)) { false }
      let isIdle = try status().cpuTime - before.cpu < .milliseconds(50)
      if isIdle, try writtenBytes() - before.written < 64 << 10 { return }
    }
    throw BenchError.checkFailed("timed out waiting for the member to become idle")
  }

  private func status() throws -> ProcessStatus {
    guard let status = try ProcessStatus.read(pid: cluster.pids[0]), !status.isZombie else {
      throw BenchError.checkFailed("the member exited unexpectedly")
    }
    return status
  }

  /// Returns the bytes that the process has passed to write(2) and similar calls (proc_pid_io(5)).
  private func writtenBytes() throws -> Int {
    let fields = try Files.read("/proc/\(cluster.pids[0])/io").text.split { $0.isWhitespace }
    guard let count = fields.drop(while: { $0 != "wchar:" }).dropFirst().first.flatMap({ Int($0) })
    else { throw BenchError.checkFailed("/proc/PID/io does not report the bytes written (wchar)") }
    return count
  }

  private func require(_ condition: Bool, _ message: String) throws {
    if !condition { throw BenchError.checkFailed(message) }
  }
}
