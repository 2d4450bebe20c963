import Base

/// All key changes in order, stored in append-only segments.
///
/// Each record has a consecutive ordinal, starting at 1; only compactions leave gaps. Records are
/// referenced by ordinal, so a compaction can move them without updating references.
struct RevisionLog: ~Copyable {
  /// A segment is sealed once it is this long.
  let segmentBytes: Int
  /// The sealed segments, followed by the tail segment.
  private(set) var segments: [LogSegment]
  private(set) var segmentIDs: [SegmentID]
  /// The first ordinal of each segment, for searching without touching the segments.
  private var starts: [UInt64]
  private(set) var nextOrdinal: UInt64 = 1
  /// The size of all segments, excluding holes.
  private(set) var bytes: Int
  var damage = SegmentDamageReport()

  init(segmentBytes: Int) {
    precondition(segmentBytes >= 1024, "a segment holds at least a few records")
    self.segmentBytes = segmentBytes
    segments = [LogSegment(capacity: segmentBytes)]
    segmentIDs = []
    starts = [1]
    bytes = LogSegment.headerBytes
  }

  var tail: Int { segments.count - 1 }

  // MARK: Reading

  func record(_ ordinal: UInt64) -> LogRecord? {
    guard let (segment, slot) = recordLocation(of: ordinal) else { return nil }
    return segments[segment].unverifiedRecord(slot).verified
  }

  /// Returns a key's newest record at `revision`, or nil if the key did not exist. The search
  /// starts at its record `ordinal`.
  func newestRecord(from ordinal: UInt64, at revision: Int64) -> LogRecord? {
    var ordinal = ordinal
    while ordinal != 0, let record = record(ordinal) {
      if record.main <= revision { return record.isTombstone ? nil : record }
      ordinal = record.previous
    }
    return nil
  }

  /// Prefetches the memory that reading or superseding these records accesses first.
  func prefetch(_ ordinals: [UInt64], isForWrites: Bool, by prefetch: inout MemoryPrefetcher) {
    let bytes = isForWrites ? 128 : 384
    var locations: [(segment: Int, slot: Int)] = []
    locations.reserveCapacity(ordinals.count)
    for ordinal in ordinals {
      if let location = recordLocation(of: ordinal) { locations.append(location) }
    }
    // This loop is kept short, so that its cache misses overlap.
    let offsets = locations.map { segment, slot in segments[segment].entries[slot].offset }
    for ((segment, slot), offset) in zip(locations, offsets) {
      let memory = segments[segment].memory
      prefetch.addRange(memory, at: Int(offset), bytes: bytes)
      // The verification of a mapped record also reads its last bytes.
      if segments[segment].source != nil, slot + 1 < segments[segment].count {
        let end = Int(segments[segment].entries[slot + 1].offset)
        prefetch.addRange(memory, at: end - 1, bytes: 1)
      }
    }
    prefetch.loadIntoCache()
  }

  private func recordLocation(of ordinal: UInt64) -> (segment: Int, slot: Int)? {
    // This search has no branch that depends on the ordinal, so none is mispredicted.
    var (segment, count) = (0, starts.count)
    while count > 1 {
      let half = count >> 1
      segment &+= half &* (starts[segment &+ half] <= ordinal ? 1 : 0)
      count &-= half
    }
    guard let slot = segments[segment].slot(of: ordinal) else { return nil }
    return (segment, slot)
  }

  func recordLocation(atOrAfter ordinal: UInt64) -> (segment: Int, slot: Int)? {
    var segment = max(0, firstIndexByBinarySearch(segments.count) { starts[$0] <= ordinal } - 1)
    var slot = segments[segment].slot(atOrAfter: ordinal)
    while slot == segments[segment].count {
      if segment == tail { return nil }
      segment += 1
      slot = 0
    }
    return (segment, slot)
  }

  /// Returns the ordinal of the first record with at least this main revision, or `nextOrdinal`.
  func ordinal(atOrAfterRevision revision: Int64) -> UInt64 {
    // Exclude the last segment if it is empty. No other segment can be empty.
    let filled = segments[tail].isEmpty ? tail : segments.count
    let segment = firstIndexByBinarySearch(filled) { segments[$0].lastRevision < revision }
    guard segment < filled else { return nextOrdinal }
    let slot = segments[segment].slot(atOrAfterRevision: revision)
    return damage.segment == nil ? segments[segment].ordinal(slot) : nextOrdinal
  }

  // MARK: Appending

  mutating func append(_ change: LogChange, wall: WallTime, user: Bytes) {
    let bodyLength = change.bodyLength
    let length = LogRecord.headerBytes + bodyLength + user.count
    if segments[tail].memory.remaining < length { sealTailSegment(nextCapacity: length) }
    let ordinal = nextOrdinal
    nextOrdinal += 1
    let memory = segments[tail].memory
    let start = memory.count
    let tombstone = change.put == nil ? LogRecord.tombstoneBit : 0
    memory.append(littleEndian: UInt32(bodyLength))
    memory.append(littleEndian: UInt32(change.key.count))
    memory.append(littleEndian: ordinal)
    memory.append(littleEndian: change.main)
    memory.append(littleEndian: change.previous)
    memory.append(littleEndian: wall.milliseconds)
    memory.append(littleEndian: UInt32(change.sub) | tombstone)
    memory.append(littleEndian: UInt32(user.count))
    change.appendBody(to: memory)
    memory.append(user)
    precondition(memory.count == start + length, "a record has the length that was computed")
    segments[tail].registerAppendedRecord(at: start, superseded: 0)
    bytes += length
    markSuperseded(change.previous, length: change.previousLength, by: change.main)
  }

  mutating func markSuperseded(_ ordinal: UInt64, length: Int? = nil, by revision: Int64) {
    guard ordinal != 0, let (segment, slot) = recordLocation(of: ordinal) else { return }
    segments[segment].markSuperseded(slot, length: length, by: revision)
  }

  /// Seals the tail and starts a new one with space for a record of `nextCapacity` bytes.
  mutating func sealTailSegment(nextCapacity: Int = 0) {
    let capacity = max(segmentBytes, LogSegment.headerBytes + nextCapacity)
    guard !segments[tail].isEmpty else {
      segments[tail] = LogSegment(capacity: capacity)
      return
    }
    segmentIDs.append(segments[tail].seal())
    segments.append(LogSegment(capacity: capacity))
    starts.append(nextOrdinal)
    bytes += LogSegment.headerBytes
  }

  // MARK: Mapped files

  /// The sealed segments that are still in heap memory.
  var unmapped: [SegmentID] {
    segmentIDs.indices.filter { segments[$0].memory.file == nil }.map { segmentIDs[$0] }
  }

  /// Switches a sealed segment to its mapped file. Returns false if the file does not match.
  mutating func mapSegment(_ position: Int, to file: any MappedFile) -> Bool {
    precondition(position < tail, "the tail is not in a file")
    guard segments[position].memory.hasSameContents(file), let memory = AppendOnlyBuffer(file)
    else {
      return false
    }
    let source = MappedSegmentSource(segmentIDs[position], reportingTo: damage)
    segments[position].switchToMappedFile(to: memory, source: source)
    file.releasePages()
    return true
  }

  /// Releases the pages of the mapped segments that were read since their last release. Each takes
  /// a system call, and a large store has thousands of segments.
  func releaseMappedPages() {
    for position in segments.indices where segments[position].source?.hasResidentPages == true {
      segments[position].releaseMappedPages()
    }
  }

  // MARK: Replacing

  /// Replaces sealed segments with one that has fewer records, or removes them if it is empty.
  mutating func replaceSegments(_ range: Range<Int>, by segment: LogSegment) {
    precondition(range.upperBound <= tail, "the tail is not replaced")
    for position in range { bytes -= segments[position].bytes }
    guard !segment.isEmpty else {
      segments.removeSubrange(range)
      segmentIDs.removeSubrange(range)
      starts.removeSubrange(range)
      return
    }
    var sealed = segment
    let id = sealed.seal()
    bytes += sealed.bytes
    segments.replaceSubrange(range, with: CollectionOfOne(sealed))
    segmentIDs.replaceSubrange(range, with: CollectionOfOne(id))
    starts.replaceSubrange(range, with: CollectionOfOne(sealed.firstOrdinal))
  }

  /// Turns a sealed segment's records into holes, except those in the non-empty `slots`.
  mutating func markRecordsAsHoles(_ position: Int, keeping slots: [Int]) {
    precondition(position < tail && !slots.isEmpty, "a sealed segment remains")
    let filtered = segments[position].retainingOnlySlots(slots)
    bytes += filtered.bytes - segments[position].bytes
    segments[position] = filtered
    starts[position] = filtered.firstOrdinal
  }

  /// Adds a sealed segment from a checkpoint. The tail must still be empty.
  mutating func addRestoredSegment(_ segment: LogSegment, _ id: SegmentID) {
    precondition(segments[tail].isEmpty, "sealed segments come before the tail")
    var segment = segment
    if segment.memory.file != nil {
      segment.switchToMappedFile(
        to: segment.memory, source: MappedSegmentSource(id, reportingTo: damage))
    }
    segments.insert(segment, at: tail)
    segmentIDs.append(id)
    starts.insert(segment.firstOrdinal, at: starts.count - 1)
    starts[tail] = segment.lastOrdinal + 1
    bytes += segment.bytes
  }

  /// Sets the tail from a checkpoint, after its sealed segments were added.
  mutating func restore(tail segment: LogSegment, nextOrdinal next: UInt64) {
    bytes += segment.bytes - segments[tail].bytes
    segments[tail] = segment
    starts[tail] = segment.isEmpty ? next : segment.firstOrdinal
    nextOrdinal = next
  }
}
