import Base
import EtcdAPI

/// The metadata of all records, in memory: in revision order, and linked for each object.
struct HistoryIndex {
  /// The position of a record in the segment files.
  struct Location {
    var segment: UInt32
    var offset: UInt32
    let length: UInt32
  }

  /// The metadata of one recorded version of an object.
  struct VersionEntry {
    let revision: Int64
    let time: WallTime
    var location: Location
    /// The position of the entry in `entries`, and that of its object in `objects`.
    fileprivate(set) var position: Int32 = 0
    fileprivate(set) var object: Int32 = 0
    fileprivate var previous: Int32 = -1
    fileprivate var origin: Int32 = 0
    let operation: HistoryRecord.Operation
    let isObserved: Bool
  }

  struct IndexedObject {
    let key: Bytes
    fileprivate var last: Int32 = -1
    fileprivate var contentHashes: ObjectContentHashes?
  }

  private(set) var entries: [VersionEntry] = []
  private(set) var objects: [IndexedObject] = []
  private var origins: [(encoded: Bytes, decoded: WriteOrigin)] = []
  private var objectNumbers: [Bytes: Int32] = [:]
  private var originNumbers: [Bytes: Int32] = [:]

  // MARK: - Reading

  func key(of entry: VersionEntry) -> Bytes { objects[Int(entry.object)].key }
  func origin(of entry: VersionEntry) -> WriteOrigin { origins[Int(entry.origin)].decoded }
  func previousVersion(_ entry: VersionEntry) -> VersionEntry? { self[entry.previous] }

  /// Returns an object's last entry up to a revision.
  func entry(of object: IndexedObject, at revision: Int64 = .max) -> VersionEntry? {
    var found = self[object.last]
    while let later = found, later.revision > revision { found = previousVersion(later) }
    return found
  }

  func entry(of key: Bytes, at revision: Int64 = .max) -> VersionEntry? {
    objectNumbers[key].flatMap { entry(of: objects[Int($0)], at: revision) }
  }

  /// Returns an entry and the earlier ones of its object, newest first.
  func versions(from entry: VersionEntry?) -> some Sequence<VersionEntry> {
    sequence(state: entry) { next in exchange(&next, with: next.flatMap(previousVersion)) }
  }

  func entries(after start: Int64, through end: Int64) -> ArraySlice<VersionEntry> {
    entries[entryCount(through: min(start, end))..<entryCount(through: end)]
  }

  /// Returns the revision of the last change up to a time; 0 if there is none.
  func revision(at time: WallTime) -> Int64 {
    entries.last { $0.time <= time && !$0.isObserved }?.revision ?? 0
  }

  /// The cached digest of the last version of the entry's object.
  subscript(digestOf entry: VersionEntry) -> ObjectContentHashes? {
    get { objects[Int(entry.object)].contentHashes }
    set { objects[Int(entry.object)].contentHashes = newValue }
  }

  private subscript(position: Int32) -> VersionEntry? {
    position < 0 ? nil : entries[Int(position)]
  }

  private func entryCount(through revision: Int64) -> Int {
    var (low, high) = (0, entries.count)
    while low < high {
      let middle = (low + high) / 2
      if entries[middle].revision <= revision { low = middle + 1 } else { high = middle }
    }
    return low
  }

  // MARK: - Writing

  /// Adds a record. If it is older than the last one, call `sort` before reading.
  mutating func append(
    _ record: HistoryRecord, at location: Location, digest: ObjectContentHashes? = nil
  ) {
    let entry = VersionEntry(
      revision: record.revision, time: record.time, location: location,
      operation: record.operation, isObserved: record.isObserved)
    append(entry, key: record.key, origin: record.origin, digest: digest)
  }

  mutating func relocateEntry(_ position: Int32, to segment: UInt32, offset: Int) {
    entries[Int(position)].location.segment = segment
    entries[Int(position)].location.offset = UInt32(offset)
  }

  /// Restores the revision order, and drops the records that were added twice.
  mutating func sort() {
    func sortKey(_ entry: VersionEntry) -> (Int64, Int) {
      (entry.revision, entry.isObserved ? 1 : 0)
    }
    if zip(entries, entries.dropFirst()).contains(where: { sortKey($1) < sortKey($0) }) {
      rebuild(from: entries.sorted { sortKey($0) < sortKey($1) })
    }
    remove(
      entries.compactMap { entry in
        previousVersion(entry).flatMap { sortKey($0) == sortKey(entry) ? $0 : nil }
      })
  }

  mutating func remove(_ removed: [VersionEntry]) {
    guard !removed.isEmpty else { return }
    var isRetained = [Bool](repeating: true, count: entries.count)
    for entry in removed { isRetained[Int(entry.position)] = false }
    rebuild(from: entries.lazy.filter { isRetained[Int($0.position)] })
  }

  private mutating func rebuild(from retained: some Sequence<VersionEntry>) {
    var rebuilt = HistoryIndex()
    rebuilt.entries.reserveCapacity(entries.count)
    for entry in retained {
      rebuilt.append(entry, key: key(of: entry), origin: origins[Int(entry.origin)].encoded)
    }
    self = rebuilt
  }

  /// New keys and origins are copied, because they are slices of large buffers.
  private mutating func append(
    _ new: VersionEntry, key: Bytes, origin: Bytes, digest: ObjectContentHashes? = nil
  ) {
    var entry = new
    entry.position = Int32(entries.count)
    entry.object = objectNumbers[key] ?? Int32(objects.count)
    if entry.object == objects.count {
      let copy = Bytes(key.array)
      objects.append(IndexedObject(key: copy))
      objectNumbers[copy] = entry.object
    }
    entry.origin = originNumbers[origin] ?? Int32(origins.count)
    if entry.origin == origins.count {
      let copy = Bytes(origin.array)
      origins.append((copy, WriteOrigin(decoding: copy)))
      originNumbers[copy] = entry.origin
    }
    entry.previous = exchange(&objects[Int(entry.object)].last, with: entry.position)
    self[digestOf: entry] = digest
    entries.append(entry)
  }
}
