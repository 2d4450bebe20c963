public import Base

/// Stores the samples of all series in one directory.
///
///     sample --> head (memory) --every 2 h--> sealed head --> N-FIRST-LAST.block --> removed when
///                 +--every 2 s--> N.log, removed once the block is durable           it expires
///
/// Only one disk submission is in progress at a time. While the disk fails, samples stay in memory
/// and queries continue.
public struct SeriesStore: Core {
  public var writer: SeriesWriter
  /// The error of the last write, or nil while the disk works.
  public private(set) var diskFailure: DiskError?
  private let limits: SeriesStorageLimits
  private var log: SeriesLogFile
  private var headStart: ClockReading?
  /// The head blocks that wait to be written to disk. Like `blocks`, they are ordered by number.
  private var sealed: [SealedHeadBlock]
  private var blocks: [SeriesBlock]
  private var garbage: [FilePath]
  private var running: PendingDiskOperation?
  private var isEncoding = false
  /// The time before which no disk writes are attempted. Removals continue, because they may free
  /// space.
  private var retryTime: Instant?

  public enum Event: CoreEvent, Sendable {
    case tick
    /// The operations of the last `perform` effect have completed. The error is set if one of them
    /// failed.
    case performed(DiskError?)
    case encoded(SealedHeadBlock)
  }

  public enum Effect: Sendable {
    case perform([DiskOperation])
    /// Call the head's `encoded()` on a worker thread.
    case encode(SealedHeadBlock)
    case wake(at: Instant)
    case log(LogMessage)
  }

  private enum PendingDiskOperation {
    case removal
    case log(FilePath, end: Int)
    case block(SeriesBlock)
  }

  /// Resumes from the recovered state of a directory. The caller must send a first `tick`.
  public init(_ found: StorageRecovery, limits: SeriesStorageLimits) {
    self.limits = limits
    writer = SeriesWriter(headNumber: found.nextNumber, seriesMax: limits.seriesMax)
    log = SeriesLogFile(number: found.nextNumber)
    (sealed, blocks, garbage) = (found.heads, found.blocks, found.garbage)
  }

  public var blockCount: Int { blocks.count }
  public var blockBytes: Int { blocks.reduce(0) { $0 + $1.byteCount } }
  public var logBytes: Int { sealed.reduce(log.byteCount) { $0 + $1.log.byteCount } }

  /// Whether all samples from before the last tick would survive a crash.
  public var isDurable: Bool { log.isDurable && sealed.allSatisfy(\.log.isDurable) }

  /// Returns a snapshot of the samples, for queries on any thread.
  public func snapshot(reading read: @escaping StorageSnapshot.Read) -> StorageSnapshot {
    StorageSnapshot(blocks: blocks, heads: sealed.map(\.head) + [writer.head], read: read)
  }

  public mutating func step(
    _ events: [Event], at moment: ClockReading, into effects: inout [Effect]
  ) {
    for event in events {
      switch event {
      case .tick: tick(at: moment, into: &effects)
      case .performed(let error): finishDiskWork(error, at: moment.instant, into: &effects)
      case .encoded(let head):
        isEncoding = false
        if sealed.first?.head.number == head.head.number { sealed[0].file = head.file }
      }
    }
    if !isEncoding, let oldest = sealed.first, oldest.file == nil {
      isEncoding = true
      effects.append(.encode(oldest))
    }
    if running == nil, let (work, operations) = nextDiskWork(at: moment.instant) {
      running = work
      effects.append(.perform(operations))
    }
  }

  // MARK: - Time

  private mutating func tick(at moment: ClockReading, into effects: inout [Effect]) {
    if let batch = writer.takeBatch() { log.append(batch) }
    if let times = writer.head.times, shouldRotateHead(at: moment) {
      sealed.append(SealedHeadBlock(head: writer.rotateHead(), times: times, log: log))
      log = SeriesLogFile(number: writer.head.number)
    }
    if writer.head.times == nil || headStart == nil { headStart = moment }
    if diskFailure != nil, sealed.count > SeriesStorageLimits.waitingHeadsMax {
      garbage.append(sealed.removeFirst().log.path)
      let text = "dropped the oldest samples that could not be written to disk"
      effects.append(.log(LogMessage(isWarning: true, text: text)))
    }
    dropBlocks(at: moment.wall, into: &effects)
    effects.append(.wake(at: moment.instant + SeriesStorageLimits.logInterval))
  }

  private func shouldRotateHead(at moment: ClockReading) -> Bool {
    guard let headStart else { return false }
    let age = moment.instant - headStart.instant
    let isFullAndOld = writer.isFull && age >= SeriesStorageLimits.fullHeadAgeMax
    // Also seal the head if the clock was set back, because it would reject every sample until the
    // clock has caught up.
    let wallAge = Duration.milliseconds(moment.wall.milliseconds - headStart.wall.milliseconds)
    let isClockSetBack = wallAge < age - .seconds(10)
    return age >= limits.headAgeMax || log.byteCount >= limits.logBytesMax || isFullAndOld
      || isClockSetBack
  }

  private mutating func dropBlocks(at now: WallTime, into effects: inout [Effect]) {
    let oldest = now.milliseconds - limits.retention.milliseconds
    garbage += blocks.filter { $0.times.upperBound < oldest }.map(\.path)
    blocks.removeAll { $0.times.upperBound < oldest }
    while !blocks.isEmpty, blockBytes + logBytes > limits.bytesMax {
      let path = blocks.removeFirst().path
      garbage.append(path)
      let text = "size limit reached; deleting the oldest block before its retention period ends"
      effects.append(.log(LogMessage(text: text, fields: [["file", path.text]])))
    }
  }

  // MARK: - Disk I/O

  private mutating func nextDiskWork(at now: Instant) -> (PendingDiskOperation, [DiskOperation])? {
    if let path = garbage.popLast() { return (.removal, [.remove(path)]) }
    if let retryTime, now < retryTime { return nil }
    // Skip the logs of heads that are already encoded as a block. Such a log is no longer needed,
    // and it may be the file whose writes fail.
    let logs = sealed.filter { $0.file == nil }.map(\.log) + [log]
    if let log = logs.first(where: { !$0.isDurable }) {
      return (.log(log.path, end: log.byteCount), log.operations)
    }
    guard let oldest = sealed.first, let file = oldest.file else { return nil }
    let block = SeriesBlock(number: oldest.head.number, times: oldest.times, byteCount: file.count)
    let temporaryPath = SeriesBlock.unfinishedPath
    let operations: [DiskOperation] = [
      .create(temporaryPath, size: 0), .write(temporaryPath, offset: 0, file), .sync(temporaryPath),
      .rename(temporaryPath, to: block.path), .syncDirectory(nil),
    ]
    return (.block(block), operations)
  }

  private mutating func finishDiskWork(
    _ error: DiskError?, at now: Instant, into effects: inout [Effect]
  ) {
    guard let work = running.take() else { preconditionFailure("only a started operation ends") }
    switch (work, error) {
    case (.removal, nil), (.removal, .notFound): return
    case (.removal, let error?):
      let text = "failed to delete an obsolete file; it remains until the next start"
      return effects.append(.log(LogMessage(.disk(error), consequence: text)))
    case (.log(let path, let end), nil): markLogDurable(path, upTo: end)
    case (.block(let block), nil): addBlock(block)
    case (.block, _?): garbage.append(SeriesBlock.unfinishedPath)
    case (.log, _?): break
    }
    if let error {
      let text = "failed to write samples to disk; keeping them in memory"
      if diskFailure == nil { effects.append(.log(LogMessage(.disk(error), consequence: text))) }
      (diskFailure, retryTime) = (error, now + SeriesStorageLimits.retryDelay)
    } else if diskFailure != nil, sealed.isEmpty {
      diskFailure = nil
      effects.append(.log(LogMessage(text: "resumed writing samples to disk")))
    }
  }

  private mutating func markLogDurable(_ path: FilePath, upTo end: Int) {
    if log.path == path { log.markDurable(upTo: end) }
    for index in sealed.indices where sealed[index].log.path == path {
      sealed[index].log.markDurable(upTo: end)
    }
  }

  private mutating func addBlock(_ block: SeriesBlock) {
    blocks.append(block)
    if sealed.first?.head.number == block.number { garbage.append(sealed.removeFirst().log.path) }
  }
}

/// A head block that accepts no more samples, and is about to be written to disk.
public struct SealedHeadBlock: Sendable {
  let head: HeadBlock
  let times: ClosedRange<Int64>
  var log: SeriesLogFile
  var file: Bytes?

  /// Returns the head with the encoded bytes of its block. This may take a second.
  public func encoded() -> SealedHeadBlock {
    SealedHeadBlock(head: head, times: times, log: log, file: SeriesBlock.encode(head))
  }
}
