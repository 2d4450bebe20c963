import Base
import KVStore
import Testing

/// `Tests/EndToEnd/store` tests interoperability with etcd in both directions.
@Suite struct `bbolt files` {
  private typealias Buckets = [(name: Bytes, entries: [BoltEntry])]

  private func buckets(entries count: Int, _ random: inout PRNG) -> Buckets {
    let entries = (0..<count).map { number in
      let length =
        random.randomBool(Probability(1, in: 50))
        ? random.randomBelow(70_000) : random.randomBelow(600)
      let value = Bytes(Array(repeating: UInt8(truncatingIfNeeded: number), count: length))
      return BoltEntry(key: Bytes("k\(1_000_000 + number)"), value: value)
    }
    return [("empty", []), ("key", entries), ("meta", [BoltEntry(key: "a", value: "")])]
  }

  private func file(of buckets: Buckets) -> Bytes {
    var plan = BoltLayoutPlan()
    for bucket in buckets {
      plan.start(bucket: bucket.name)
      for entry in bucket.entries { plan.add(entry) }
    }
    var (writer, buffer) = (BoltWriter(plan), ByteBuffer())
    writer.writeInitialPages(into: &buffer)
    for entry in buckets.flatMap(\.entries) { writer.add(entry, into: &buffer) }
    writer.writeFinalPages(into: &buffer)
    #expect(UInt64(buffer.count) == writer.size)
    return buffer.take()
  }

  private func read(_ file: Bytes) throws(BoltError) -> Buckets {
    let reader = try BoltReader(size: UInt64(file.count)) { offset, count in
      offset < file.count ? file.dropFirst(Int(offset)).prefix(count) : Bytes()
    }
    var buckets: Buckets = []
    for name in reader.bucketNames {
      var (cursor, entries) = (try reader.entries(of: name), [BoltEntry]())
      while let entry = try cursor.next() { entries.append(entry) }
      buckets.append((name, entries))
    }
    return buckets
  }

  /// The largest count produces a tree of three levels.
  @Test(arguments: [0, 1, 20, 8_000])
  func `a written file is read back unchanged`(count: Int) throws {
    var random = PRNG(seed: UInt64(count))
    let written = buckets(entries: count, &random)
    let found = try read(file(of: written))
    #expect(found.map(\.name) == written.map(\.name))
    #expect(found.map(\.entries) == written.map(\.entries))
  }

  @Test func `truncated files and files of other formats are rejected`() {
    var random = PRNG(seed: 1)
    let original = file(of: buckets(entries: 200, &random))
    for length in stride(from: 0, to: original.count, by: 4096) {
      #expect(throws: BoltError.self) { try read(original.prefix(length)) }
    }
    #expect(throws: BoltError.notBolt) { try read(Bytes(Array(repeating: 7, count: 1 << 16))) }
  }

  @Test func `damaged files never trap`() {
    var random = PRNG(seed: 2)
    let original = file(of: buckets(entries: 60, &random)).array
    var rejected = 0
    for _ in 0..<3_000 {
      var damaged = original
      for _ in 0...random.randomBelow(6) {
        // The structural fields are at the start of a page.
        let offset = 4096 * random.randomBelow(original.count / 4096) + random.randomBelow(96)
        damaged[offset] = UInt8(truncatingIfNeeded: random.next())
      }
      if (try? read(Bytes(damaged))) == nil { rejected += 1 }
    }
    #expect(rejected > 100)
  }
}
