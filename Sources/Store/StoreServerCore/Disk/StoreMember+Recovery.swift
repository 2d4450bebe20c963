public import Base
import KVStore
import Raft
import WAL

extension StoreMember {
  /// Starts a member from its data directory, which is initialized if it is empty. Blocks.
  ///
  /// `seed` must be random and differ at each start. `mark` is the record of the last applied entry
  /// that this member emitted, or nil if it was lost, as in a power failure. `map` may memory-map a
  /// file, which avoids a copy.
  public static func recover(
    _ configuration: MemberConfiguration, disk: any Disk, time: ClockReading, seed: UInt64,
    mark: AppliedEntryMark?, map: @escaping (FilePath) -> (any MappedFile)? = { _ in nil }
  ) throws(MemberError) -> StoreMember {
    let limits = configuration.limits
    precondition(
      max(limits.requestBytesMax, limits.batchBytesMax) + (64 << 10)
        <= min(configuration.wal.entryBytesMax, MemberLimits.requestBytesCeiling + (64 << 10)),
      "a log entry holds any request")
    var random = PRNG(seed: seed)
    if case .new(let leftovers) = try MemberDirectory.inspectState(configuration, disk) {
      try initializeDataDirectory(configuration, leftovers, disk, salt: random.next())
    }
    let stored = try StateLoader(configuration, disk, map: map).load(mark: mark)
    let progress = RecoveredLogPositions(
      mark: mark, checkpoint: stored.checkpoint.snapshot.last, entries: stored.entries)
    let raft = RaftNode(
      configuration: raftSettings(configuration, seed: random.next()),
      recovered: RecoveredState(
        hardState: stored.hardState, snapshot: stored.checkpoint.snapshot,
        entries: stored.entries, committed: progress.committed))
    var member = StoreMember(
      configuration, raft, stored, progress, PeerWatermarks(on: disk), time: time, random: random)
    member.hashCheck.invalidateHashes(before: member.applied.index)
    member.recomputePeers()
    return member
  }

  private static func raftSettings(
    _ configuration: MemberConfiguration, seed: UInt64
  ) -> RaftConfiguration {
    var settings = RaftConfiguration(
      id: configuration.id, electionTicks: configuration.electionTicks, seed: seed)
    settings.logTailBytesMax = configuration.logTailBytesMax
    settings.logCatchUpBytesMax = configuration.logCatchUpBytesMax
    settings.plantedBug = configuration.raftBug
    return settings
  }

  private init(
    _ configuration: MemberConfiguration, _ raft: RaftNode, _ stored: consuming StoredMemberState,
    _ progress: RecoveredLogPositions, _ watermarks: PeerWatermarks, time: ClockReading,
    random: PRNG
  ) {
    var random = random
    self.configuration = configuration
    self.raft = raft
    log = stored.log
    tornLogPosition = stored.tornPosition
    checkpoint = Checkpointer(configuration, stored: stored.checkpoint)
    snapshots = SnapshotReceiver(configuration)
    applied = stored.checkpoint.snapshot.last
    catchUp = StartupCatchUp(
      previousAppliedIndex: progress.lastApplied,
      isComplete: configuration.wal.plantedBug.is(.servesBeforeCatchUp))
    membership = MembershipState(
      configuration: stored.checkpoint.snapshot.configuration,
      memberList: configuration.initialMemberList)
    encodedRecord = configuration.localRecord.encoded
    bootstrapCheck = BootstrapCheck(
      hasEmptyLog: raft.term == .zero && raft.lastIndex == .zero
        && configuration.initialMemberList.members.count > 1)
    stalls = StallDetector(
      timeoutTicks: max(
        configuration.electionTicks, 1_000 / Int(max(1, configuration.heartbeat.milliseconds))))
    ranges = RangeReadsInProgress(bytesPerStep: configuration.limits.readBytesPerStep)
    appliedAt = time.instant
    now = time
    // Each process starts at a random multiple of 2^32, so its request numbers do not overlap those
    // of another.
    pendingWrites = PendingWrites(firstNumber: (random.next() >> 32) << 32)
    forwards = ForwardedWriteTracker(incarnation: random.next())
    let startupPosition = DurableRaftPosition(term: raft.term, index: raft.lastIndex)
    rollbackDetector = RollbackDetector(
      startup: DiskWatermark(incarnation: random.next(), position: startupPosition),
      watermarks: watermarks, at: time.instant)
    self.random = random
    autoCompaction = AutoCompactor(configuration.limits.autoCompaction, at: time.instant)
    keySpace = stored.keySpace
  }

  /// Initializes the data directory of a member that starts for the first time.
  static func initializeDataDirectory(
    _ configuration: MemberConfiguration, _ leftovers: [FilePath], _ disk: any Disk, salt: UInt64
  ) throws(MemberError) {
    let (_, logOperations) = WriteAheadLog.create(configuration.wal, salt: salt)
    let content = KeySpace(configuration: configuration.keySpace).makeCheckpoint()
    // A joining member is not a voter until it receives a configuration from the leader.
    let memberList = configuration.initialMemberList
    let manifest = CheckpointManifest(
      snapshot: SnapshotMetadata(
        last: .zero,
        configuration: ClusterConfiguration(
          voters: memberList.version == 0 ? memberList.voters : [])),
      durableFloor: .zero, state: content.manifest)
    precondition(content.segments.isEmpty, "a new state has no history")
    do throws(DiskError) {
      try disk.perform(
        MemberDirectory.creationOperations(
          configuration, leftovers: leftovers,
          contents: LogEndFile.reset + logOperations + configuration.writeOperations(manifest)))
    } catch {
      throw .disk(error)
    }
  }
}

/// The log positions that a member had reached when its previous process ended, according to its
/// disk.
struct RecoveredLogPositions {
  /// An index that is known to be committed.
  let committed: LogIndex
  /// The last index that the previous process applied, or nil if that is unknown.
  let lastApplied: LogIndex?

  /// Derives the positions from `mark`, the record of the last applied entry. `entries` are the log
  /// entries after the checkpoint.
  init(mark: AppliedEntryMark?, checkpoint: EntryID, entries: [Entry]) {
    let last = entries.last?.id ?? checkpoint
    guard let mark, mark.applied.index >= checkpoint.index else {
      // Without a usable record of the last applied entry, it is unknown whether any entries after
      // the checkpoint were applied.
      committed = checkpoint.index
      lastApplied = last == checkpoint ? checkpoint.index : nil
      return
    }
    // If the log contains the last applied entry, all entries up to it are committed (Raft §5.3).
    // Otherwise the log has lost entries that were applied before they were durable on this member.
    guard mark.applied == checkpoint || entries.contains(where: { $0.id == mark.applied }) else {
      committed = checkpoint.index
      lastApplied = nil
      return
    }
    committed = mark.applied.index
    lastApplied = committed
  }
}
