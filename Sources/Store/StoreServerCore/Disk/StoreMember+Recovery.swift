public import Base
import KVStore
import Raft
import WAL

extension StoreMember {
  /// Starts a member from its data directory, which is made where it is empty. Blocks.
  ///
  /// `seed`: random, another one at every start. `mark`: the last one that a process of this member
  /// gave; nil where it is lost, as with a machine's power. `map` may give a file of the directory
  /// as memory, which spares its copy.
  public static func recover(
    _ configuration: MemberConfiguration, disk: any Disk, time: Moment, seed: UInt64,
    mark: AppliedMark?, map: @escaping (FilePath) -> (any MappedFile)? = { _ in nil }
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
    let stored = try StateLoader(configuration, disk, map: map).load(mark: mark)
    let progress = RecoveredProgress(
      mark: mark, checkpoint: stored.checkpoint.snapshot.last, entries: stored.entries)
    let raft = RaftNode(
      configuration: raftSettings(configuration, seed: random.next()),
      recovered: RecoveredState(
        hardState: stored.hardState, snapshot: stored.checkpoint.snapshot,
        entries: stored.entries, committed: progress.committed))
    var member = StoreMember(
      configuration, raft, stored, progress, PeerWatermarks(on: disk), time: time, random: random)
    member.hashCheck.invalidate(before: member.applied.index)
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
    _ configuration: MemberConfiguration, _ raft: RaftNode,
    _ stored: consuming StoredMemberState, _ progress: RecoveredProgress,
    _ watermarks: PeerWatermarks, time: Moment,
    random: PRNG
  ) {
    var random = random
    self.configuration = configuration
    self.raft = raft
    log = stored.log
    tornLogPosition = stored.tornPosition
    checkpoint = CheckpointState(
      stored: stored.checkpoint, files: Set(stored.checkpoint.segments))
    applied = stored.checkpoint.snapshot.last
    catchUp = CatchUp(previousAppliedIndex: progress.lastApplied)
    if configuration.wal.plantedBug.is(.servesBeforeCatchUp) { catchUp.complete() }
    membership = MembershipState(
      configuration: stored.checkpoint.snapshot.configuration,
      memberList: configuration.initialMemberList)
    bootstrapCheck = BootstrapCheck(
      hasEmptyLog: raft.term == .zero && raft.lastIndex == .zero
        && configuration.initialMemberList.members.count > 1)
    stalls = StallDetector(
      timeoutTicks: max(
        configuration.electionTicks, 1_000 / Int(max(1, configuration.heartbeat.milliseconds))))
    appliedAt = time.instant
    now = time
    // Numbers of another life never come near: 2^32 of them take longer than any process lives.
    pendingWrites = PendingWrites(firstNumber: (random.next() >> 32) << 32)
    forwards = ForwardTracker(incarnation: random.next())
    let startupPosition = DiskPosition(term: raft.term, index: raft.lastIndex)
    rollbackDetector = RollbackDetector(
      startup: DiskWatermark(incarnation: random.next(), position: startupPosition),
      durableTerm: raft.term, peerWatermarks: watermarks,
      nextWrite: time.instant)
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
          contents: LogEnd.reset + logOperations + configuration.writeOperations(manifest)))
    } catch {
      throw .disk(error)
    }
  }
}

/// How much a member had when its last process ended, as far as its disk tells.
struct RecoveredProgress {
  /// Entries up to here are committed.
  let committed: LogIndex
  /// This member had no more than that when it stopped; nil where it may have had more.
  let lastApplied: LogIndex?

  /// `entries`: the log behind the checkpoint.
  init(mark: AppliedMark?, checkpoint: EntryID, entries: [Entry]) {
    let last = entries.last?.id ?? checkpoint
    guard let mark, mark.applied.index >= checkpoint.index else {
      // Nothing tells of entries behind the checkpoint, if there are any.
      committed = checkpoint.index
      lastApplied = last == checkpoint ? checkpoint.index : nil
      return
    }
    // Equal identities mean equal logs up to there (Raft §5.3), so all of it is committed. Without
    // the entry, the log lost what was applied before it was durable here.
    guard mark.applied == checkpoint || entries.contains(where: { $0.id == mark.applied }) else {
      committed = checkpoint.index
      lastApplied = nil
      return
    }
    committed = mark.applied.index
    lastApplied = committed
  }
}
