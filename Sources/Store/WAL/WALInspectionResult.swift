public import Base
public import Raft

/// The result of reading a log without changing it.
public struct WALInspectionResult: Sendable {
  /// The error that recovery would throw.
  public private(set) var error: WALError?
  public let hardState: HardState
  /// The entries after the checkpoint, up to the end of the log or the first damage.
  public let entries: [Entry]
  /// The start of an incomplete last batch, which recovery would discard.
  public let tornPosition: WALPosition?

  /// Reads the log. Blocks. The parameters are those of `WriteAheadLog.recover`.
  public init(
    _ configuration: WriteAheadLog.Configuration, on disk: any Disk, checkpoint: EntryID,
    durableFloor: WALPosition
  ) {
    var reader = WALReader(
      directory: configuration.directory, checkpoint: checkpoint, durableFloor: durableFloor)
    do { try reader.readAllSegments(disk) } catch { self.error = error }
    (hardState, tornPosition) = (reader.replay.hardState, reader.tornPosition)
    entries = reader.replay.replayedEntries
  }
}
