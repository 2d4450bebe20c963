public import Base
public import Raft

/// The write-ahead log of one member, without I/O: it turns persist requests into disk operations.
///
/// Requests queue up while a write is in progress. `flush` combines them into one batch, which is
/// written and synced once (group commit). At most one flush is outstanding. Each batch records the
/// durable end of the log before it, so recovery can distinguish a torn tail, which it truncates,
/// from corruption, which it reports.
///
///     idle --flush--> writing --completed--> idle
///                        \-----failed-----> poisoned
public struct WriteAheadLog: Sendable {
  public struct Configuration: Sendable {
    public var directory: FilePath
    /// The size of a new segment file in bytes, a multiple of the sector size. Existing segments
    /// keep their size.
    public var segmentBytes: Int
    /// The maximum size of the records in one batch. A single larger record is still written.
    public var batchBytesMax: Int
    /// The maximum number of released segments that are kept for reuse.
    public var sparesMax: Int
    /// The number of bytes per write when a spare segment file is filled with zeros.
    public var spareStepBytes: Int
    public var plantedBug: StorePlantedBug?

    public init(
      directory: FilePath = "wal", segmentBytes: Int = 16 << 20, batchBytesMax: Int = 4 << 20,
      sparesMax: Int = 6, spareStepBytes: Int = 1 << 20
    ) {
      precondition(segmentBytes % WALSegment.sectorBytes == 0, "segments are whole sectors")
      precondition(segmentBytes >= 4 * WALSegment.sectorBytes, "a segment holds some batches")
      self.directory = directory
      self.segmentBytes = segmentBytes
      self.batchBytesMax = batchBytesMax
      self.sparesMax = sparesMax
      self.spareStepBytes = spareStepBytes
    }

    public var entryBytesMax: Int {
      segmentBytes - WALSegment.sectorBytes - WALBatchHeader.bytes - WALRecord.headerBytes
    }
  }

  /// A segment file in use.
  struct Segment: Sendable {
    let generation: UInt64
    let bytes: Int
    /// The highest index of its entries, or zero if it has none.
    var lastIndex = LogIndex.zero
    /// The end of its last durable batch, or of its header.
    var durableBytes = UInt64(WALSegment.sectorBytes)
  }

  /// A spare segment file that is being filled with zeros.
  private struct SpareSegmentInProgress: Sendable {
    let number: UInt64
    var bytes = 0
    var isWriting = false
  }

  private enum QueuedItem: Sendable {
    case record(WALRecord)
    /// The end of the records of the persist request with this sequence number.
    case end(PersistSequence)
  }

  private enum Phase: Sendable {
    case idle
    /// A flush is outstanding. `end` and `sequence` become durable when it completes.
    case writing(end: WALPosition, sequence: PersistSequence?)
    case poisoned
  }

  public let configuration: Configuration
  /// The last hard state that was flushed.
  public private(set) var hardState: HardState
  /// The last entry that was flushed, or the entry that precedes the log if it is empty.
  public private(set) var last: EntryID
  public private(set) var durable: WALPosition
  /// Bytes of the batches flushed since the log was opened, with their padding.
  public private(set) var flushedBytes: UInt64 = 0
  private var phase = Phase.idle
  private var waiting = Deque<QueuedItem>()
  /// The position of the next batch, if it fits in the current segment.
  public private(set) var end: WALPosition
  /// The path of the current segment, cached so that each flush need not format the file name.
  private var currentFile: FilePath
  private var chain: UInt32
  private let salt: UInt64
  /// The segments, oldest first. Batches are appended to the last one.
  private var segments: [Segment]
  private var spares: [UInt64] = []
  private var partialSpare: SpareSegmentInProgress?
  private var nextSpareNumber: UInt64 = 0

  /// Creates a log that ends at `end`, after creation or recovery.
  init(
    configuration: Configuration, salt: UInt64, segments: [Segment], end: WALPosition,
    chain: UInt32, hardState: HardState, last: EntryID
  ) {
    self.configuration = configuration
    self.salt = salt
    self.segments = segments
    self.end = end
    currentFile = WALSegment.segmentFilePath(end.generation, in: configuration.directory)
    self.chain = chain
    self.hardState = hardState
    self.last = last
    durable = end
  }

  /// Returns a new, empty log and the operations that create it. The directory must not contain a
  /// log. `salt` is a random number that clients cannot know.
  public static func create(
    _ configuration: Configuration, salt: UInt64
  ) -> (log: WriteAheadLog, operations: [DiskOperation]) {
    let header = WALSegmentHeader(
      salt: salt, generation: 1, segmentBytes: UInt64(configuration.segmentBytes), durable: .zero,
      chain: 0, hardState: HardState(), last: .zero)
    var buffer = ByteBuffer(capacity: WALSegment.sectorBytes)
    header.encode(into: &buffer)
    let file = WALSegment.segmentFilePath(1, in: configuration.directory)
    let log = WriteAheadLog(
      configuration: configuration, salt: salt,
      segments: [Segment(generation: 1, bytes: configuration.segmentBytes)],
      end: WALPosition(generation: 1, offset: UInt64(WALSegment.sectorBytes)), chain: 0,
      hardState: HardState(), last: .zero)
    let operations: [DiskOperation] = [
      .makeDirectory(configuration.directory), .create(file, size: configuration.segmentBytes),
      .write(file, offset: 0, buffer.take()), .sync(file),
      .syncDirectory(configuration.directory), .syncDirectory(configuration.directory.directory),
    ]
    return (log, operations)
  }

  // MARK: - Appending

  public var hasWaiting: Bool { !waiting.isEmpty }

  public var isWriting: Bool { if case .writing = phase { true } else { false } }

  public mutating func append(_ request: PersistRequest) {
    if let state = request.hardState {
      waiting.append(.record(.hardState(state)))
    }
    for entry in request.entries {
      precondition(entry.payload.count <= configuration.entryBytesMax, "an entry fits a segment")
      waiting.append(.record(.entry(entry)))
    }
    waiting.append(.end(request.sequence))
  }

  /// Records that a durable snapshot has replaced the log up to `id`. Later entries continue from
  /// there.
  public mutating func reset(to id: EntryID) {
    waiting.append(.record(.reset(id)))
  }

  /// Returns the operations that persist the next batch, or nil if nothing is queued. Call
  /// `recordFlushCompleted` or `recordFlushFailed` before the next flush.
  public mutating func flush() throws(WALError) -> [DiskOperation]? {
    switch phase {
    case .poisoned: throw .poisoned
    case .writing: preconditionFailure("one flush at a time")
    case .idle: break
    }
    guard !waiting.isEmpty else { return nil }
    let (records, sequence) = dequeueBatch()
    guard !records.isEmpty else {
      phase = .writing(end: end, sequence: sequence)
      return []
    }
    let bodyBytes = records.reduce(0) { $0 + $1.size }
    let batchBytes = WALSegment.roundedToSectors(WALBatchHeader.bytes + bodyBytes)
    var operations: [DiskOperation] = []
    let sharedBytes = records.reduce(0) { $0 + ($1.isShared ? $1.size : 0) }
    var buffer = ByteBuffer(capacity: batchBytes - sharedBytes + WALSegment.sectorBytes)
    let needsNewSegment = Int(end.offset) + batchBytes > segments[segments.count - 1].bytes
    var writeOffset = end.offset
    if needsNewSegment {
      startSegment(into: &buffer, &operations)
      writeOffset = 0
    }
    let file = currentFile
    for chunk in encodeBatch(records, bodyBytes: bodyBytes, after: &buffer) {
      operations.append(.write(file, offset: writeOffset, chunk))
      writeOffset += UInt64(chunk.count)
    }
    operations.append(.sync(file))
    if needsNewSegment { operations.append(.syncDirectory(configuration.directory)) }
    if configuration.plantedBug.is(.logUnsynced) { operations.removeAll { $0 == .sync(file) } }
    if configuration.plantedBug.is(.logNameUnsynced), needsNewSegment { operations.removeLast() }
    flushedBytes += UInt64(batchBytes)
    end = WALPosition(generation: end.generation, offset: end.offset + UInt64(batchBytes))
    phase = .writing(end: end, sequence: sequence)
    return operations
  }

  /// Marks the flush as durable, and returns the last persist request that it completed, if any.
  public mutating func recordFlushCompleted() -> PersistSequence? {
    guard case .writing(let end, let sequence) = phase else {
      preconditionFailure("no flush is outstanding")
    }
    segments[segments.count - 1].durableBytes = end.offset
    durable = end
    phase = .idle
    return sequence
  }

  /// Makes all further writes fail, because after a failed flush it is unknown what is durable.
  public mutating func recordFlushFailed() {
    phase = .poisoned
  }

  private mutating func dequeueBatch() -> (records: [WALRecord], sequence: PersistSequence?) {
    let capacity = configuration.entryBytesMax + WALRecord.headerBytes
    let bytesMax = min(configuration.batchBytesMax, capacity)
    var records: [WALRecord] = []
    var sequence: PersistSequence?
    var bytes = 0
    while let item = waiting.first {
      switch item {
      case .record(let record):
        if !records.isEmpty, bytes + record.size > bytesMax { return (records, sequence) }
        bytes += record.size
        records.append(record)
      case .end(let requestSequence):
        sequence = requestSequence
      }
      _ = waiting.popFirst()
    }
    return (records, sequence)
  }

  /// Starts the next generation in a spare file, or in a new one.
  private mutating func startSegment(
    into buffer: inout ByteBuffer, _ operations: inout [DiskOperation]
  ) {
    let generation = end.generation + 1
    let file = WALSegment.segmentFilePath(generation, in: configuration.directory)
    if let spare = spares.popLast() {
      operations.append(
        .rename(WALSegment.spareFilePath(spare, in: configuration.directory), to: file))
    } else {
      operations.append(.create(file, size: configuration.segmentBytes))
    }
    let header = WALSegmentHeader(
      salt: salt, generation: generation, segmentBytes: UInt64(configuration.segmentBytes),
      durable: durable, chain: chain, hardState: hardState, last: last)
    header.encode(into: &buffer)
    segments.append(Segment(generation: generation, bytes: configuration.segmentBytes))
    end = WALPosition(generation: generation, offset: UInt64(WALSegment.sectorBytes))
    currentFile = file
  }

  /// Encodes the batch at `end`, after the contents of `buffer`. Large payloads become separate
  /// chunks, so that they are not copied.
  private mutating func encodeBatch(
    _ records: [WALRecord], bodyBytes: Int, after buffer: inout ByteBuffer
  ) -> [Bytes] {
    let header = WALBatchHeader(
      salt: salt, generation: end.generation, offset: end.offset, durable: durable,
      bodyBytes: UInt32(bodyBytes), records: UInt32(records.count), chain: chain)
    header.encode(into: &buffer)
    var chunks: [Bytes] = []
    for record in records {
      let payload = record.payload
      chain = record.encodeHeader(
        of: payload, into: &buffer, generation: end.generation, last: last.index, chain: chain)
      if record.isShared {
        chunks.append(buffer.take())
        chunks.append(payload)
      } else {
        buffer.write(payload)
      }
      updateLogState(record)
    }
    let written = WALBatchHeader.bytes + bodyBytes
    buffer.write(zeros: WALSegment.roundedToSectors(written) - written)
    if !buffer.isEmpty { chunks.append(buffer.take()) }
    return chunks
  }

  private mutating func updateLogState(_ record: WALRecord) {
    switch record {
    case .hardState(let state):
      hardState = state
    case .entry(let entry):
      last = entry.id
      let current = segments.count - 1
      segments[current].lastIndex = max(segments[current].lastIndex, entry.index)
    case .reset(let id):
      last = id
      for position in segments.indices { segments[position].lastIndex = .zero }
    }
  }

  // MARK: - Segments

  /// Returns the operations that replace all files of this log with one that holds `entries` after
  /// `checkpoint`. The log must be recovered afterwards, which removes the old files.
  ///
  /// A single rename makes this atomic: the new segment skips a generation, and recovery ignores
  /// everything before such a gap.
  public func replacementOperations(after checkpoint: EntryID, _ entries: [Entry])
    -> [DiskOperation]
  {
    var hardState = self.hardState
    for index in 0..<waiting.count {
      if case .record(.hardState(let newer)) = waiting[index] { hardState = newer }
    }
    let records = entries.map(WALRecord.entry)
    let bodyBytes = records.reduce(0) { $0 + $1.size }
    let needed =
      WALSegment.sectorBytes + WALSegment.roundedToSectors(WALBatchHeader.bytes + bodyBytes)
    let segment = Segment(
      generation: end.generation + 2, bytes: max(needed, configuration.segmentBytes))
    var next = WriteAheadLog(
      configuration: configuration, salt: salt, segments: [segment],
      end: WALPosition(generation: segment.generation, offset: UInt64(WALSegment.sectorBytes)),
      chain: chain, hardState: hardState, last: checkpoint)
    var buffer = ByteBuffer()
    WALSegmentHeader(
      salt: salt, generation: segment.generation, segmentBytes: UInt64(segment.bytes),
      durable: durable, chain: chain, hardState: hardState, last: checkpoint
    ).encode(into: &buffer)
    let chunks =
      records.isEmpty
      ? [buffer.take()] : next.encodeBatch(records, bodyBytes: bodyBytes, after: &buffer)
    let temporaryFile = WALSegment.spareFilePath(nextSpareNumber, in: configuration.directory)
    return [
      .create(temporaryFile, size: segment.bytes),
      .write(temporaryFile, offset: 0, Bytes(joining: chunks)), .sync(temporaryFile),
      .rename(
        temporaryFile,
        to: WALSegment.segmentFilePath(segment.generation, in: configuration.directory)),
      .syncDirectory(configuration.directory),
    ]
  }

  /// The durable part of each file of the log.
  public var durableRanges: [DurableWALRange] {
    segments.filter { $0.generation <= durable.generation }.map { segment in
      DurableWALRange(
        file: WALSegment.segmentFilePath(segment.generation, in: configuration.directory),
        end: WALPosition(generation: segment.generation, offset: segment.durableBytes), salt: salt)
    }
  }

  public var segmentCount: Int { segments.count }

  /// Returns the operations that recycle or remove the segments whose entries are all at or before
  /// `index`. It is safe to lose these operations in a crash, because recovery does not need those
  /// segments.
  public mutating func releaseSegments(through index: LogIndex) -> [DiskOperation] {
    var operations: [DiskOperation] = []
    let index = configuration.plantedBug.is(.logReleasedEarly) ? last.index : index
    while segments.count > 1, segments[0].lastIndex <= index {
      let segment = segments.removeFirst()
      let file = WALSegment.segmentFilePath(segment.generation, in: configuration.directory)
      if spares.count < configuration.sparesMax, segment.bytes == configuration.segmentBytes {
        operations.append(
          .rename(file, to: WALSegment.spareFilePath(nextSpareNumber, in: configuration.directory)))
        spares.append(nextSpareNumber)
        nextSpareNumber += 1
      } else {
        operations.append(.remove(file))
      }
    }
    if !operations.isEmpty { operations.append(.syncDirectory(configuration.directory)) }
    return operations
  }

  /// Returns the next operations that prepare a spare segment before the current one is full, or
  /// nil if none is needed or a write is in progress. Each write is small, so that log writes do
  /// not wait. Call `recordSparePrepared` when they complete.
  public mutating func prepareSpareSegment() -> [DiskOperation]? {
    if partialSpare == nil {
      guard spares.isEmpty, Int(end.offset) * 2 > segments[segments.count - 1].bytes else {
        return nil
      }
      partialSpare = SpareSegmentInProgress(number: nextSpareNumber)
      nextSpareNumber += 1
    }
    guard var spare = partialSpare, !spare.isWriting else { return nil }
    let file = WALSegment.spareFilePath(spare.number, in: configuration.directory)
    let bytes = min(configuration.spareStepBytes, configuration.segmentBytes - spare.bytes)
    var operations: [DiskOperation] = []
    if spare.bytes == 0 {
      operations.append(.create(file, size: bytes))
    } else {
      let zeros = Bytes([UInt8](repeating: 0, count: min(bytes, DiskOperation.fillBytesMax)))
      operations = stride(from: 0, to: bytes, by: zeros.count).map {
        .write(file, offset: UInt64(spare.bytes + $0), zeros.prefix(bytes - $0))
      }
    }
    operations.append(.sync(file))
    spare.bytes += bytes
    if spare.bytes == configuration.segmentBytes {
      operations.append(.syncDirectory(configuration.directory))
    }
    spare.isWriting = true
    partialSpare = spare
    return operations
  }

  public mutating func recordSparePrepared() {
    guard var spare = partialSpare, spare.isWriting else {
      preconditionFailure("no piece of a spare is under way")
    }
    spare.isWriting = false
    partialSpare = spare
    if spare.bytes == configuration.segmentBytes {
      partialSpare = nil
      spares.append(spare.number)
    }
  }
}
