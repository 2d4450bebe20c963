public import Base
public import Raft

/// What recovery found, and the log to go on with.
public struct WALRecovery: Sendable {
  public let log: WriteAheadLog
  public let hardState: HardState
  /// Entries behind the checkpoint, without a gap, all durable.
  public let entries: [Entry]
  /// Where a torn tail was cut off; nil where the log ended cleanly.
  public let tornPosition: WALPosition?
}

extension WriteAheadLog {
  /// Reads the log behind `checkpoint` and makes it ready for appending. Blocks.
  ///
  /// `durableFloor`: where the log was durable when the checkpoint was written. Damage below it, or below
  /// what any later part of the log names as durable, is thrown as `WALError.corrupt` and left as
  /// it is; damage above is a torn tail and is overwritten with zeros.
  public static func recover(
    _ configuration: Configuration, from disk: any Disk, checkpoint: EntryID,
    durableFloor: WALPosition = .zero
  ) throws(WALError) -> WALRecovery {
    var reader = WALReader(
      directory: configuration.directory, checkpoint: checkpoint, durableFloor: durableFloor)
    try reader.read(disk)
    var log = WriteAheadLog(
      configuration: configuration, salt: reader.salt, segments: reader.segments,
      end: reader.end, chain: reader.chain, hardState: reader.replay.hardState,
      last: reader.replay.last)
    let entries = reader.replay.finish()
    if reader.replay.needsReset { log.reset(to: checkpoint) }
    let operations = try log.flush()
    if configuration.plantedBug.is(.trustedTail) { reader.trustTail() }
    do throws(DiskError) {
      try disk.perform(reader.repairOperations())
      if let operations { try disk.perform(operations) }
    } catch {
      throw .disk(error)
    }
    if operations != nil { _ = log.completed() }
    return WALRecovery(
      log: log, hardState: reader.replay.hardState, entries: entries,
      tornPosition: reader.tornPosition)
  }
}
