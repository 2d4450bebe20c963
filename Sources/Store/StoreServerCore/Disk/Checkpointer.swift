import Base
import KVStore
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

/// Writes a member's checkpoints, and serves the latest one to peers. Files are written in chunks,
/// one submission at a time, so that log writes never wait long. The manifest is written last.
struct Checkpointer {
  private struct CheckpointInProgress {
    let stored: StoredCheckpoint
    var manifest: CheckpointManifest
    /// The segments that still need a file, in order.
    var missing: Deque<SegmentID>
    /// The remaining writes of the current segment.
    var pendingWrites = Deque<[DiskOperation]>()
    var isSubmitted = false
    var isManifestSubmitted = false
  }

  private let configuration: MemberConfiguration
  /// The latest checkpoint whose manifest is durable.
  private(set) var stored: StoredCheckpoint
  /// The segments that have a file on disk.
  private(set) var files: Set<SegmentID>
  private var inProgress: CheckpointInProgress?
  /// The value of `log.flushedBytes` when the latest checkpoint started.
  private var logBytesAtStart: UInt64 = 0
  /// Whether a checkpoint is needed early, for example after a compaction rewrote segments.
  private var isRequested = false
  /// The segment that a peer fetched last, cached because it is fetched in many chunks.
  private var servedSegment: (id: SegmentID, bytes: Bytes)?
  private var servingTicks = 0

  init(_ configuration: MemberConfiguration, stored: StoredCheckpoint) {
    (self.configuration, self.stored, files) = (configuration, stored, Set(stored.segments))
  }

  var isWriting: Bool { inProgress != nil }
  /// Whether a peer has recently fetched a file.
  var isServing: Bool { servingTicks > 0 }

  func isDue(applied: LogIndex, logBytes: UInt64, storeBytes: UInt64) -> Bool {
    let interval = configuration.limits.checkpointInterval(forStoreBytes: storeBytes)
    let hasGrown = logBytes - logBytesAtStart >= interval
    return isRequested || (hasGrown && applied > stored.snapshot.last.index)
  }

  mutating func request() { isRequested = true }

  mutating func resetLogGrowthBaseline(from logBytes: UInt64) { logBytesAtStart = logBytes }

  mutating func start(
    _ snapshot: SnapshotMetadata, of keySpace: borrowing KeySpace, logBytes: UInt64
  ) {
    (logBytesAtStart, isRequested) = (logBytes, false)
    let content = keySpace.makeCheckpoint()
    let manifest = CheckpointManifest(
      snapshot: snapshot, durableFloor: .zero, state: content.manifest)
    var missing = Deque<SegmentID>()
    for segment in content.segments where !files.contains(segment) { missing.append(segment) }
    inProgress = CheckpointInProgress(
      stored: StoredCheckpoint(
        snapshot: snapshot, manifest: manifest.encoded(), segments: content.segments),
      manifest: manifest, missing: missing)
  }

  /// Submits the next write, unless one is outstanding. Returns false if a compaction rewrote a
  /// segment. A new checkpoint must start then, which reuses the files already written.
  mutating func submitNextWrite(
    from keySpace: borrowing KeySpace, durableFloor: WALPosition,
    into output: inout MemberStepOutput
  ) -> Bool {
    guard var next = inProgress, !next.isSubmitted else { return true }
    next.isSubmitted = true
    if next.pendingWrites.isEmpty {
      if let segment = next.missing.popFirst() {
        guard let bytes = keySpace.copyOfSegment(segment) else {
          return keySpace.damagedSegment != nil
        }
        for operations in addFile(bytes, as: segment) { next.pendingWrites.append(operations) }
      } else {
        (next.manifest.durableFloor, next.isManifestSubmitted) = (durableFloor, true)
        next.pendingWrites.append(configuration.writeOperations(next.manifest))
      }
    }
    if let operations = next.pendingWrites.popFirst() { output.submit(operations, .checkpoint) }
    inProgress = next
    return true
  }

  /// Records that a segment has a file, and returns the writes that create it.
  mutating func addFile(_ bytes: Bytes, as segment: SegmentID) -> [[DiskOperation]] {
    files.insert(segment)
    return configuration.writeOperations(bytes, as: segment)
  }

  /// Returns the checkpoint and its size if the completed write was that of its manifest.
  mutating func completeWrite() -> (StoredCheckpoint, bytes: UInt64)? {
    precondition(isWriting, "no checkpoint is being written")
    inProgress?.isSubmitted = false
    guard inProgress?.isManifestSubmitted == true, let done = inProgress.take() else { return nil }
    let bytes = done.stored.segments.reduce(UInt64(done.manifest.state.count)) { $0 + $1.length }
    return (done.stored, bytes)
  }

  /// Makes this the latest checkpoint, and returns the operations that remove unused files.
  /// `transferred` are the segments of a snapshot transfer in progress.
  mutating func setLatestCheckpoint(_ stored: StoredCheckpoint, keeping transferred: [SegmentID])
    -> [DiskOperation]
  {
    let needed = Set(stored.segments + transferred)
    let unused = files.subtracting(needed).sorted()
    (self.stored, servedSegment, files) = (stored, nil, needed)
    guard !unused.isEmpty else { return [] }
    return unused.map { .remove(CheckpointManifest.segmentFilePath($0)) } + [
      .syncDirectory(MemberDirectory.checkpoints)
    ]
  }

  // MARK: - Serving

  mutating func tick() { servingTicks = max(0, servingTicks - 1) }

  /// Returns a file of the latest checkpoint for a peer, or nil if it has no such file. If a
  /// compaction has rewritten the segment, returns nil and requests a new checkpoint.
  mutating func fileForPeer(
    _ file: Bytes, of snapshot: LogIndex, from keySpace: borrowing KeySpace, applied: LogIndex
  ) -> Bytes? {
    servingTicks = 2 * configuration.electionTicks
    let index = stored.snapshot.last.index
    if file.isEmpty {
      // A peer that is repairing its checkpoint requests a newer one if this one is too old.
      if snapshot > index, applied > index { request() }
      return stored.manifest
    }
    guard snapshot == index else { return nil }
    if let served = servedSegment, Bytes(served.id.fileName) == file { return served.bytes }
    guard let id = stored.segments.first(where: { Bytes($0.fileName) == file }) else { return nil }
    guard let bytes = keySpace.copyOfSegment(id) else {
      request()
      return nil
    }
    servedSegment = (id, bytes)
    return bytes
  }
}
