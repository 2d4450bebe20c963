public import Base

/// Keeps the samples of all series in one folder.
///
///     sample --> head (memory) --every 2 h--> ended head --> N-FIRST-LAST.block --> removed when
///                 +--every 2 s--> N.log, removed once the block is durable          it is due
///
/// One submission to the disk is under way at a time. While the disk fails, samples stay in memory
/// and queries go on.
public struct SeriesStore: Core {
  public var writer: SeriesWriter
  /// The last write failed for this reason. It is nil while the disk works.
  public private(set) var diskFailure: DiskError?
  private let limits: StorageLimits
  private var log: LogFile
  private var headStart: Moment?
  /// Ended heads and blocks are in the order of their numbers.
  private var ended: [EndedHead]
  private var blocks: [Block]
  /// These files are to be removed.
  private var garbage: [FilePath]
  private var running: DiskWork?
  private var isEncoding = false
  /// The disk is left alone until then, but for removals, which may make room.
  private var retryTime: Instant?

  public enum Event: CoreEvent, Sendable {
    case tick
    /// The operations of the last `perform` have ended, with this error if one failed.
    case performed(DiskError?)
    /// An `encode` has ended.
    case encoded(EndedHead)
  }

  public enum Effect: Sendable {
    case perform([DiskOperation])
    /// Call the head's `encoded()` on a worker thread.
    case encode(EndedHead)
    case wake(at: Instant)
    case tell(Note)
  }

  private enum DiskWork {
    case removal
    case log(FilePath, end: Int)
    case block(Block)
  }

  /// Goes on with what a folder holds. The store wants a first tick.
  public init(_ found: StorageRecovery, limits: StorageLimits) {
    self.limits = limits
    writer = SeriesWriter(headNumber: found.nextNumber, seriesMax: limits.seriesMax)
    log = LogFile(number: found.nextNumber)
    (ended, blocks, garbage) = (found.heads, found.blocks, found.garbage)
  }

  public var blockCount: Int { blocks.count }
  public var blockBytes: Int { blocks.reduce(0) { $0 + $1.byteCount } }
  public var logBytes: Int { ended.reduce(log.byteCount) { $0 + $1.log.byteCount } }

  /// Tells whether a kill would spare all samples that came before the last tick.
  public var isDurable: Bool { log.isDurable && ended.allSatisfy(\.log.isDurable) }

  /// Returns the samples as they are now, for queries on any thread.
  public func snapshot(reading read: @escaping StorageSnapshot.Read) -> StorageSnapshot {
    StorageSnapshot(blocks: blocks, heads: ended.map(\.head) + [writer.head], read: read)
  }

  public mutating func step(_ events: [Event], at moment: Moment, into effects: inout [Effect]) {
    for event in events {
      switch event {
      case .tick: tick(at: moment, into: &effects)
      case .performed(let error): finishWork(error, at: moment.instant, into: &effects)
      case .encoded(let head):
        isEncoding = false
        if ended.first?.head.number == head.head.number { ended[0].file = head.file }
      }
    }
    if !isEncoding, let oldest = ended.first, oldest.file == nil {
      isEncoding = true
      effects.append(.encode(oldest))
    }
    if running == nil, let (work, operations) = takeWork(at: moment.instant) {
      running = work
      effects.append(.perform(operations))
    }
  }

  // MARK: - Time

  private mutating func tick(at moment: Moment, into effects: inout [Effect]) {
    if let batch = writer.takeBatch() { log.append(batch) }
    if let times = writer.head.times, isHeadDue(at: moment) {
      ended.append(EndedHead(head: writer.takeHead(), times: times, log: log))
      log = LogFile(number: writer.head.number)
    }
    if writer.head.times == nil || headStart == nil { headStart = moment }
    if diskFailure != nil, ended.count > StorageLimits.waitingHeadsMax {
      garbage.append(ended.removeFirst().log.path)
      effects.append(
        .tell(
          Note(
            isWarning: true, text: "dropped the oldest samples that could not be written to disk")))
    }
    dropBlocks(at: moment.wall, into: &effects)
    effects.append(.wake(at: moment.instant + StorageLimits.logInterval))
  }

  private func isHeadDue(at moment: Moment) -> Bool {
    guard let headStart else { return false }
    let age = moment.instant - headStart.instant
    let isCrowded = writer.isFull && age >= StorageLimits.crowdedHeadAge
    // The head would refuse every sample until the clock has caught up.
    let wallAge = Duration.milliseconds(moment.wall.milliseconds - headStart.wall.milliseconds)
    let isClockSetBack = wallAge < age - .seconds(10)
    return age >= limits.headAgeMax || log.byteCount >= limits.logBytesMax || isCrowded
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
      effects.append(.tell(Note(text: text, fields: [["file", path.text]])))
    }
  }

  // MARK: - The disk

  private mutating func takeWork(at now: Instant) -> (DiskWork, [DiskOperation])? {
    if let path = garbage.popLast() { return (.removal, [.remove(path)]) }
    if let retryTime, now < retryTime { return nil }
    // A block that is ready makes its log needless, which may be the very file that fails.
    let logs = ended.filter { $0.file == nil }.map(\.log) + [log]
    if let log = logs.first(where: { !$0.isDurable }) {
      return (.log(log.path, end: log.byteCount), log.operations)
    }
    guard let oldest = ended.first, let file = oldest.file else { return nil }
    let block = Block(number: oldest.head.number, times: oldest.times, byteCount: file.count)
    let draft = Block.unfinishedPath
    let operations: [DiskOperation] = [
      .create(draft, size: 0), .write(draft, offset: 0, file), .sync(draft),
      .rename(draft, to: block.path), .syncFolder(nil),
    ]
    return (.block(block), operations)
  }

  private mutating func finishWork(
    _ error: DiskError?, at now: Instant, into effects: inout [Effect]
  ) {
    guard let work = running.take() else { preconditionFailure("only what was begun ends") }
    switch (work, error) {
    case (.removal, nil), (.removal, .notFound): return
    case (.removal, let error?): return effects.append(.tell(.cannotRemove(error)))
    case (.log(let path, let end), nil): logBecameDurable(path, upTo: end)
    case (.block(let block), nil): adopt(block)
    case (.block, _?): garbage.append(Block.unfinishedPath)
    case (.log, _?): break
    }
    if let error {
      if diskFailure == nil { effects.append(.tell(.cannotWrite(error))) }
      (diskFailure, retryTime) = (error, now + StorageLimits.retryDelay)
    } else if diskFailure != nil, ended.isEmpty {
      diskFailure = nil
      effects.append(.tell(Note(text: "resumed writing samples to disk")))
    }
  }

  private mutating func logBecameDurable(_ path: FilePath, upTo end: Int) {
    if log.path == path { log.becameDurable(upTo: end) }
    for place in ended.indices where ended[place].log.path == path {
      ended[place].log.becameDurable(upTo: end)
    }
  }

  private mutating func adopt(_ block: Block) {
    blocks.append(block)
    if ended.first?.head.number == block.number { garbage.append(ended.removeFirst().log.path) }
  }
}

/// A head that takes no more samples, on its way to become a block.
public struct EndedHead: Sendable {
  let head: Head
  let times: ClosedRange<Int64>
  var log: LogFile
  var file: Bytes?

  /// Returns the head with the bytes of its block. This may take a second.
  public func encoded() -> EndedHead {
    EndedHead(head: head, times: times, log: log, file: Block.encode(head))
  }
}

extension Note {
  fileprivate static func cannotWrite(_ error: DiskError) -> Note {
    Note(.disk(error), consequence: "failed to write samples to disk; keeping them in memory")
  }

  fileprivate static func cannotRemove(_ error: DiskError) -> Note {
    Note(
      .disk(error),
      consequence: "failed to delete an obsolete file; it remains until the next start")
  }
}
