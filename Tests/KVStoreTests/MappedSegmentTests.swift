import Base
import EtcdAPI
import KVStore
import Protobuf
import Testing

/// An in-memory stand-in for a mapped file, whose content can be altered.
private final class MappedCopy: MappedFile {
  let bytes: UnsafeRawBufferPointer
  private(set) var releases = 0

  init(_ content: Bytes) {
    let copy = UnsafeMutableRawBufferPointer.allocate(byteCount: content.count, alignment: 16)
    copy.copyBytes(from: content.array)
    bytes = UnsafeRawBufferPointer(copy)
  }

  deinit { bytes.deallocate() }

  func releasePages() { releases += 1 }

  func flip(bit: Int) {
    UnsafeMutableRawBufferPointer(mutating: bytes)[bit / 8] ^= 1 << UInt8(bit % 8)
  }
}

@Suite struct `Mapped segments` {
  private static let every = RangeRequest(key: Bytes([0]), rangeEnd: Bytes([0]))

  /// Returns whether the store accepts a file with these bytes for the segment.
  private func map(_ id: SegmentID, to bytes: Bytes, in store: Store) -> Bool {
    store.space.mapSegment(id, to: MappedCopy(bytes))
  }

  private func segment(_ id: SegmentID, of store: Store) throws -> Bytes {
    let bytes = store.space.copyOfSegment(id)
    return try #require(bytes)
  }

  private func unmapped(_ store: Store) -> [SegmentID] { store.space.unmappedSegments }

  /// Returns a store whose history is in mapped sealed segments.
  private func mapped() throws -> Store {
    let store = Store(segmentBytes: 1024)
    for number in 0..<200 { try store.put(Bytes("key \(number % 50)"), Bytes("value \(number)")) }
    #expect(unmapped(store).count > 5)
    for id in unmapped(store) { #expect(map(id, to: try segment(id, of: store), in: store)) }
    #expect(unmapped(store).isEmpty)
    return store
  }

  @Test func `every revision reads the same from mapped segments`() throws {
    let store = try mapped()
    let plain = Store(segmentBytes: 1024)
    for number in 0..<200 { try plain.put(Bytes("key \(number % 50)"), Bytes("value \(number)")) }
    for revision in stride(from: Int64(2), through: 201, by: 7) {
      var request = Self.every
      request.revision = revision
      #expect(try store.range(request).kvs == plain.range(request).kvs)
    }
    let checkpoint = store.space.makeCheckpoint()
    let expected = plain.space.makeCheckpoint()
    #expect(checkpoint == expected)
  }

  @Test func `writes and compactions work with mapped segments`() throws {
    let store = try mapped()
    try store.put("key 7", "new")
    _ = try store.compact(store.space.revision)
    while store.space.isCompacting { store.space.continueCompaction(bytesMax: 1 << 20) }
    let found = try store.range(Self.every).kvs
    #expect(found.count == 50)
    #expect(found.first { $0.key == "key 7" }?.value == "new")
    #expect(found.first { $0.key == "key 8" }?.value == "value 158")
  }

  /// Each compaction removes one record, so the first ones leave holes instead of a new segment.
  @Test func `records of a mapped segment pass verification after a compaction`() throws {
    let store = try mapped()
    var request = Self.every
    request.revision = 70
    let expected = try store.range(request).kvs
    for revision in Int64(52)...70 {
      _ = try store.compact(revision)
      while store.space.isCompacting { store.space.continueCompaction(bytesMax: 1 << 20) }
      #expect(try store.range(request).kvs == expected)
      let damaged = store.space.damagedSegment
      #expect(damaged == nil)
    }
  }

  @Test func `a file with different content is not mapped`() throws {
    let store = Store(segmentBytes: 1024)
    for number in 0..<40 { try store.put(Bytes("key \(number)"), Bytes("value \(number)")) }
    let id = try #require(unmapped(store).first)
    var bytes = try segment(id, of: store).array
    #expect(!map(id, to: Bytes(bytes).dropFirst(1), in: store))
    #expect(!map(id, to: Bytes(), in: store))
    bytes[bytes.count - 1] ^= 1
    #expect(!map(id, to: Bytes(bytes), in: store))
    #expect(unmapped(store).first == id)
  }

  @Test func `the pages of a mapped file are released after use`() throws {
    let store = Store(segmentBytes: 1024)
    for number in 0..<40 { try store.put(Bytes("key \(number)"), Bytes("value \(number)")) }
    let id = try #require(unmapped(store).first)
    let file = MappedCopy(try segment(id, of: store))
    let isTaken = store.space.mapSegment(id, to: file)
    #expect(isTaken)
    #expect(file.releases == 1)
    store.space.releaseMappedPages()
    #expect(file.releases == 1)
    _ = try store.range("key 0")
    for _ in 0..<2 {
      store.space.releaseMappedPages()
      #expect(file.releases == 2)
    }
  }

  /// Returns a store with seeded writes, and the files that its sealed segments are mapped to.
  private func seededStore(isMapped: Bool) throws -> (store: Store, files: [MappedCopy]) {
    let store = Store(segmentBytes: 1024)
    var random = PRNG(seed: 7)
    for number in 0..<200 {
      try store.put(Bytes("key \(random.next() % 20)"), Bytes("value \(number)"))
    }
    var files: [MappedCopy] = []
    for id in unmapped(store) where isMapped {
      let file = MappedCopy(try segment(id, of: store))
      let isTaken = store.space.mapSegment(id, to: file)
      #expect(isTaken)
      files.append(file)
    }
    return (store, files)
  }

  enum Scan: CaseIterable {
    case hash, backup, compaction, sendToPeer
  }

  private func run(_ scan: Scan, on store: Store) throws -> AnyHashable {
    switch scan {
    case .hash: return try store.space.hash(at: 0).hash
    case .backup:
      var (backup, file) = (try store.space.startBackup(identity: nil), ByteBuffer())
      while !backup.isFinished { file.write(backup.nextChunk(bytesMax: 700)) }
      return file.take()
    case .compaction:
      _ = try store.compact(store.space.revision)
      while store.space.isCompacting { store.space.continueCompaction(bytesMax: 700) }
      return try store.range(Self.every)
    case .sendToPeer: return try store.space.segments.map { try segment($0, of: store) }
    }
  }

  @Test(arguments: Scan.allCases)
  func `a scan releases every segment and has the same result as in memory`(scan: Scan) throws {
    let (store, files) = try seededStore(isMapped: true)
    let expected = try run(scan, on: seededStore(isMapped: false).store)
    #expect(try run(scan, on: store) == expected)
    // A compaction skips the newest segments if none of their records is superseded.
    let scanned = scan == .compaction ? Array(files.prefix(5)) : files
    // A backup reads each segment for its authors and for its records, in each of two passes.
    let scans = scan == .backup ? 4 : 1
    #expect(files.count > 5)
    // The first release happened when the file was mapped.
    for file in scanned { #expect(file.releases == 1 + scans) }
  }

  @Test func `a restore releases each segment before it reads the next`() throws {
    let (store, _) = try seededStore(isMapped: false)
    let checkpoint = store.space.makeCheckpoint()
    var restorer = try KeySpaceRestorer(
      manifest: checkpoint.manifest, configuration: KeySpaceConfiguration(segmentBytes: 1024))
    var files: [MappedCopy] = []
    for id in checkpoint.segments {
      let file = MappedCopy(try segment(id, of: store))
      try restorer.addSegment(mapped: file)
      #expect(file.releases == 1)
      files.append(file)
    }
    let restored = try restorer.buildKeySpace()
    // Later segments supersede records of the first, so it was read again.
    #expect(files.first?.releases == 2)
    let (hash, expected) = (try restored.hash(at: 0).hash, try store.space.hash(at: 0).hash)
    #expect(hash == expected)
  }
}

@Suite struct `A bit flip in a mapped segment` {
  enum Operation: CaseIterable {
    case get, list, keysOnly, sortByValue, previousValue, keepValue, compare, delete, revoke, watch
    case hash, backup, compact, sendToPeer
  }

  private static let every = RangeRequest(key: Bytes([0]), rangeEnd: Bytes([0]))

  private func makeStore() throws -> (store: Store, file: MappedCopy) {
    let store = Store(segmentBytes: 1024)
    _ = try store.grant(5, ttl: 100)
    for key in ["a", "b", "c", "b", "c", "d", "e", "f"] {
      try store.put(Bytes(key), Bytes(String(repeating: key, count: 120)), lease: 5)
    }
    let id = store.space.segments[0]
    let content = store.space.copyOfSegment(id)
    let file = MappedCopy(try #require(content))
    let isMapped = store.space.mapSegment(id, to: file)
    #expect(isMapped)
    return (store, file)
  }

  private func run(_ operation: Operation, on store: Store) throws -> AnyHashable {
    var (range, put) = (Self.every, PutRequest(key: "a"))
    switch operation {
    case .get: return try store.range("a")
    case .list: break
    case .keysOnly: range.keysOnly = true
    case .sortByValue: (range.sortTarget, range.keysOnly) = (.value, true)
    case .previousValue:
      put.prevKv = true
      return try store.apply(.put, put.encoded)
    case .keepValue:
      put.ignoreValue = true
      _ = try store.apply(.put, put.encoded)
    case .compare:
      var (compare, request) = (Compare(), TxnRequest())
      (compare.key, compare.target) = ("a", .value)
      compare.targetUnion = .value(Bytes(String(repeating: "a", count: 120)))
      request.compare = [compare]
      return try store.transaction(request)
    case .delete:
      return try store.apply(
        .deleteRange, DeleteRangeRequest(key: "a", rangeEnd: "z", prevKv: true).encoded)
    case .revoke: _ = try store.revoke(5)
    case .watch:
      _ = store.pump()
      store.watch(WatchCreateRequest(key: "a", rangeEnd: "z", startRevision: 2, prevKv: true))
      return store.pump()
    case .hash: return try store.space.hash(at: 0).hash
    case .backup:
      var (backup, parts) = (try store.space.startBackup(identity: nil), [Bytes]())
      while !backup.isFinished, store.space.damagedSegment == nil {
        parts.append(backup.nextChunk(bytesMax: 1 << 20))
      }
      return parts
    case .compact:
      _ = try store.compact(store.space.revision)
      store.space.continueCompaction(bytesMax: 1 << 20)
    case .sendToPeer: return store.space.copyOfSegment(store.space.segments[0]) ?? Bytes()
    }
    return try store.range(range)
  }

  @Test(arguments: Operation.allCases)
  func `a bit flip is detected or does not change the result`(operation: Operation) throws {
    let (intact, original) = try makeStore()
    let expected = try run(operation, on: intact)
    var detected = 0
    for bit in stride(from: 0, to: original.bytes.count * 8, by: 7) {
      let (store, file) = try makeStore()
      file.flip(bit: bit)
      let result = try run(operation, on: store)
      if store.space.damagedSegment != nil {
        detected += 1
      } else {
        try #require(result == expected, "bit \(bit)")
      }
    }
    #expect(detected > 0)
  }

  @Test(arguments: [false, true])
  func `a bit flip is detected while a long response is being sent`(keysOnly: Bool) throws {
    // The header and the key of the first record.
    for bit in 8 * 8..<59 * 8 {
      let (store, file) = try makeStore()
      var (request, before, after) = (Self.every, ByteBuffer(), ByteBuffer())
      request.keysOnly = keysOnly
      var reading = try store.space.startRangeRead(request, identity: nil, header: Store.header)
      store.space.continueRangeRead(&reading, keysMax: 100)
      var (first, second) = (reading.response, reading.response)
      first.writeNextPart(into: &before)
      file.flip(bit: bit)
      second.writeNextPart(into: &after)
      let isDetected = store.space.damagedSegment != nil
      try #require(isDetected || before.bytes == after.bytes, "bit \(bit)")
    }
  }
}
