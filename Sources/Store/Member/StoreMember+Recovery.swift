public import Base
import KVStore
import Raft
import WAL

extension StoreMember {
  /// Starts a member from its data directory, which is made where it is empty. Blocks.
  ///
  /// `seed`: random, another one at every start. `mark`: the last one that a process of this member
  /// gave; nil where it is lost, as with a machine's power.
  public static func recover(
    _ configuration: MemberConfiguration, disk: any Disk, time: Moment, seed: UInt64,
    mark: AppliedMark?
  ) throws(MemberError) -> StoreMember {
    let limits = configuration.limits
    precondition(
      max(limits.requestBytesMax, limits.batchBytesMax) + (64 << 10)
        <= min(configuration.wal.entryBytesMax, MemberLimits.requestBytesCeiling + (64 << 10)),
      "a log entry holds any request")
    var random = PRNG(seed: seed)
    if case .new(let leftovers) = try MemberDirectory.inspect(configuration, disk) {
      try create(configuration, leftovers, disk, salt: random.next())
    }
    let stored = try loadCheckpoint(configuration, disk)
    let recovery = try recoverLog(configuration, behind: stored, disk)
    let past = OwnPast(
      mark: mark, checkpoint: stored.checkpoint.snapshot.last, entries: recovery.entries)
    let raft = RaftNode(
      configuration: RaftConfiguration(
        id: configuration.id, electionTicks: configuration.electionTicks, seed: random.next(),
        logTailBytesMax: configuration.logTailBytesMax,
        logLackedBytesMax: configuration.logLackedBytesMax),
      recovered: RecoveredState(
        hardState: recovery.hardState, snapshot: stored.checkpoint.snapshot,
        entries: recovery.entries, committed: past.committed))
    var member = StoreMember(
      configuration, raft, recovery.log, stored, past, time: time, random: random)
    member.findPeers()
    return member
  }

  static func recoverLog(
    _ configuration: MemberConfiguration, behind stored: borrowing LoadedCheckpoint,
    _ disk: any Disk
  ) throws(MemberError) -> WALRecovery {
    do throws(WALError) {
      return try WriteAheadLog.recover(
        configuration.wal, from: disk, checkpoint: stored.checkpoint.snapshot.last,
        floor: stored.floor)
    } catch {
      if case .disk(let error) = error { throw .disk(error) }
      throw .log(error)
    }
  }

  private init(
    _ configuration: MemberConfiguration, _ raft: RaftNode, _ log: WriteAheadLog,
    _ stored: consuming LoadedCheckpoint, _ past: OwnPast, time: Moment, random: PRNG
  ) {
    var random = random
    self.configuration = configuration
    self.raft = raft
    self.log = log
    checkpoint = CheckpointState(
      stored: stored.checkpoint, files: Set(stored.checkpoint.segments))
    applied = stored.checkpoint.snapshot.last
    catchUp = CatchUp(ownIndex: past.whole)
    #if PLANTED_BUGS
      if configuration.wal.plantedBug == .answersBehind { catchUp.end() }
    #endif
    membership = Membership(
      configuration: stored.checkpoint.snapshot.configuration, known: configuration.firstRoster)
    introduction = Introduction(
      isNewborn: raft.term == .zero && raft.lastIndex == .zero
        && configuration.firstRoster.members.count > 1)
    appliedAt = time.instant
    now = time
    // Numbers of another life never come near: 2^32 of them take longer than any process lives.
    pending = PendingWrites(firstNumber: (random.next() >> 32) << 32)
    forwards = ForwardLedger(life: random.next())
    self.random = random
    autoCompaction = AutoCompaction(configuration.limits.autoCompaction, at: time.instant)
    keySpace = stored.keySpace
  }

  /// Makes the directory of a member that starts for the first time.
  static func create(
    _ configuration: MemberConfiguration, _ leftovers: [FilePath], _ disk: any Disk, salt: UInt64
  ) throws(MemberError) {
    let (_, logOperations) = WriteAheadLog.create(configuration.wal, salt: salt)
    let content = KeySpace(configuration: configuration.keySpace).checkpoint()
    // One that joins votes in no configuration until the leader's log brings it one.
    let roster = configuration.firstRoster
    let manifest = CheckpointManifest(
      snapshot: SnapshotMetadata(
        last: .zero,
        configuration: ClusterConfiguration(voters: roster.version == 0 ? roster.voters : [])),
      floor: .zero, state: content.manifest)
    precondition(content.segments.isEmpty, "a new state has no history")
    do throws(DiskError) {
      try disk.perform(
        MemberDirectory.creation(
          configuration, leftovers: leftovers,
          contents: logOperations + replaceManifest(manifest)))
    } catch {
      throw .disk(error)
    }
  }
}

/// How much a member had when its last process ended, as far as its disk tells.
struct OwnPast {
  /// Entries up to here are committed.
  let committed: LogIndex
  /// This member had no more than that when it stopped; nil where it may have had more.
  let whole: LogIndex?

  /// `entries`: the log behind the checkpoint.
  init(mark: AppliedMark?, checkpoint: EntryID, entries: [Entry]) {
    let last = entries.last?.id ?? checkpoint
    guard let mark, mark.applied.index >= checkpoint.index else {
      // Nothing tells of entries behind the checkpoint, if there are any.
      committed = checkpoint.index
      whole = last == checkpoint ? checkpoint.index : nil
      return
    }
    // Equal identities mean equal logs up to there (Raft §5.3), so all of it is committed. Without
    // the entry, the log lost what was applied before it was durable here.
    guard mark.applied == checkpoint || entries.contains(where: { $0.id == mark.applied }) else {
      committed = checkpoint.index
      whole = nil
      return
    }
    committed = mark.applied.index
    whole = committed
  }
}

/// What recovery read of the newest checkpoint.
struct LoadedCheckpoint: ~Copyable {
  let checkpoint: StoredCheckpoint
  let floor: WALPosition
  var keySpace: KeySpace
}

extension StoreMember {
  /// Reads the manifest and the segments that it names; removes files that nothing names.
  static func loadCheckpoint(
    _ configuration: MemberConfiguration, _ disk: any Disk
  ) throws(MemberError) -> LoadedCheckpoint {
    var manifest = try loadManifest(disk)
    let floor = manifest.floor
    var segments: [SegmentID] = []
    var restoration: KeySpaceRestoration
    do throws(KVFormatError) {
      restoration = try KeySpaceRestoration(
        manifest: manifest.state, configuration: configuration.keySpace)
    } catch {
      throw .state(error)
    }
    while let id = restoration.next {
      segments.append(id)
      let bytes = try read(CheckpointManifest.file(id), disk)
      do throws(KVFormatError) {
        try restoration.add(bytes)
      } catch {
        if case .wrongSegment = error {
          throw .corrupt(file: CheckpointManifest.file(id), offset: 0)
        }
        throw .state(error)
      }
    }
    let keySpace: KeySpace
    do throws(KVFormatError) {
      keySpace = try restoration.finish()
    } catch {
      throw .state(error)
    }
    try removeStrays(segments, disk)
    manifest.floor = .zero
    return LoadedCheckpoint(
      checkpoint: StoredCheckpoint(
        snapshot: manifest.snapshot, manifest: manifest.encoded(), segments: segments),
      floor: floor, keySpace: keySpace)
  }

  private static func loadManifest(_ disk: any Disk) throws(MemberError) -> CheckpointManifest {
    let file = CheckpointManifest.file
    let bytes = try read(file, disk)
    do throws(CheckpointManifest.DecodingError) {
      return try CheckpointManifest(decoding: bytes)
    } catch {
      switch error {
      case .unknownVersion(let version): throw .unknownVersion(file: file, version: version)
      case .damaged(let offset): throw .corrupt(file: file, offset: UInt64(offset))
      }
    }
  }

  private static func read(_ file: FilePath, _ disk: any Disk) throws(MemberError) -> Bytes {
    do throws(DiskError) {
      let size = try disk.size(file)
      return try disk.read(file, offset: 0, count: Int(clamping: size))
    } catch {
      // The directory has its name, so the file was there.
      if case .notFound = error { throw .corrupt(file: file, offset: 0) }
      throw .disk(error)
    }
  }

  private static func removeStrays(
    _ segments: [SegmentID], _ disk: any Disk
  ) throws(MemberError) {
    let folder = MemberDirectory.checkpoints
    let needed = Set(segments.map { CheckpointManifest.file($0) } + [CheckpointManifest.file])
    do throws(DiskError) {
      let strays = try disk.list(folder).map { FilePath("\(folder.text)/\($0)") }
        .filter { !needed.contains($0) }
      // Also without strays: the process before may have ended because a sync of names failed.
      try disk.perform(strays.map { .remove($0) } + [.syncFolder(folder), .syncFolder(nil)])
    } catch {
      throw .disk(error)
    }
  }
}
