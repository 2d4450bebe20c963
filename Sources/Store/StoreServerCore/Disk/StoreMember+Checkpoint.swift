public import Base
public import KVStore
import Raft
import WAL

extension StoreMember {
  /// Starts a checkpoint if the log has grown enough, or submits its next write.
  mutating func startOrContinueCheckpoint() {
    if !checkpoint.isWriting {
      let isDue = checkpoint.isDue(
        applied: applied.index, logBytes: log.flushedBytes, storeBytes: keySpace.sizeBytes)
      guard isDue, !snapshots.isInstalling else { return }
      startCheckpoint()
    }
    while !checkpoint.submitNextWrite(from: keySpace, durableFloor: log.durable, into: &output) {
      startCheckpoint()
    }
  }

  private mutating func startCheckpoint() {
    checkpoint.start(
      raft.snapshotMetadata(at: applied.index), of: keySpace, logBytes: log.flushedBytes)
  }

  /// Handles a completed checkpoint write. After the manifest, releases the previous checkpoint.
  mutating func handleCheckpointWrite() {
    guard let (stored, bytes) = checkpoint.completeWrite() else { return }
    snapshots.releaseSegmentsIfIdle()
    setCurrentCheckpoint(stored)
    stepRaft(.compacted(through: stored.snapshot.last.index))
    output.report(.checkpointed(stored.snapshot.last.index, bytes: bytes))
  }

  /// Makes this the current checkpoint, and releases the log before it and the unused segment
  /// files.
  mutating func setCurrentCheckpoint(_ stored: StoredCheckpoint) {
    let operations =
      checkpoint.setLatestCheckpoint(stored, keeping: snapshots.segments)
      + log.releaseSegments(through: stored.snapshot.last.index)
    if !operations.isEmpty { output.submit(operations, .housekeeping) }
  }

  // MARK: - Mapped files

  /// The sealed segments that are in memory and also in files of the latest checkpoint. Those files
  /// are immutable, and are unlinked when no checkpoint needs them. Encrypted files cannot be
  /// mapped.
  public var mappableSegments: [(segment: SegmentID, file: FilePath)] {
    guard configuration.encryption.current == nil else { return [] }
    let stored = Set(checkpoint.stored.segments)
    return keySpace.unmappedSegments.filter(stored.contains).map {
      ($0, CheckpointManifest.segmentFilePath($0))
    }
  }

  /// Replaces a segment's memory with its mapped file. Returns false, and changes nothing, if the
  /// file does not match.
  public mutating func mapSegment(_ segment: SegmentID, to file: any MappedFile) -> Bool {
    keySpace.mapSegment(segment, to: file)
  }

  /// Releases the resident pages of mapped segments to the operating system.
  public func releaseMappedPages() { keySpace.releaseMappedPages() }
}
