import Base
import EtcdAPI

/// A physical compaction that is under way, segment by segment in the order of the log.
///
/// Each goes through three steps: its records are sifted; those that go become holes, or the others
/// are copied to a new segment; keys whose last record was a deletion leave the index.
struct CompactionProgress {
  let target: Int64
  /// Every hole is to be closed, because a client has asked for a defragmentation.
  var removesHoles = false
  /// The first ordinal of the next segment to look at.
  var next: UInt64 = 0
  var scan: SegmentScan?
  var cleanup: IndexCleanup?

  /// The progress of a compaction through one segment, with the records kept so far.
  struct SegmentScan {
    /// The log's sealed segments do not move while one is sifted.
    let position: Int
    var slot = 0
    var retained: [Int] = []
    var retainedBytes = 0
    /// The deletions that go, and are their keys' last records.
    var deleted: [LogRecord] = []
  }

  /// Deletions that are gone from the log and not yet from the index, in segments that are kept for
  /// their keys only.
  struct IndexCleanup {
    let records: [LogRecord]
    var done = 0
  }
}

extension KeySpace {
  /// Compacts logically at once; the memory comes back in slices.
  mutating func applyCompact(
    _ command: KVCommand, _ writer: inout ResponseWriter
  ) throws(KVError) {
    let request: CompactionRequest = try RequestCheck.decode(command.body)
    try authorize(.administrator, command.identity)
    try rejectIfCorrupt()
    if request.revision <= compacted { throw .compacted }
    if request.revision > revision { throw .futureRevision }
    compacted = request.revision
    let tail = log.segments[log.tail]
    if tail.supersededBytes > tail.bytes / 2 { log.seal() }
    startCompaction()
    writer.writeHeader(revision)
  }

  /// Begins at the log's start. What the compaction before has left undone is done too.
  mutating func startCompaction() {
    compaction = CompactionProgress(
      target: compacted, removesHoles: compaction?.removesHoles ?? false,
      cleanup: compaction?.cleanup)
  }

  /// Begins to rewrite the segments that have holes, at this member alone; for the administrator.
  /// It has ended once `hasPendingCompaction` is false.
  public mutating func startDefragmentation(identity: ClientIdentity?) throws(KVError) {
    try authorize(.administrator, identity)
    startCompaction()
    compaction?.removesHoles = true
  }

  /// Whether a compaction has not yet given back all that it can.
  public var hasPendingCompaction: Bool { compaction != nil }

  /// Whether `compactSlice` can do something now. It waits for `pumpWatches` to tell synced watches
  /// of what it would remove, and for ranges that are being read at older revisions.
  public var isCompacting: Bool {
    guard let compaction else { return false }
    let areWatchersNotified = hub.position >= compaction.target || hub.count == 0
    return areWatchersNotified && pinnedRevisions.allSatisfy { $0 >= compaction.target }
  }

  /// Removes what the last compaction left behind, looking at about `bytesMax` bytes. Changes
  /// nothing that a read, a watch or a hash can see.
  ///
  /// With `leavesHoles` a segment is rewritten only once a quarter of it is stale. Its checkpoints
  /// then need a program that knows format 3 of the log.
  public mutating func compactSlice(bytesMax: Int, leavesHoles: Bool = false) {
    var budget = bytesMax
    guard isCompacting, var progress = compaction else { return }
    compaction = nil
    while budget > 0, damagedSegment == nil {
      if progress.cleanup != nil {
        cleanIndex(&progress, &budget)
      } else if var scan = progress.scan.take() {
        filterRecords(&scan, at: progress.target, &budget)
        if scan.slot < log.segments[scan.position].count {
          progress.scan = scan
        } else {
          finish(scan, &progress, leavesHoles: leavesHoles)
        }
      } else if !startNextSegment(&progress) {
        return
      }
    }
    compaction = progress
  }

  /// Chooses the next segment that may have something to lose; false: there is none.
  private func startNextSegment(_ progress: inout CompactionProgress) -> Bool {
    let start = partition(log.tail) { log.segments[$0].firstOrdinal < progress.next }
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

  private func filterRecords(
    _ scan: inout CompactionProgress.SegmentScan, at target: Int64, _ budget: inout Int
  ) {
    let segment = log.segments[scan.position]
    while budget > 0, scan.slot < segment.count {
      let record = segment.record(scan.slot)
      let replaced = segment.superseded[scan.slot]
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

  /// Takes out of a segment what was not kept.
  private mutating func finish(
    _ scan: CompactionProgress.SegmentScan, _ progress: inout CompactionProgress, leavesHoles: Bool
  ) {
    let segment = log.segments[scan.position]
    guard damagedSegment == nil else { return }
    let mustRewrite = progress.removesHoles && !segment.holes.isEmpty
    guard scan.retained.count < segment.count || mustRewrite else { return }
    if leavesHoles, !progress.removesHoles, scan.retainedBytes > segment.memory.count / 4 * 3 {
      log.markHoles(scan.position, keeping: scan.retained)
    } else {
      rewrite(scan)
    }
    if !scan.deleted.isEmpty {
      progress.cleanup = CompactionProgress.IndexCleanup(records: scan.deleted)
    }
  }

  private mutating func rewrite(_ scan: CompactionProgress.SegmentScan) {
    let position = scan.position
    // Small neighbours become one segment, so that their number follows the data.
    let isAfterSmall = position > 0 && log.segments[position - 1].bytes < log.segmentBytes / 4
    let before = isAfterSmall ? log.segments[position - 1] : nil
    var copy = LogSegment(capacity: (before?.bytes ?? LogSegment.headerBytes) + scan.retainedBytes)
    if let before { for slot in 0..<before.count { copy.copy(slot, of: before) } }
    for slot in scan.retained { copy.copy(slot, of: log.segments[position]) }
    log.replace((isAfterSmall ? position - 1 : position)..<position + 1, by: copy)
  }

  private mutating func cleanIndex(_ progress: inout CompactionProgress, _ budget: inout Int) {
    guard var cleanup = progress.cleanup else { return }
    while budget > 0, cleanup.done < cleanup.records.count {
      let record = cleanup.records[cleanup.done].verified
      cleanup.done += 1
      // Finding and removing costs about as much as copying this many bytes.
      budget -= 1024
      let key = record.key
      // A key that was put again since stays.
      if tree.find(key) == record.ordinal | KeyTree.uncounted { _ = tree.remove(key) }
    }
    progress.cleanup = cleanup.done < cleanup.records.count ? cleanup : nil
  }
}
