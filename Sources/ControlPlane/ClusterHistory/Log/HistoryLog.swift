import Base

/// The history on disk: records in segment files, a manifest, and an index in memory.
///
/// Nothing is durable before `commit`, so a crash returns to the last commit. After an error, the
/// value must be dropped and the log opened again. Every call blocks.
struct HistoryLog {
  typealias Entry = HistoryIndex.VersionEntry
  typealias Segment = HistoryManifest.Segment

  var manifest: HistoryManifest
  var index = HistoryIndex()
  /// Whether records were lost. The state is then unknown until the store is listed again.
  var isCorrupted = false
  let key: any EncryptionKey
  let disk: any Disk
  private let segmentBytes: Int
  private var committed: HistoryManifest?
  /// The bytes appended to the last segment that have not been written to disk yet.
  private var unwritten = ByteBuffer()
  private var unsynced: Set<UInt32> = []
  private var lastNumber: UInt32 = 0

  /// Files of another store, or with an unreadable manifest, are moved to a subdirectory, which is
  /// passed to `onArchive`.
  init(
    on disk: any Disk, key: any EncryptionKey, storeRevision: Int64, segmentBytes: Int,
    onArchive: (FilePath) -> Void
  ) throws(HistoryError) {
    (self.disk, self.key, self.segmentBytes) = (disk, key, segmentBytes)
    manifest = HistoryManifest(keyName: Hex.zeroPadded(key.name))
    // The previous process may have died before its last manifest was durable.
    try perform([.syncDirectory(nil)])
    guard let text = try contents(of: HistoryManifest.path) else { return }
    guard let found = HistoryManifest.decode(text), found.keyName == manifest.keyName,
      found.revision <= storeRevision
    else {
      let directory = FilePath("before-\(CRC32C.checksum(text))")
      let files = try segmentNumbers().map(Segment.path) + [HistoryManifest.path]
      let moves = files.map {
        DiskOperation.rename($0, to: FilePath("\(directory.text)/\($0.text)"))
      }
      try perform(
        [.makeDirectory(directory)] + moves + [.syncDirectory(directory), .syncDirectory(nil)])
      onArchive(directory)
      return
    }
    (manifest, committed) = (found, found)
    lastNumber = found.segments.map(\.number).max() ?? 0
    for position in manifest.segments.indices { try loadSegment(position) }
    index.sort()
    try removeUnusedFiles()
  }

  private mutating func loadSegment(_ position: Int) throws(HistoryError) {
    let segment = manifest.segments[position]
    let file = try contents(of: Segment.path(segment.number)) ?? Bytes()
    var reader = ByteReader(file.prefix(segment.length))
    var end = 0
    while let record = HistoryRecord.read(from: &reader) {
      let length = UInt32(reader.offset - end)
      index.append(record, at: .init(segment: segment.number, offset: UInt32(end), length: length))
      end = reader.offset
    }
    if end < segment.length { isCorrupted = true }
    // Uncommitted bytes count as unused, so that `compact` erases them.
    manifest.segments[position].length = max(segment.length, file.count)
  }

  // MARK: - Records

  mutating func append(_ record: HistoryRecord, digest: ObjectContentHashes? = nil)
    throws(HistoryError)
  {
    if manifest.segments.last?.length ?? .max >= segmentBytes {
      try flush()
      manifest.segments.append(try createSegment())
    }
    let (last, start) = (manifest.segments.count - 1, unwritten.count)
    record.encode(into: &unwritten)
    let (segment, length) = (manifest.segments[last], unwritten.count - start)
    let location = HistoryIndex.Location(
      segment: segment.number, offset: UInt32(segment.length), length: UInt32(length))
    index.append(record, at: location, digest: digest)
    manifest.segments[last].length += length
  }

  func readRecord(_ entry: Entry) throws(HistoryError) -> HistoryRecord {
    let (location, path) = (entry.location, Segment.path(entry.location.segment))
    var reader: ByteReader
    if let last = manifest.segments.last, last.number == location.segment,
      case let offset = Int(location.offset) - (last.length - unwritten.count), offset >= 0
    {
      reader = ByteReader(unwritten.bytes.dropFirst(offset))
    } else {
      reader = try HistoryError.wrappingDiskErrors { () throws(DiskError) in
        ByteReader(
          try disk.read(path, offset: UInt64(location.offset), count: Int(location.length)))
      }
    }
    guard let record = HistoryRecord.read(from: &reader) else { throw .corrupted(path) }
    return record
  }

  /// Returns the value that the store had; empty for a removal.
  func readValue(_ entry: Entry) throws(HistoryError) -> Bytes {
    guard entry.operation != .remove else { return Bytes() }
    let record = try readRecord(entry)
    guard let value = key.open(record.body, context: record.key) else {
      throw .corrupted(Segment.path(entry.location.segment))
    }
    return value
  }

  // MARK: - Files

  mutating func commit() throws(HistoryError) {
    guard manifest != committed else { return }
    try flush()
    let numbers = manifest.segments.map(\.number)
    let hasOtherFiles = numbers != committed?.segments.map(\.number)
    let temporary: FilePath = "manifest.new"
    try perform(unsynced.sorted().map { .sync(Segment.path($0)) })
    if hasOtherFiles { try perform([.syncDirectory(nil)]) }
    try perform([
      .create(temporary, size: 0), .write(temporary, offset: 0, manifest.encoded), .sync(temporary),
      .rename(temporary, to: HistoryManifest.path), .syncDirectory(nil),
    ])
    (committed, unsynced) = (manifest, [])
    if hasOtherFiles { try removeUnusedFiles() }
  }

  /// Rewrites the segments that contain data that the index no longer refers to.
  mutating func compact() throws(HistoryError) {
    try flush()
    var positions: [UInt32: [Int32]] = [:]
    for entry in index.entries {
      positions[entry.location.segment, default: []].append(entry.position)
    }
    var segments: [Segment] = []
    for segment in manifest.segments {
      let entries = (positions[segment.number] ?? []).map { index.entries[Int($0)] }
      if Self.totalBytes(of: entries) == segment.length {
        segments.append(segment)
      } else if !entries.isEmpty {
        segments.append(try copyToNewSegment(entries))
      }
    }
    manifest.segments = segments
  }

  private mutating func copyToNewSegment(_ entries: [Entry]) throws(HistoryError) -> Segment {
    var segment = try createSegment()
    var buffer = ByteBuffer()
    for entry in entries {
      index.relocateEntry(entry.position, to: segment.number, offset: buffer.count)
      try readRecord(entry).encode(into: &buffer)
    }
    segment.length = buffer.count
    try perform([.write(Segment.path(segment.number), offset: 0, buffer.take())])
    unsynced.insert(segment.number)
    return segment
  }

  private mutating func createSegment() throws(HistoryError) -> Segment {
    lastNumber &+= 1
    try perform([.create(Segment.path(lastNumber), size: 0)])
    return Segment(number: lastNumber)
  }

  private mutating func flush() throws(HistoryError) {
    guard let last = manifest.segments.last, !unwritten.isEmpty else { return }
    let offset = UInt64(last.length - unwritten.count)
    try perform([.write(Segment.path(last.number), offset: offset, unwritten.take())])
    unsynced.insert(last.number)
  }

  private func removeUnusedFiles() throws(HistoryError) {
    let unused = Set(try segmentNumbers()).subtracting(manifest.segments.map(\.number))
    try perform(unused.sorted().map { .remove(Segment.path($0)) })
  }

  private func segmentNumbers() throws(HistoryError) -> [UInt32] {
    try HistoryError.wrappingDiskErrors { () throws(DiskError) in try disk.list(nil) }
      .compactMap { $0.removingSuffix(Segment.suffix).flatMap { UInt32($0) } }
  }

  private func contents(of path: FilePath) throws(HistoryError) -> Bytes? {
    do {
      return try disk.read(path, offset: 0, count: Int(try disk.size(path)))
    } catch {
      if case .notFound = error { return nil }
      throw .disk(error)
    }
  }

  private func perform(_ operations: [DiskOperation]) throws(HistoryError) {
    try HistoryError.wrappingDiskErrors { () throws(DiskError) in try disk.perform(operations) }
  }
}
