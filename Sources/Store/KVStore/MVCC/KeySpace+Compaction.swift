import Base
import EtcdAPI

/// The progress of a physical compaction, which processes segments in log order.
///
/// For each segment, it first selects the records to retain. It then either marks the others as
/// removed ("holes") or copies the retained ones to a new segment. Finally, it removes from the
/// index the keys whose last record was a deletion.
struct CompactionProgress {
  let target: Int64
  /// Whether segments that still contain compacted records must all be rewritten (Defragment).
  var removesHoles = false
  /// The ordinal (position in the log) of the first record of the next segment to process.
  var next: UInt64 = 0
  var scan: SegmentScan?
  var cleanup: IndexCleanup?

  /// The progress of a compaction through one segment, with the records retained so far.
  struct SegmentScan {
    /// The segment's index. Sealed segments do not move during a scan.
    let position: Int
    var slot = 0
    var retained: [Int] = []
    var retainedBytes = 0
    /// The deletion records that the compaction drops and that are the last record of their key.
    var deleted: [LogRecord] = []
  }

  /// Deletions that were removed from the log but not yet from the index. Their old segments are
  /// retained only to read the keys.
  struct IndexCleanup {
    let records: [LogRecord]
    var done = 0
  }
}

extension KeySpace {
  /// Makes the compacted revisions unreadable immediately. Their memory is freed incrementally.
  mutating func applyCompact(_ command: KVCommand, _ writer: inout ResponseWriter) throws(KVError) {
    let request: CompactionRequest = try RequestValidator.decode(command.body)
    try authorize(.administrator, command.identity)
    try rejectIfCorruptAlarm()
    if request.revision <= compacted { throw .compacted }
    if request.revision > revision { throw .futureRevision }
    compacted = request.revision
    let tail = log.segments[log.tail]
    if tail.supersededBytes > tail.bytes / 2 { log.sealTailSegment() }
    startCompaction()
    writer.writeHeader(revision)
  }

  /// Starts removing compacted records from the beginning of the log, which also covers the
  /// unfinished work of a previous compaction.
  mutating func startCompaction() {
    compaction = CompactionProgress(
      target: compacted, removesHoles: compaction?.removesHoles ?? false,
      cleanup: compaction?.cleanup)
  }

  /// Starts rewriting the segments that have holes, on this member only. Requires the administrator
  /// role. It is finished when `hasPendingCompaction` is false.
  public mutating func startDefragmentation(identity: ClientIdentity?) throws(KVError) {
    try authorize(.administrator, identity)
    startCompaction()
    compaction?.removesHoles = true
  }

  public var hasPendingCompaction: Bool { compaction != nil }

  /// Whether `continueCompaction` can make progress now. It waits until `deliverWatchEvents` has
  /// sent the affected events to synced watches, and until range reads at older revisions have
  /// finished.
  public var isCompacting: Bool {
    guard let compaction else { return false }
    let areWatchersNotified = hub.position >= compaction.target || hub.count == 0
    return areWatchersNotified && pinnedRevisions.allSatisfy { $0 >= compaction.target }
  }

  /// Physically removes compacted records, processing about `bytesMax` bytes. This is not visible
  /// to reads, watches or hashes.
  ///
  /// With `leavesHoles`, a segment is rewritten only once a quarter of it is stale. Its checkpoints
  /// then require a binary that supports log format 3.
  public mutating func continueCompaction(bytesMax: Int, leavesHoles: Bool = false) {
    var budget = bytesMax
    guard isCompacting, var progress = compaction else { return }
    compaction = nil
    while budget > 0, damagedSegment == nil {
      if progress.cleanup != nil {
        removeCompactedKeysFromIndex(&progress, &budget)
      } else if var scan = progress.scan.take() {
        selectRetainedRecords(&scan, at: progress.target, &budget)
        if scan.slot < log.segments[scan.position].count {
          progress.scan = scan
        } else {
          finishSegmentCompaction(scan, &progress, leavesHoles: leavesHoles)
        }
      } else if !startCompactingNextSegment(&progress) {
        return
      }
    }
    compaction = progress
  }

  /// Selects the next segment that may have records to remove. Returns false if there is none.
  private func startCompactingNextSegment(_ progress: inout CompactionProgress) -> Bool {
    let start = firstIndexByBinarySearch(log.tail) { log.segments[$0].firstOrdinal < progress.next }
    for position in start..<log.tail {
      let segment = log.segments[position]
      let hasStale = segment.supersededBytes > 0 || segment.tombstoneCount > 0
      let isDue = hasStale && segment.firstRevision < progress.target
      guard isDue || (progress.removesHoles && !segment.holes.isEmpty) else { continue }
      progress.next = segment.lastOrdinal + 1
      progress.scan = CompactionProgress.SegmentScan(position: position)
      return true
    }
    return false
  }

  private func selectRetainedRecords(
    _ scan: inout CompactionProgress.SegmentScan, at target: Int64, _ budget: inout Int
  ) {
    let segment = log.segments[scan.position]
    while budget > 0, scan.slot < segment.count {
      let record = segment.record(scan.slot)
      let replaced = segment.entries[scan.slot].superseded
      budget -= record.length
      if configuration.plantedBug.is(.currentValueCompacted), record.main < target,
        replaced > target
      {
        scan.slot += 1
        continue
      }
      if record.isRetained(superseded: replaced, at: target) {
        scan.retained.append(scan.slot)
        scan.retainedBytes += record.length
      } else if replaced == 0 {
        scan.deleted.append(record)
      }
      scan.slot += 1
    }
  }

  /// Removes the records that were not retained from a segment.
  private mutating func finishSegmentCompaction(
    _ scan: CompactionProgress.SegmentScan, _ progress: inout CompactionProgress, leavesHoles: Bool
  ) {
    let segment = log.segments[scan.position]
    defer { segment.releaseMappedPages() }
    guard damagedSegment == nil else { return }
    let mustRewrite = progress.removesHoles && !segment.holes.isEmpty
    guard scan.retained.count < segment.count || mustRewrite else { return }
    if leavesHoles, !progress.removesHoles, scan.retainedBytes > segment.memory.count / 4 * 3 {
      log.markRecordsAsHoles(scan.position, keeping: scan.retained)
    } else {
      rewriteSegment(scan)
    }
    if !scan.deleted.isEmpty {
      progress.cleanup = CompactionProgress.IndexCleanup(records: scan.deleted)
    }
  }

  private mutating func rewriteSegment(_ scan: CompactionProgress.SegmentScan) {
    let position = scan.position
    // Merge with a small preceding segment, so that the number of segments stays proportional to
    // the data.
    let isAfterSmall = position > 0 && log.segments[position - 1].bytes < log.segmentBytes / 4
    let before = isAfterSmall ? log.segments[position - 1] : nil
    var copy = LogSegment(capacity: (before?.bytes ?? LogSegment.headerBytes) + scan.retainedBytes)
    if let before { for slot in 0..<before.count { copy.copyRecord(slot, of: before) } }
    for slot in scan.retained { copy.copyRecord(slot, of: log.segments[position]) }
    log.replaceSegments((isAfterSmall ? position - 1 : position)..<position + 1, by: copy)
  }

  private mutating func removeCompactedKeysFromIndex(
    _ progress: inout CompactionProgress, _ budget: inout Int
  ) {
    guard var cleanup = progress.cleanup else { return }
    while budget > 0, cleanup.done < cleanup.records.count {
      let record = cleanup.records[cleanup.done].verified
      cleanup.done += 1
      // Finding and removing a key in the index costs about as much as copying this many bytes.
      budget -= 1024
      let key = record.key
      // Keep a key that was written again after this deletion.
      if tree.find(key) == record.ordinal | KeyTree.uncounted { _ = tree.remove(key) }
    }
    progress.cleanup = cleanup.done < cleanup.records.count ? cleanup : nil
    // Reading the keys loaded pages of their segment again.
    if progress.cleanup == nil { cleanup.records.first?.memory.file?.releasePages() }
  }
}
