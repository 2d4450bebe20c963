public import Base
public import KVStore
import Raft
import WAL

extension StoreMember {
  /// Responds to a fetch request with some chunks of the latest checkpoint.
  mutating func serveSnapshotFetch(snapshot: LogIndex, file: Bytes, offset: UInt64, to peer: NodeID)
  {
    guard
      let content = checkpoint.fileForPeer(
        file, of: snapshot, from: keySpace, applied: applied.index),
      offset < UInt64(content.count)
    else { return output.send(.snapshotExpired(snapshot: snapshot), to: peer) }
    let index = checkpoint.stored.snapshot.last.index
    for frame in configuration.limits.snapshotChunkFrames(
      of: content, named: file, from: offset, in: index)
    {
      output.send(frame, to: peer)
    }
  }

  mutating func receiveChunk(_ chunk: SnapshotChunk, from peer: NodeID) {
    guard let file = snapshots.receive(chunk, from: peer, into: &output) else { return }
    let isValid = snapshots.addReceivedFile(
      file, reusing: keySpace, checkpoint: &checkpoint, into: &output)
    if isValid { installSnapshot() } else { rejectSnapshot() }
  }

  /// Replaces the memory of a received segment with its file. The installation verifies the file.
  public mutating func mapReceivedSegment(_ id: SegmentID, to file: any MappedFile) {
    snapshots.mapSegment(id, to: file)
  }

  /// Writes the manifest, once all segment files and any checkpoint in progress are written.
  mutating func installSnapshot() {
    guard snapshots.isReadyToInstall, !checkpoint.isWriting, var manifest = snapshots.manifest
    else { return }
    // The member may have caught up from the log in the meantime.
    guard manifest.snapshot.last.index > applied.index else { return rejectSnapshot() }
    snapshots.beginInstalling()
    manifest.durableFloor = log.durable
    output.submit(configuration.writeOperations(manifest), .snapshotManifest)
  }

  /// Replaces the state with the snapshot, now that its manifest is durable.
  mutating func handleSnapshotManifestWritten() {
    guard let manifest = snapshots.manifest else {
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
      installed = try snapshots.restoreKeySpace(manifest, replacing: keySpace)
    } catch {
      guard case .wrongSegment(let id) = error, snapshots.isMapped(id) else {
        return output.stop(.undecodable(snapshot.last.index))
      }
      return output.stop(.damaged(CheckpointManifest.segmentFilePath(id)))
    }
    snapshots = SnapshotReceiver(configuration)
    if snapshot.last.index <= applied.index {
      // The member has caught up from the log, so treat the snapshot as an ordinary checkpoint.
      setCurrentCheckpoint(stored)
      stepRaft(.snapshotRejected)
      stepRaft(.compacted(through: snapshot.last.index))
      return
    }
    ranges.requeueAll(in: &keySpace)
    // Watches continue in the new state without a gap, or are cancelled.
    swap(&installed, &keySpace)
    hashCheck.invalidateHashes(before: snapshot.last.index)
    keySpace.takeOverWatches(of: &installed)
    keySpace.counters = installed.counters
    pendingWrites.disableResending()
    applied = snapshot.last
    appliedAt = now.instant
    membership.configuration = snapshot.configuration
    membership.isChanged = true
    log.reset(to: snapshot.last)
    setCurrentCheckpoint(stored)
    checkpoint.resetLogGrowthBaseline(from: log.flushedBytes)
    stepRaft(.snapshotInstalled(snapshot))
    output.report(.snapshotInstalled(snapshot.last.index))
  }

  private mutating func rejectSnapshot() {
    snapshots.cancel()
    stepRaft(.snapshotRejected)
  }

  mutating func tickSnapshotTransfer() {
    checkpoint.tick()
    let hasTimedOut = snapshots.tick(into: &output)
    if hasTimedOut { rejectSnapshot() } else { installSnapshot() }
  }
}

extension MemberLimits {
  /// Returns the frames that respond to one `PeerFrame.fetch`.
  func snapshotChunkFrames(
    of content: Bytes, named file: Bytes, from offset: UInt64, in snapshot: LogIndex
  ) -> [PeerFrame] {
    let starts = stride(from: Int(clamping: offset), to: content.count, by: snapshotChunkBytes)
    return starts.prefix(snapshotChunksInFlight).map { start in
      PeerFrame.chunk(
        snapshot: snapshot, file: file, offset: UInt64(start), total: UInt64(content.count),
        bytes: content.dropFirst(start).prefix(snapshotChunkBytes))
    }
  }
}
