public import Base
import EtcdAPI
import KVStore
import Raft
import WAL

/// Handling of damaged files at a running member.
///
///     a read fails its checksum ----> discard the pending effects --> stop ------> restart
///     a periodic file check fails --> stop --> rewrite the files from memory ----> restart
///
/// The restart verifies every file, and reports what is still damaged as a `MemberError`.
extension StoreMember {
  /// Whether the key space may hold wrong data. The member has stopped then.
  public var hasReadDamagedData: Bool { keySpace.damagedSegment != nil }

  /// The files of the log, and the manifest.
  public var activeFiles: [VerifiableFile] {
    log.durableRanges.map { VerifiableFile(path: $0.file, content: .log($0)) } + [
      VerifiableFile(path: CheckpointManifest.file, content: .manifest(configuration.encryption)),
      VerifiableFile(path: LogEndFile.file, content: .logEnd),
    ]
  }

  /// All files that the periodic checksum verification (`BackgroundFileVerifier`) must check.
  public var storedFiles: [VerifiableFile] {
    activeFiles
      + checkpoint.stored.segments.map {
        VerifiableFile(
          path: CheckpointManifest.segmentFilePath($0),
          content: .segment($0, configuration.encryption))
      }
  }

  /// Stops the member because a file is damaged, unless the file is no longer in use.
  mutating func handleVerificationFailure(_ path: FilePath) {
    // Ignore segment files while a snapshot transfer may overwrite them. They are verified later.
    if snapshots.isReceiving, path.directory == MemberDirectory.checkpoints { return }
    if storedFiles.contains(where: { $0.path == path }) { output.stop(.damaged(path)) }
  }

  /// Writes the log and a checkpoint from memory, after a stop for `StopReason.damaged`. Blocks.
  ///
  /// No earlier disk submission may still be running. A mapped segment has no copy in memory, so
  /// it stays damaged.
  public mutating func rewriteFiles(on disk: any Disk) throws(MemberError) {
    precondition(output.isStopped, "files are rewritten only after a stop")
    if keySpace.isApplying, keySpace.damagedSegment == nil {
      var outcomes = CommandResults()
      keySpace.continueApplying(
        respondingTo: NodeID(0), header: header, deletedKeysMax: .max, into: &outcomes)
    }
    let loader = StateLoader(configuration, disk)
    let base = checkpoint.stored.snapshot.last
    let entries = configuration.encrypted(
      raft.entries(from: base.index.next, through: raft.lastIndex))
    let directories: [DiskOperation] = [
      .makeDirectory(configuration.wal.directory), .makeDirectory(MemberDirectory.checkpoints),
      .syncDirectory(nil),
    ]
    try loader.perform(directories + log.replacementOperations(after: base, entries))
    // State that was computed from damaged data must not be saved.
    guard keySpace.damagedSegment == nil else { return }
    let content = keySpace.makeCheckpoint()
    for id in content.segments where loader.readSegment(id) == nil {
      if let bytes = keySpace.copyOfSegment(id) { try loader.replaceSegment(id, with: bytes) }
    }
    let manifest = CheckpointManifest(
      snapshot: raft.snapshotMetadata(at: applied.index), durableFloor: log.durable,
      state: content.manifest)
    try loader.perform(configuration.writeOperations(manifest))
  }

  // MARK: - Alarms

  /// Raises CORRUPT for a peer until it participates in Raft again or is removed.
  ///
  /// The alarm is not replicated, because a replicated one makes every member reject writes.
  mutating func raiseAlarm(forDamaged peer: NodeID) {
    guard membership.memberList[peer] != nil, !damagedPeers.contains(peer) else { return }
    damagedPeers.append(peer)
    output.report(.peerDamaged(peer))
  }

  mutating func clearAlarm(forDamaged peer: NodeID) {
    if !damagedPeers.isEmpty { damagedPeers.removeAll { $0 == peer } }
  }

  var peerAlarms: [AlarmMember] {
    damagedPeers.filter { membership.memberList[$0] != nil }.map {
      AlarmMember(memberID: $0.value, alarm: .corrupt)
    }
  }
}
