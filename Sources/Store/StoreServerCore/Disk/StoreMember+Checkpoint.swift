public import Base
public import KVStore
import Raft
import WAL

/// A checkpoint on disk, which also serves as the Raft snapshot for peers.
struct StoredCheckpoint {
  let snapshot: SnapshotMetadata
  /// The encoded manifest, without this member's log position.
  let manifest: Bytes
  /// The segments in log order. The key space holds their bytes until a compaction rewrites them.
  let segments: [SegmentID]
}

/// The state of checkpointing. Files are written in chunks, one submission at a time, so that log
/// writes never wait long. The manifest is written last.
struct CheckpointState {
  struct InProgress {
    let stored: StoredCheckpoint
    let manifest: CheckpointManifest
    /// The segments that still need a file, in order.
    var missing: Deque<SegmentID>
    /// The remaining writes of the current segment.
    var pendingWrites = Deque<[DiskOperation]>()
    var isSubmitted = false
    var isManifestSubmitted = false
  }

  /// The latest checkpoint whose manifest is durable.
  var stored: StoredCheckpoint
  var inProgress: InProgress?
  /// The value of `log.flushedBytes` when the latest checkpoint started.
  var logBytesAtStart: UInt64 = 0
  /// Whether a checkpoint is needed early, for example after a compaction rewrote segments.
  var isRequested = false
  /// The segments that have a file on disk.
  var files: Set<SegmentID>
  /// The segment that a peer fetched last, cached because it is fetched in many chunks.
  var servedSegment: (id: SegmentID, bytes: Bytes)?
  /// The remaining ticks for which compaction is paused, because a peer is fetching segments.
  var servingTicks = 0
}

extension StoreMember {
  /// Starts a checkpoint if the log has grown enough, or submits its next write.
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
      output.submit(operations, .checkpoint)
    } else if let segment = inProgress.missing.popFirst() {
      guard let bytes = keySpace.segment(segment) else {
        guard keySpace.damagedSegment == nil else { return }
        // A compaction rewrote the segment. Start a new checkpoint, which reuses the files already
        // written.
        checkpoint.inProgress = nil
        startCheckpoint()
        submitCheckpointStep()
        return
      }
      checkpoint.files.insert(segment)
      for operations in configuration.writeOperations(bytes, as: segment) {
        inProgress.pendingWrites.append(operations)
      }
      if let operations = inProgress.pendingWrites.popFirst() {
        output.submit(operations, .checkpoint)
      }
    } else {
      var manifest = inProgress.manifest
      manifest.durableFloor = log.durable
      inProgress.isManifestSubmitted = true
      output.submit(configuration.writeOperations(manifest), .checkpoint)
    }
    checkpoint.inProgress = inProgress
  }

  /// Handles a completed checkpoint write. After the manifest, the previous checkpoint is released.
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
    output.report(.checkpointed(index, bytes: bytes + UInt64(inProgress.manifest.state.count)))
  }

  /// Makes this the current checkpoint, and releases the log before it and the unused segment
  /// files.
  mutating func adoptCheckpoint(_ stored: StoredCheckpoint) {
    checkpoint.stored = stored
    checkpoint.servedSegment = nil
    // Keep the files of a snapshot transfer in progress.
    let needed = Set(stored.segments).union(snapshots.collected.keys)
    var operations: [DiskOperation] = checkpoint.files.subtracting(needed).sorted().map {
      .remove(CheckpointManifest.file($0))
    }
    if !operations.isEmpty { operations.append(.syncDirectory(MemberDirectory.checkpoints)) }
    checkpoint.files = needed
    operations += log.release(through: stored.snapshot.last.index)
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
      ($0, CheckpointManifest.file($0))
    }
  }

  /// Replaces a segment's memory with its mapped file. Returns false, and changes nothing, if the
  /// file does not match.
  public mutating func map(_ segment: SegmentID, to file: any MappedFile) -> Bool {
    keySpace.map(segment, to: file)
  }

  /// Releases the resident pages of mapped segments to the operating system.
  public func releaseMappedPages() { keySpace.releaseMappedPages() }
}
