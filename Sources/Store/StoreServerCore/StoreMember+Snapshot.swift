public import Base
public import KVStore
import Raft
import WAL

/// A chunk of one file of a snapshot, received from a peer.
struct SnapshotChunk {
  let snapshot: LogIndex
  /// The file name, or empty for the manifest.
  let file: Bytes
  let offset: UInt64
  let total: UInt64
  let bytes: Bytes
}

/// The state of an incoming snapshot. The receiver fetches the manifest, and then the segments that
/// it lacks, a few chunks at a time. Complete segments are kept if the transfer restarts.
struct SnapshotTransfer {
  struct Receiving {
    let offered: SnapshotMetadata
    let source: NodeID
    /// The manifest, or nil until it has been received.
    var manifest: CheckpointManifest?
    /// The segments to fetch. The first one is being fetched.
    var missing = Deque<SegmentID>()
    /// The received part of the current file: the manifest, or the first of `missing`.
    var buffer = ByteBuffer()
    /// The number of chunks that are still expected for the last request.
    var expectedChunks = 0
    /// Ticks since the last chunk.
    var idleTicks = 0
    /// Whether the manifest has been submitted to the disk.
    var isInstalling = false
  }

  /// The maximum size of a peer's manifest, which lists the segments and holds all other state.
  static let manifestBytesMax: UInt64 = 1 << 30

  /// The transfer pauses while this many segments wait for the disk, which bounds its memory.
  static let writingMax = 8

  enum Segment {
    case bytes(Bytes)
    case mapped(any MappedFile)
  }

  var receiving: Receiving?
  /// The complete segments of the snapshot, received or taken from the current state.
  var collected: [SegmentID: Segment] = [:]
  /// The segments whose files are being written, in order.
  var writing = Deque<SegmentID>()
}

extension StoreMember {
  // MARK: - Sending

  /// Only reports the offer. The peer fetches the data, and Raft repeats the offer until it is
  /// installed.
  mutating func reportSnapshotOffer(_ metadata: SnapshotMetadata, to peer: NodeID) {
    output.report(.snapshotOffered(to: peer, metadata.last.index))
  }

  /// Responds to a fetch request with some chunks of the latest checkpoint.
  mutating func serveFetch(snapshot: LogIndex, file: Bytes, offset: UInt64, to peer: NodeID) {
    checkpoint.servingTicks = 2 * configuration.electionTicks
    let stored = checkpoint.stored
    let index = stored.snapshot.last.index
    var content: Bytes?
    if file.isEmpty {
      content = stored.manifest
      // A peer that is repairing its checkpoint requests a newer one if this one is too old.
      if snapshot > index, applied.index > index { checkpoint.isRequested = true }
    } else if snapshot == index {
      content = servedSegment(file)
    }
    guard let content, offset < UInt64(content.count) else {
      output.send(.snapshotExpired(snapshot: snapshot), to: peer)
      return
    }
    for frame in configuration.limits.chunks(of: content, named: file, from: offset, in: index) {
      output.send(frame, to: peer)
    }
  }

  /// Returns a segment of the latest checkpoint, or nil if it has no such file. If a compaction has
  /// rewritten the segment, returns nil and requests a new checkpoint.
  private mutating func servedSegment(_ file: Bytes) -> Bytes? {
    if let served = checkpoint.servedSegment, Bytes(served.id.fileName) == file {
      return served.bytes
    }
    guard let id = checkpoint.stored.segments.first(where: { Bytes($0.fileName) == file }) else {
      return nil
    }
    guard let bytes = keySpace.segment(id) else {
      checkpoint.isRequested = true
      return nil
    }
    checkpoint.servedSegment = (id, bytes)
    return bytes
  }

  // MARK: - Receiving

  mutating func startReceivingSnapshot(_ metadata: SnapshotMetadata, from leader: NodeID) {
    if let receiving = snapshots.receiving, receiving.isInstalling { return }
    snapshots.receiving = SnapshotTransfer.Receiving(offered: metadata, source: leader)
    fetchNextChunks()
  }

  private mutating func fetchNextChunks() {
    guard var receiving = snapshots.receiving, !receiving.isInstalling,
      snapshots.writing.count < SnapshotTransfer.writingMax
    else { return }
    receiving.expectedChunks = configuration.limits.snapshotChunksInFlight
    receiving.idleTicks = 0
    snapshots.receiving = receiving
    let frame = PeerFrame.fetch(
      snapshot: receiving.manifest?.snapshot.last.index ?? receiving.offered.last.index,
      file: receiving.missing.first.map { Bytes($0.fileName) } ?? Bytes(),
      offset: UInt64(receiving.buffer.count))
    output.send(frame, to: receiving.source)
  }

  mutating func receiveChunk(_ chunk: SnapshotChunk, from peer: NodeID) {
    guard var receiving = snapshots.receiving, receiving.source == peer,
      !receiving.isInstalling, chunk.offset == UInt64(receiving.buffer.count)
    else { return }
    if let manifest = receiving.manifest {
      guard chunk.snapshot == manifest.snapshot.last.index,
        let segment = receiving.missing.first, chunk.file == Bytes(segment.fileName),
        chunk.total == segment.length
      else { return }
    } else {
      guard chunk.file.isEmpty, chunk.snapshot >= receiving.offered.last.index,
        chunk.total <= SnapshotTransfer.manifestBytesMax
      else { return }
    }
    guard UInt64(chunk.bytes.count) <= chunk.total - min(chunk.offset, chunk.total),
      !chunk.bytes.isEmpty
    else { return }
    // Drop the other reference, so that the buffer is not copied for each chunk.
    snapshots.receiving = nil
    if chunk.offset == 0 {
      receiving.buffer = ByteBuffer(capacity: Int(min(chunk.total, 32 << 20)))
    }
    receiving.buffer.write(chunk.bytes)
    receiving.idleTicks = 0
    receiving.expectedChunks -= 1
    let isComplete = UInt64(receiving.buffer.count) == chunk.total
    let isDue = receiving.expectedChunks <= 0
    snapshots.receiving = receiving
    if isComplete {
      fileReceived()
    } else if isDue {
      fetchNextChunks()
    }
  }

  private mutating func fileReceived() {
    guard var receiving = snapshots.receiving else { return }
    let bytes = receiving.buffer.take()
    if receiving.manifest == nil {
      guard let (manifest, segments) = Self.decodeManifest(bytes) else {
        // The transport has verified the checksum, so the manifest must be from another version.
        rejectSnapshot()
        return
      }
      receiving.manifest = manifest
      for segment in segments where snapshots.collected[segment] == nil {
        // Retain the segment now, because a compaction may rewrite it during the transfer.
        snapshots.collected[segment] = localSegment(segment)
        if snapshots.collected[segment] == nil { receiving.missing.append(segment) }
      }
    } else if let segment = receiving.missing.first, CRC32C.checksum(bytes) == segment.checksum {
      // A segment that fails its checksum is fetched again.
      _ = receiving.missing.popFirst()
      snapshots.collected[segment] = .bytes(bytes)
      snapshots.writing.append(segment)
      checkpoint.files.insert(segment)
      output.submit(
        Array(configuration.writeOperations(bytes, as: segment).joined()), .snapshotSegment)
    }
    snapshots.receiving = receiving
    if receiving.missing.isEmpty { installSnapshot() } else { fetchNextChunks() }
  }

  static func decodeManifest(
    _ bytes: Bytes
  ) -> (manifest: CheckpointManifest, segments: [SegmentID])? {
    do {
      let manifest = try CheckpointManifest(decoding: bytes)
      return (manifest, try KeySpaceRestorer.segments(of: manifest.state))
    } catch {
      return nil
    }
  }

  /// Returns a segment of the current state, if its file is on disk and it is not damaged.
  private func localSegment(_ id: SegmentID) -> SnapshotTransfer.Segment? {
    guard checkpoint.files.contains(id), let bytes = keySpace.segment(id) else { return nil }
    return keySpace.mappedFile(of: id).map { .mapped($0) } ?? .bytes(bytes)
  }

  /// Replaces the memory of a received segment with its file. The installation verifies the file.
  public mutating func mapReceived(_ id: SegmentID, to file: any MappedFile) {
    if snapshots.collected[id] != nil { snapshots.collected[id] = .mapped(file) }
  }

  /// Writes the manifest, once all segment files and any checkpoint in progress are written.
  private mutating func installSnapshot() {
    guard var receiving = snapshots.receiving, var manifest = receiving.manifest,
      receiving.missing.isEmpty, snapshots.writing.isEmpty, checkpoint.inProgress == nil,
      !receiving.isInstalling
    else { return }
    guard manifest.snapshot.last.index > applied.index else {
      // The member has caught up from the log in the meantime.
      rejectSnapshot()
      return
    }
    receiving.isInstalling = true
    snapshots.receiving = receiving
    manifest.durableFloor = log.durable
    output.submit(configuration.writeOperations(manifest), .snapshotManifest)
  }

  mutating func snapshotSegmentWritten() {
    let wasPaused = snapshots.writing.count == SnapshotTransfer.writingMax
    // Encrypted files cannot be memory-mapped.
    if let id = snapshots.writing.popFirst(), configuration.encryption.current == nil {
      output.report(.segmentReceived(id, CheckpointManifest.file(id)))
    }
    if wasPaused, let receiving = snapshots.receiving,
      receiving.manifest == nil || !receiving.missing.isEmpty
    {
      fetchNextChunks()
    }
    installSnapshot()
  }

  /// Replaces the state with the snapshot, now that its manifest is durable.
  mutating func snapshotManifestWritten() {
    guard let manifest = snapshots.receiving?.manifest else {
      preconditionFailure("installed without a manifest")
    }
    let snapshot = manifest.snapshot
    var peerManifest = manifest
    peerManifest.durableFloor = .zero
    let stored: StoredCheckpoint
    var installed: KeySpace
    do throws(KVFormatError) {
      stored = StoredCheckpoint(
        snapshot: snapshot, manifest: peerManifest.encoded(),
        segments: try KeySpaceRestorer.segments(of: manifest.state))
      installed = try restore(manifest)
    } catch {
      guard case .wrongSegment(let id) = error, case .mapped? = snapshots.collected[id] else {
        return output.stop(.undecodable(snapshot.last.index))
      }
      return output.stop(.damaged(CheckpointManifest.file(id)))
    }
    snapshots = SnapshotTransfer()
    if snapshot.last.index <= applied.index {
      // The member has caught up from the log, so treat the snapshot as an ordinary checkpoint.
      adoptCheckpoint(stored)
      stepRaft(.snapshotRejected)
      stepRaft(.compacted(through: snapshot.last.index))
      return
    }
    ranges.requeueAll(in: &keySpace)
    // Watches continue in the new state without a gap, or are cancelled.
    swap(&installed, &keySpace)
    hashCheck.invalidate(before: snapshot.last.index)
    keySpace.adoptWatches(of: &installed)
    keySpace.counters = installed.counters
    pendingWrites.forgetSent()
    applied = snapshot.last
    appliedAt = now.instant
    membership.configuration = snapshot.configuration
    membership.isChanged = true
    log.reset(to: snapshot.last)
    adoptCheckpoint(stored)
    checkpoint.logBytesAtStart = log.flushedBytes
    stepRaft(.snapshotInstalled(snapshot))
    output.report(.snapshotInstalled(snapshot.last.index))
  }

  /// Builds the key space of a manifest from the collected segments.
  private mutating func restore(_ manifest: CheckpointManifest) throws(KVFormatError) -> KeySpace {
    var restoration = try KeySpaceRestorer(
      manifest: manifest.state, configuration: configuration.keySpace)
    restoration.shareDamageReports(with: keySpace)
    while let id = restoration.next {
      switch snapshots.collected[id] {
      case .bytes(let bytes): try restoration.add(bytes)
      case .mapped(let file): try restoration.add(mapped: file)
      case nil: throw .wrongSegment(id)
      }
      // The state has copied the bytes.
      snapshots.collected[id] = nil
    }
    return try restoration.finish()
  }

  private mutating func rejectSnapshot() {
    snapshots.receiving = nil
    stepRaft(.snapshotRejected)
  }

  mutating func handleSnapshotExpired(_ snapshot: LogIndex, from peer: NodeID) {
    guard let receiving = snapshots.receiving, receiving.source == peer,
      !receiving.isInstalling
    else { return }
    // Restart with the newer snapshot's manifest, and keep the segments already received.
    snapshots.receiving = SnapshotTransfer.Receiving(
      offered: receiving.offered, source: receiving.source)
    fetchNextChunks()
  }

  mutating func snapshotPeerConnected(_ peer: NodeID) {
    if snapshots.receiving?.source == peer { fetchNextChunks() }
  }

  /// Repeats the request if chunks were lost, and gives up if the source does not respond.
  mutating func tickSnapshot() {
    checkpoint.servingTicks = max(0, checkpoint.servingTicks - 1)
    guard var receiving = snapshots.receiving, !receiving.isInstalling else { return }
    receiving.idleTicks += 1
    let idle = receiving.idleTicks
    snapshots.receiving = receiving
    if receiving.manifest != nil, receiving.missing.isEmpty {
      installSnapshot()
    } else if idle >= 10 * configuration.electionTicks {
      rejectSnapshot()
    } else if idle % configuration.electionTicks == 0 {
      fetchNextChunks()
      snapshots.receiving?.idleTicks = idle
    }
  }
}

extension MemberLimits {
  /// Returns the frames that respond to one `PeerFrame.fetch`.
  func chunks(of content: Bytes, named file: Bytes, from offset: UInt64, in snapshot: LogIndex)
    -> [PeerFrame]
  {
    stride(from: Int(clamping: offset), to: content.count, by: snapshotChunkBytes).prefix(
      snapshotChunksInFlight
    ).map { start in
      PeerFrame.chunk(
        snapshot: snapshot, file: file, offset: UInt64(start), total: UInt64(content.count),
        bytes: content.dropFirst(start).prefix(snapshotChunkBytes))
    }
  }
}
