public import Base
public import Raft

/// The result of recovery: the log's contents, and the log itself, ready for appending.
public struct WALRecovery: Sendable {
  public let log: WriteAheadLog
  public let hardState: HardState
  /// The consecutive, durable entries after the checkpoint.
  public let entries: [Entry]
  /// The position at which a torn tail was truncated, or nil if the log ended cleanly.
  public let tornPosition: WALPosition?
}

extension WriteAheadLog {
  /// Reads the log after `checkpoint` and prepares it for appending. Blocks.
  ///
  /// `durableFloor` is the durable end of the log when the checkpoint was written. Damage before
  /// it, or before any position that the log records as durable, is thrown as `WALError.corrupt`
  /// and left unchanged. Later damage is a torn tail and is overwritten with zeros.
  public static func recover(
    _ configuration: Configuration, from disk: any Disk, checkpoint: EntryID,
    durableFloor: WALPosition = .zero
  ) throws(WALError) -> WALRecovery {
    var reader = WALReader(
      directory: configuration.directory, checkpoint: checkpoint, durableFloor: durableFloor)
    try reader.readAllSegments(disk)
    var log = WriteAheadLog(
      configuration: configuration, salt: reader.salt, segments: reader.segments, end: reader.end,
      chain: reader.chain, hardState: reader.replay.hardState, last: reader.replay.last)
    if reader.replay.needsReset { log.reset(to: checkpoint) }
    let operations = try log.flush()
    if configuration.plantedBug.is(.trustedTail) { reader.acceptUnconfirmedTail() }
    do throws(DiskError) {
      try disk.perform(reader.repairOperations())
      if let operations { try disk.perform(operations) }
    } catch {
      throw .disk(error)
    }
    if operations != nil { _ = log.recordFlushCompleted() }
    return WALRecovery(
      log: log, hardState: reader.replay.hardState, entries: reader.replay.replayedEntries,
      tornPosition: reader.tornPosition)
  }
}
