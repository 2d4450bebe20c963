public import Base
public import KVStore
import Raft
import WAL

/// A checkpoint on disk, and what peers that need it as a snapshot get of it.
struct StoredCheckpoint {
  let snapshot: SnapshotMetadata
  /// The encoded manifest, without a place in this member's log.
  let manifest: Bytes
  /// In the order of the log. Their bytes lie in the key space, until a compaction rewrites them.
  let segments: [SegmentID]
}

/// How far the next checkpoint is. Files are written piece by piece, one submission at a time, so
/// that the log's writes never wait long behind them; the manifest comes last.
struct CheckpointState {
  struct InProgress {
    let stored: StoredCheckpoint
    let manifest: CheckpointManifest
    /// Segments that no file holds yet, the next one first.
    var missing: Deque<SegmentID>
    /// The rest of the segment that is being written.
    var pendingWrites = Deque<[DiskOperation]>()
    var isSubmitted = false
    var isManifestSubmitted = false
  }

  /// The newest one whose manifest is durable.
  var stored: StoredCheckpoint
  var inProgress: InProgress?
  /// `log.flushedBytes` when the newest one was begun.
  var logBytesAtStart: UInt64 = 0
  /// A peer needs a newer one than the newest: a compaction rewrote what that one names.
  var isRequested = false
  /// Segment files on disk.
  var files: Set<SegmentID>
  /// The segment that a peer asked for last: it asks for many pieces of it.
  var servedSegment: (id: SegmentID, bytes: Bytes)?
  /// Ticks for which segments stay as they are, for a peer is fetching them.
  var servingTicks = 0
}

extension StoreMember {
  /// Begins a checkpoint where the log has grown enough, or writes its next piece.
  mutating func advanceCheckpoint() {
    if checkpoint.inProgress == nil {
      let newLogBytes = log.flushedBytes - checkpoint.logBytesAtStart
      let isDue =
        newLogBytes >= configuration.limits.checkpointLogBytes
        && applied.index > checkpoint.stored.snapshot.last.index
      guard isDue || checkpoint.isRequested, snapshots.receiving?.isInstalling != true else {
        return
      }
      startCheckpoint()
    }
    submitCheckpointStep()
  }

  private mutating func startCheckpoint() {
    checkpoint.logBytesAtStart = log.flushedBytes
    checkpoint.isRequested = false
    let snapshot = raft.snapshotMetadata(at: applied.index)
    let content = keySpace.checkpoint()
    let manifest = CheckpointManifest(
      snapshot: snapshot, durableFloor: .zero, state: content.manifest)
    var missing = Deque<SegmentID>()
    for segment in content.segments where !checkpoint.files.contains(segment) {
      missing.append(segment)
    }
    checkpoint.inProgress = CheckpointState.InProgress(
      stored: StoredCheckpoint(
        snapshot: snapshot, manifest: manifest.encoded(), segments: content.segments),
      manifest: manifest, missing: missing)
  }

  private mutating func submitCheckpointStep() {
    guard var inProgress = checkpoint.inProgress, !inProgress.isSubmitted else { return }
    inProgress.isSubmitted = true
    if let operations = inProgress.pendingWrites.popFirst() {
      submit(operations, .checkpoint)
    } else if let segment = inProgress.missing.popFirst() {
      guard let bytes = keySpace.segment(segment) else {
        guard keySpace.damagedSegment == nil else { return }
        // A compaction rewrote it meanwhile: what was written of this checkpoint is for the next.
        checkpoint.inProgress = nil
        startCheckpoint()
        submitCheckpointStep()
        return
      }
      checkpoint.files.insert(segment)
      for operations in configuration.writeOperations(bytes, as: segment) {
        inProgress.pendingWrites.append(operations)
      }
      if let operations = inProgress.pendingWrites.popFirst() { submit(operations, .checkpoint) }
    } else {
      var manifest = inProgress.manifest
      manifest.durableFloor = log.durable
      inProgress.isManifestSubmitted = true
      submit(configuration.writeOperations(manifest), .checkpoint)
    }
    checkpoint.inProgress = inProgress
  }

  /// A piece of the checkpoint is durable; behind the manifest, what it replaces goes.
  mutating func handleCheckpointWrite() {
    guard var inProgress = checkpoint.inProgress else {
      preconditionFailure("no checkpoint is being written")
    }
    guard inProgress.isManifestSubmitted else {
      inProgress.isSubmitted = false
      checkpoint.inProgress = inProgress
      return
    }
    checkpoint.inProgress = nil
    let index = inProgress.stored.snapshot.last.index
    if snapshots.receiving == nil { snapshots.collected.removeAll() }
    adoptCheckpoint(inProgress.stored)
    stepRaft(.compacted(through: index))
    let bytes = inProgress.stored.segments.reduce(0) { $0 + $1.length }
    effects.append(
      .report(.checkpointed(index, bytes: bytes + UInt64(inProgress.manifest.state.count))))
  }

  /// The newest durable checkpoint is this one: the log before it and other files may go.
  mutating func adoptCheckpoint(_ stored: StoredCheckpoint) {
    checkpoint.stored = stored
    checkpoint.servedSegment = nil
    // A transfer under way counts on what it has written.
    let needed = Set(stored.segments).union(snapshots.collected.keys)
    var operations: [DiskOperation] = checkpoint.files.subtracting(needed).sorted().map {
      .remove(CheckpointManifest.file($0))
    }
    if !operations.isEmpty { operations.append(.syncDirectory(MemberDirectory.checkpoints)) }
    checkpoint.files = needed
    operations += log.release(through: stored.snapshot.last.index)
    if !operations.isEmpty { submit(operations, .housekeeping) }
  }

  // MARK: - Mapped files

  /// Sealed segments that lie in memory and, durable, in files of the newest checkpoint. Those
  /// files do not change; one that no checkpoint needs loses its name. Encrypted files cannot be
  /// read in place.
  public var mappableSegments: [(segment: SegmentID, file: FilePath)] {
    guard configuration.encryption.current == nil else { return [] }
    let stored = Set(checkpoint.stored.segments)
    return keySpace.unmappedSegments.filter(stored.contains).map {
      ($0, CheckpointManifest.file($0))
    }
  }

  /// Reads a segment from its file from now on. False, and nothing changes, where the file does not
  /// hold it.
  public mutating func map(_ segment: SegmentID, to file: any MappedFile) -> Bool {
    keySpace.map(segment, to: file)
  }

  /// Gives the pages of mapped segments that were looked at back to the system.
  public func releaseMappedPages() { keySpace.releaseMappedPages() }
}
