import Base
import Raft

/// Reads all segments of a log: finds its end, detects a torn tail, and replays its records.
struct WALReader {
  let directory: FilePath
  let durableFloor: WALPosition
  private var files: [String] = []
  private(set) var salt: UInt64 = 0
  private(set) var segments: [WriteAheadLog.Segment] = []
  private(set) var end = WALPosition.zero
  private(set) var chain: UInt32 = 0
  private(set) var tornPosition: WALPosition?
  var replay: WALReplay
  /// The segments to remove: those after the end of the log, and unneeded ones that precede a gap
  /// in the generation numbers.
  private var obsoleteSegments: [UInt64] = []
  /// The nonzero byte ranges of the last segment after the end of the log.
  private var dirtyRanges: [Range<Int>] = []
  /// The highest position that the log itself records as durable.
  private var durable: WALPosition
  /// The bytes of the last segment that were read but are not known to be durable.
  private var unconfirmedTail: (offset: Int, bytes: Bytes)?

  init(directory: FilePath, checkpoint: EntryID, durableFloor: WALPosition) {
    self.directory = directory
    self.durableFloor = durableFloor
    durable = durableFloor
    replay = WALReplay(checkpoint: checkpoint)
  }

  private func segmentFilePath(_ generation: UInt64) -> FilePath {
    WALSegment.segmentFilePath(generation, in: directory)
  }

  mutating func readAllSegments(_ disk: any Disk) throws(WALError) {
    do { files = try disk.list(directory) } catch { throw .disk(error) }
    let found = files.compactMap { WALSegment.parseFileNumber($0, suffix: ".wal") }.sorted()
    guard !found.isEmpty else { throw .missing(directory: directory) }
    // Use only the newest segments with consecutive generations. Those before a gap are obsolete.
    var first = found.count - 1
    while first > 0, found[first - 1] + 1 == found[first] { first -= 1 }
    obsoleteSegments = Array(found[..<first])
    let generations = Array(found[first...])
    var bytes = try loadSegment(generations[0], disk)
    let header = try decodeFirstSegmentHeader(generations[0], bytes)
    if header.last.index > replay.checkpoint.index {
      guard obsoleteSegments.isEmpty else {
        throw .corrupt(file: segmentFilePath(generations[0] - 1), offset: 0, .missingSegment)
      }
      throw .corrupt(file: segmentFilePath(generations[0]), offset: 0, .gap)
    }
    for position in generations.indices {
      try replayBatches(bytes)
      guard position + 1 < generations.count else { break }
      let next = try loadSegment(generations[position + 1], disk)
      guard try continueInSegment(generations[position + 1], next) else {
        return try handleEndOfLog(bytes, later: Array(generations[(position + 1)...]), disk)
      }
      bytes = next
    }
    try handleEndOfLog(bytes, later: [], disk)
  }

  /// Returns the segment's bytes, which are fewer than its size if the file was truncated.
  private func loadSegment(_ generation: UInt64, _ disk: any Disk) throws(WALError) -> Bytes {
    do throws(DiskError) {
      let size = try disk.size(segmentFilePath(generation))
      return try disk.read(segmentFilePath(generation), offset: 0, count: Int(clamping: size))
    } catch {
      throw .disk(error)
    }
  }

  private func decodeSegmentHeader(_ generation: UInt64, _ bytes: Bytes) throws(WALError)
    -> WALSegmentHeader?
  {
    switch WALSegmentHeader.decode(bytes.prefix(WALSegment.sectorBytes)) {
    case .header(let header): return header.generation == generation ? header : nil
    case .damaged: return nil
    case .unknownVersion(let version):
      throw .unknownVersion(file: segmentFilePath(generation), version: version)
    }
  }

  private mutating func decodeFirstSegmentHeader(
    _ generation: UInt64, _ bytes: Bytes
  ) throws(WALError) -> WALSegmentHeader {
    guard let header = try decodeSegmentHeader(generation, bytes) else {
      throw .corrupt(file: segmentFilePath(generation), offset: 0, .segmentHeader)
    }
    salt = header.salt
    startSegment(header)
    replay.startSegment(header)
    return header
  }

  private mutating func startSegment(_ header: WALSegmentHeader) {
    segments.append(
      WriteAheadLog.Segment(
        generation: header.generation, bytes: Int(clamping: header.segmentBytes)))
    chain = header.chain
    durable = max(durable, header.durable)
    end = WALPosition(generation: header.generation, offset: UInt64(WALSegment.sectorBytes))
  }

  /// Returns false if the log ends before this segment.
  private mutating func continueInSegment(_ generation: UInt64, _ bytes: Bytes) throws(WALError)
    -> Bool
  {
    guard let header = try decodeSegmentHeader(generation, bytes), header.salt == salt else {
      return false
    }
    // Either this segment is damaged, or the next one's header is.
    guard header.durable <= end else { return false }
    guard header.durable == end, header.chain == chain else {
      throw .corrupt(file: segmentFilePath(generation), offset: 0, .segmentHeader)
    }
    startSegment(header)
    return true
  }

  /// Replays the batches of the current segment, up to the first invalid one.
  private mutating func replayBatches(_ bytes: Bytes) throws(WALError) {
    while let batch = decodeNextBatch(in: bytes) {
      for record in batch.records {
        guard replay.apply(record) else {
          throw .corrupt(file: segmentFilePath(end.generation), offset: end.offset, .gap)
        }
        updateSegmentIndexes(record)
      }
      chain = batch.chain
      durable = max(durable, batch.durable)
      end = WALPosition(generation: end.generation, offset: end.offset + UInt64(batch.bytes))
      segments[segments.count - 1].durableBytes = end.offset
    }
  }

  private mutating func updateSegmentIndexes(_ record: WALRecord) {
    switch record {
    case .hardState: break
    case .entry(let entry):
      let current = segments.count - 1
      segments[current].lastIndex = max(segments[current].lastIndex, entry.index)
    case .reset:
      for position in segments.indices { segments[position].lastIndex = .zero }
    }
  }

  /// Returns the batch at `end`, or nil if it is not complete and valid.
  private func decodeNextBatch(in bytes: Bytes) -> Batch? {
    let offset = Int(end.offset)
    guard
      let header = WALBatchHeader.decode(
        bytes, at: offset, generation: end.generation, salt: salt),
      header.offset == end.offset, header.chain == chain
    else { return nil }
    let body = offset + WALBatchHeader.bytes
    guard Int(header.bodyBytes) <= bytes.count - body else { return nil }
    var reader = ByteReader(bytes[body..<body + Int(header.bodyBytes)])
    var records: [WALRecord] = []
    var chain = chain
    for _ in 0..<header.records {
      guard
        let next = WALRecord.decode(from: &reader, generation: end.generation, chain: chain)
      else { return nil }
      records.append(next.record)
      chain = next.chain
    }
    guard reader.isAtEnd else { return nil }
    let size = WALSegment.roundedToSectors(WALBatchHeader.bytes + Int(header.bodyBytes))
    return Batch(records: records, bytes: size, chain: chain, durable: header.durable)
  }

  private struct Batch {
    let records: [WALRecord]
    /// The size, including the padding up to the next sector.
    let bytes: Int
    /// The last record's checksum.
    let chain: UInt32
    /// The durable end of the log when the batch was written.
    let durable: WALPosition
  }

  // MARK: - The end of the log

  /// Ends the log at `end`. Throws if there is evidence that a later position was durable.
  private mutating func handleEndOfLog(
    _ bytes: Bytes, later: [UInt64], _ disk: any Disk
  ) throws(WALError) {
    var evidence = DurablePositionTracker(durable: durableFloor)
    evidence.scanBatchHeaders(
      at: bytes, from: Int(end.offset), generation: end.generation, salt: salt)
    // If the current segment has no data after the end of the log, the damage is in the next
    // segment's header.
    var isNextHeaderDamaged = false
    for generation in later {
      let bytes = try loadSegment(generation, disk)
      if let header = try decodeSegmentHeader(generation, bytes), header.salt == salt {
        evidence.recordDurablePosition(header.durable)
      } else if generation == end.generation + 1, !evidence.isTorn {
        isNextHeaderDamaged = true
      }
      evidence.scanBatchHeaders(at: bytes, from: 0, generation: generation, salt: salt)
    }
    guard evidence.durable <= end else {
      if later.isEmpty, !evidence.isTorn, durableFloor.generation > end.generation {
        throw .corrupt(file: segmentFilePath(durableFloor.generation), offset: 0, .missingSegment)
      }
      if isNextHeaderDamaged {
        throw .corrupt(file: segmentFilePath(end.generation + 1), offset: 0, .segmentHeader)
      }
      throw .corrupt(file: segmentFilePath(end.generation), offset: end.offset, .batch)
    }
    obsoleteSegments += later
    tornPosition = evidence.isTorn || !later.isEmpty ? end : nil
    findNonzeroRangesAfterEnd(bytes)
    let start = durable.generation == end.generation ? Int(durable.offset) : 0
    guard start < Int(end.offset) else { return }
    // A truncated file can end in the padding that follows an intact batch or segment header.
    let present = bytes.prefix(Int(end.offset)).dropFirst(start)
    let padding = [UInt8](repeating: 0, count: Int(end.offset) - start - present.count)
    unconfirmedTail = (start, padding.isEmpty ? present : Bytes(present.array + padding))
  }

  /// The highest durable position that is recorded in any header found after the end of the log.
  private struct DurablePositionTracker {
    var durable: WALPosition
    var isTorn = false

    mutating func recordDurablePosition(_ position: WALPosition) {
      durable = max(durable, position)
      isTorn = true
    }

    mutating func scanBatchHeaders(
      at bytes: Bytes, from offset: Int, generation: UInt64, salt: UInt64
    ) {
      for offset in stride(from: offset, to: bytes.count, by: WALSegment.sectorBytes) {
        let header = WALBatchHeader.decode(bytes, at: offset, generation: generation, salt: salt)
        if let header { recordDurablePosition(header.durable) }
      }
    }
  }

  private mutating func findNonzeroRangesAfterEnd(_ bytes: Bytes) {
    let size = segments[segments.count - 1].bytes
    let zeros = Bytes([UInt8](repeating: 0, count: WALSegment.sectorBytes))
    var offset = Int(end.offset)
    while offset < size {
      let next = min(offset + WALSegment.sectorBytes, size)
      let isClean = next <= bytes.count && bytes[offset..<next] == zeros[0..<next - offset]
      if !isClean {
        if let range = dirtyRanges.last, range.upperBound == offset, range.count < 1 << 20 {
          dirtyRanges[dirtyRanges.count - 1] = range.lowerBound..<next
        } else {
          dirtyRanges.append(offset..<next)
        }
      }
      offset = next
    }
  }

  mutating func acceptUnconfirmedTail() { unconfirmedTail = nil }

  /// Returns the operations that make the recovered log durable, zero the bytes after its end, and
  /// remove obsolete files. Spares are removed too, because one may hold batches of the next
  /// generation.
  ///
  /// The previous process may have stopped between a write and its sync, or because the sync
  /// failed. After a failed sync, ext4 and XFS keep the pages but mark them clean, so the next sync
  /// would succeed without writing. The unconfirmed bytes are therefore written again.
  func repairOperations() -> [DiskOperation] {
    let last = segmentFilePath(end.generation)
    var operations: [DiskOperation] = []
    if let unconfirmedTail {
      operations.append(.write(last, offset: UInt64(unconfirmedTail.offset), unconfirmedTail.bytes))
    }
    operations += dirtyRanges.map { range in
      DiskOperation.write(
        last, offset: UInt64(range.lowerBound), Bytes([UInt8](repeating: 0, count: range.count)))
    }
    operations.append(.sync(last))
    operations += obsoleteSegments.map { .remove(segmentFilePath($0)) }
    operations += files.filter { WALSegment.parseFileNumber($0, suffix: ".spare") != nil }
      .map { .remove(FilePath("\(directory.text)/\($0)")) }
    operations.append(.syncDirectory(directory))
    return operations
  }
}

/// Rebuilds the hard state and the entries from the log's records.
struct WALReplay {
  let checkpoint: EntryID
  private(set) var hardState = HardState()
  /// The last entry, or the entry that precedes the log if it is empty.
  private(set) var last = EntryID.zero
  private var entries: [Entry] = []
  /// The term of the log's entry at the checkpoint's index, if it has one.
  private var termAtCheckpoint: Term?

  init(checkpoint: EntryID) {
    self.checkpoint = checkpoint
  }

  mutating func startSegment(_ header: WALSegmentHeader) {
    hardState = header.hardState
    setLastEntry(at: header.last)
  }

  private mutating func setLastEntry(at id: EntryID) {
    last = id
    if id.index == checkpoint.index {
      termAtCheckpoint = id.term
    } else if id.index < checkpoint.index {
      termAtCheckpoint = nil
    }
  }

  /// Returns false if entries are missing before the record.
  mutating func apply(_ record: WALRecord) -> Bool {
    switch record {
    case .hardState(let state):
      hardState = state
    case .entry(let entry):
      guard entry.index > .zero, entry.index.value - 1 <= last.index.value else { return false }
      if entry.index <= checkpoint.index {
        entries.removeAll()
      } else {
        while let later = entries.last, later.index >= entry.index { entries.removeLast() }
        entries.append(entry)
      }
      setLastEntry(at: entry.id)
    case .reset(let id):
      // The snapshot was durable before this record was written, so a checkpoint that is older than
      // the record means that data was lost.
      guard id.index <= checkpoint.index else { return false }
      entries.removeAll()
      setLastEntry(at: id)
    }
    return true
  }

  /// Whether the log does not match the checkpoint, because a crash came between installing a
  /// snapshot and writing the reset record.
  var needsReset: Bool { termAtCheckpoint != checkpoint.term || last.index < checkpoint.index }

  var replayedEntries: [Entry] { needsReset ? [] : entries }
}
