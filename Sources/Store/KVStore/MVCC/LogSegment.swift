public import Base

/// Identifies a sealed segment by its content, so that equal segments have the same file name on
/// every member.
public struct SegmentID: Hashable, Comparable, Sendable {
  /// The main revision of its first record.
  public let firstRevision: Int64
  /// The length in bytes.
  public let length: UInt64
  /// CRC32C of the whole segment.
  public let checksum: UInt32

  public init(firstRevision: Int64, length: UInt64, checksum: UInt32) {
    self.firstRevision = firstRevision
    self.length = length
    self.checksum = checksum
  }

  public static func < (left: SegmentID, right: SegmentID) -> Bool {
    (left.firstRevision, left.length, left.checksum)
      < (right.firstRevision, right.length, right.checksum)
  }

  public func matches(_ bytes: Bytes) -> Bool {
    UInt64(bytes.count) == length && CRC32C.checksum(bytes) == checksum
  }

  /// A file name: three hexadecimal numbers.
  public var fileName: String {
    let parts = [UInt64(bitPattern: firstRevision), length, UInt64(checksum)]
    return parts.map { String($0, radix: 16) }.joined(separator: "-") + ".segment"
  }
}

/// A segment of the revision log: consecutive records and their offsets.
///
/// Format, version 1: magic `KSEG`, version (1 byte), three zero bytes, then records.
///
/// A sealed segment may have holes: records that a compaction has removed, but whose bytes remain
/// so that the file need not be rewritten. A checkpoint's manifest lists them.
struct LogSegment {
  static let magic: UInt32 = 0x4745_534B  // "KSEG"
  static let version: UInt8 = 1
  static let headerBytes = 8

  /// The state of a record that is kept outside the segment's bytes. A write reads all of it, so it
  /// is stored together to cost one cache miss.
  struct IndexEntry {
    /// The main revision that superseded the record, or 0 if it is its key's newest.
    var superseded: Int64
    let offset: UInt32
    /// Valid only if the segment has a `source`.
    var checksums: LogRecord.Checksums
  }

  private(set) var memory: AppendOnlyBuffer
  /// One entry for each record, in order.
  private(set) var entries: [IndexEntry] = []
  /// The records' ordinals if they are not consecutive, as after a compaction. Otherwise empty.
  private var ordinals: [UInt64] = []
  private(set) var firstOrdinal: UInt64 = 0
  private(set) var lastOrdinal: UInt64 = 0
  private(set) var firstRevision: Int64 = 0
  private(set) var lastRevision: Int64 = 0
  private(set) var supersededBytes = 0
  private(set) var tombstoneCount = 0
  /// The offsets of the compacted records whose bytes remain in the segment, in order.
  private(set) var holes: [UInt32] = []
  private var holeBytes = 0
  private var checksum = CRC32C()
  private var checksummed = 0
  /// Set if `memory` is a mapped file.
  private(set) var source: MappedSegmentSource?

  init(capacity: Int) {
    memory = AppendOnlyBuffer(capacity: capacity)
    memory.append(littleEndian: LogSegment.magic)
    memory.append(LogSegment.version)
    for _ in 0..<3 { memory.append(0) }
  }

  /// Wraps the bytes of an existing segment. The caller must then register each record. A sealed
  /// segment already has its ID and needs no new checksum.
  init(_ memory: AppendOnlyBuffer, isSealed: Bool) {
    self.memory = memory
    if isSealed { checksummed = memory.count }
  }

  var count: Int { entries.count }
  var isEmpty: Bool { entries.isEmpty }
  /// The length in bytes, excluding compacted records.
  var bytes: Int { memory.count - holeBytes }

  func record(_ slot: Int) -> LogRecord { unverifiedRecord(slot).verified }

  /// Returns a record that must be `verified` before it is read.
  ///
  /// Verification has side effects, so calling `record` on an array element copies the segment.
  @inline(__always)
  func unverifiedRecord(_ slot: Int) -> LogRecord {
    let entry = entries[slot]
    return LogRecord(
      memory: memory, offset: Int(entry.offset), source: source, checksums: entry.checksums)
  }

  func ordinal(_ slot: Int) -> UInt64 {
    ordinals.isEmpty ? firstOrdinal + UInt64(slot) : ordinals[slot]
  }

  /// Returns the slot (index in this segment) of the record with this ordinal, or nil if compacted.
  func slot(of ordinal: UInt64) -> Int? {
    guard !isEmpty, ordinal >= firstOrdinal, ordinal <= lastOrdinal else { return nil }
    if ordinals.isEmpty { return Int(ordinal - firstOrdinal) }
    let slot = self.slot(atOrAfter: ordinal)
    return slot < count && ordinals[slot] == ordinal ? slot : nil
  }

  /// Returns the first slot with at least this ordinal, or `count` if there is none.
  func slot(atOrAfter ordinal: UInt64) -> Int {
    if ordinals.isEmpty {
      return ordinal <= firstOrdinal ? 0 : min(count, Int(clamping: ordinal - firstOrdinal))
    }
    return firstIndexByBinarySearch(count) { ordinals[$0] < ordinal }
  }

  /// Returns the first slot with at least this main revision, or `count` if there is none.
  func slot(atOrAfterRevision revision: Int64) -> Int {
    firstIndexByBinarySearch(count) { record($0).main < revision }
  }

  /// Pass the record's `length` if it is known, which saves verifying the record again.
  mutating func markSuperseded(_ slot: Int, length: Int?, by revision: Int64) {
    if entries[slot].superseded == 0 {
      let bytes = length ?? record(slot).length
      supersededBytes += bytes
    }
    entries[slot].superseded = revision
  }

  /// Registers a record that was just appended.
  mutating func registerAppendedRecord(
    at offset: Int, superseded replaced: Int64,
    checksums: LogRecord.Checksums = LogRecord.Checksums()
  ) {
    let record = LogRecord(memory: memory, offset: offset)
    let ordinal = record.ordinal
    if isEmpty {
      firstOrdinal = ordinal
      firstRevision = record.main
    } else {
      precondition(ordinal > lastOrdinal, "records are in the order of their ordinals")
      if ordinals.isEmpty && ordinal != lastOrdinal + 1 {
        ordinals = (0..<count).map { firstOrdinal + UInt64($0) }
      }
      if !ordinals.isEmpty { ordinals.append(ordinal) }
    }
    lastOrdinal = ordinal
    lastRevision = record.main
    entries.append(IndexEntry(superseded: replaced, offset: UInt32(offset), checksums: checksums))
    if replaced != 0 { supersededBytes += record.length }
    if record.isTombstone { tombstoneCount += 1 }
    // Update the checksum incrementally, so that sealing a segment does not stall.
    if memory.count - checksummed >= 1 << 16 { updateChecksum() }
  }

  mutating func registerHole(at offset: Int) {
    holes.append(UInt32(offset))
    holeBytes += LogRecord(memory: memory, offset: offset).length
  }

  /// Returns this sealed segment with all records turned into holes, except those in the ascending
  /// `slots`.
  func retainingOnlySlots(_ slots: [Int]) -> LogSegment {
    var filtered = LogSegment(memory, isSealed: true)
    (filtered.holes, filtered.holeBytes, filtered.source) = (holes, holeBytes, source)
    filtered.entries.reserveCapacity(slots.count)
    var remaining = slots[...]
    for slot in 0..<count {
      // If a record is damaged, `record` returns a placeholder that is not in this segment's
      // memory.
      guard record(slot).memory === memory else { return self }
      let entry = entries[slot]
      if remaining.first == slot {
        remaining.removeFirst()
        filtered.registerAppendedRecord(
          at: Int(entry.offset), superseded: entry.superseded, checksums: entry.checksums)
      } else {
        filtered.registerHole(at: Int(entry.offset))
      }
    }
    filtered.holes.sort()
    return filtered
  }

  mutating func seal() -> SegmentID {
    updateChecksum()
    return SegmentID(
      firstRevision: firstRevision, length: UInt64(memory.count), checksum: checksum.value)
  }

  /// Switches to a mapped file with the same bytes.
  mutating func switchToMappedFile(to file: AppendOnlyBuffer, source: MappedSegmentSource) {
    precondition(file.count == memory.count, "a segment's file has all of its bytes")
    // Build a new array, which has no unused capacity.
    let checksummedEntries = entries.indices.map { slot in
      var entry = entries[slot]
      entry.checksums = record(slot).computeChecksums()
      return entry
    }
    (memory, self.source, entries) = (file, source, checksummedEntries)
  }

  /// Releases the resident pages of the segment's mapped file. A segment in heap memory is not
  /// affected. Call it after scanning a segment, or a scan of the log leaves all of it resident.
  func releaseMappedPages() {
    memory.file?.releasePages()
    source?.hasResidentPages = false
  }

  private mutating func updateChecksum() {
    memory.updateChecksum(&checksum, with: checksummed..<memory.count)
    checksummed = memory.count
  }

  mutating func copyRecord(_ slot: Int, of other: LogSegment) {
    let (start, record) = (memory.count, other.record(slot))
    guard record.memory === other.memory else { return }
    memory.append(record.range, of: other.memory)
    // Verify the copy, because the new segment's checksum would otherwise hide any damage.
    let copy = LogRecord(
      memory: memory, offset: start, source: record.source, checksums: record.checksums)
    guard copy.verified.memory === memory else { return }
    copy.verifyBody()
    registerAppendedRecord(at: start, superseded: other.entries[slot].superseded)
  }
}

/// Returns the first index in 0..<count for which `isBefore` is false, by binary search. `isBefore`
/// must be true for exactly the earlier indices.
func firstIndexByBinarySearch(_ count: Int, _ isBefore: (Int) -> Bool) -> Int {
  var low = 0
  var high = count
  while low < high {
    let middle = (low + high) >> 1
    if isBefore(middle) { low = middle + 1 } else { high = middle }
  }
  return low
}
