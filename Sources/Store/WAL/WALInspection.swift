public import Base
public import Raft

/// The result of reading a log without changing it.
public struct WALInspection: Sendable {
  /// The error that recovery would throw.
  public private(set) var error: WALError?
  public let hardState: HardState
  /// The entries after the checkpoint, up to the end of the log or the first damage.
  public let entries: [Entry]
  /// The start of an incomplete last batch, which recovery would discard.
  public let torn: WALPosition?

  /// Reads the log. Blocks. The parameters are those of `WriteAheadLog.recover`.
  public init(
    _ configuration: WriteAheadLog.Configuration, on disk: any Disk, checkpoint: EntryID,
    floor: WALPosition
  ) {
    var reading = WALReading(folder: configuration.folder, checkpoint: checkpoint, floor: floor)
    do throws(WALError) {
      try reading.read(disk)
    } catch {
      self.error = error
    }
    (hardState, torn) = (reading.replay.hardState, reading.torn)
    entries = reading.replay.finish()
  }
}
