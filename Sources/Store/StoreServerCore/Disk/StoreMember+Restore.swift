public import Base
import EtcdAPI
public import KVStore
import Raft
import WAL

/// Writes the initial state of a new cluster to a data directory. No member may be running in it,
/// and every call blocks.
extension StoreMember {
  /// The number of revisions that a restored cluster skips, as Kubernetes advises for an etcd
  /// restore. At 1,000 writes per second, this covers eleven days.
  public static let skippedRevisions: Int64 = 1_000_000_000

  /// Initializes an empty data directory from a backup. Every member of `memberList` must be
  /// restored from the same backup.
  public static func restore(
    _ backup: consuming KeySpace, as configuration: MemberConfiguration,
    among memberList: MemberList, skippingRevisions skipped: Int64, disk: any Disk, salt: UInt64
  ) throws(MemberError) {
    try initializeDataDirectory(configuration, [], disk, salt: salt)
    var state = backup
    state.startNewCluster(with: memberList, skippingRevisions: skipped)
    // The checkpoint ends at an entry that no log contains, so a joining member is sent a snapshot.
    let last = EntryID(term: Term(1), index: LogIndex(1))
    try writeAsCheckpoint(
      state, at: last, voters: memberList.voters, durableFloor: .zero, as: configuration, disk)
  }

  /// Turns this directory's member into a single-member cluster: etcd's `--force-new-cluster`.
  ///
  /// Every log entry is treated as committed, because any may have been acknowledged. The change is
  /// atomic. Returns the new member list, or nil if the cluster already has only this member.
  public static func forceNewCluster(
    _ configuration: MemberConfiguration, disk: any Disk
  ) throws(MemberError) -> MemberList? {
    var stored = try StateLoader(configuration, disk).load()
    let snapshot = stored.checkpoint.snapshot
    // Raft determines which entries follow the checkpoint, and which configuration is in effect.
    let raft = RaftNode(
      configuration: RaftConfiguration(
        id: configuration.id, electionTicks: configuration.electionTicks, seed: 0),
      recovered: RecoveredState(
        hardState: stored.hardState, snapshot: snapshot, entries: stored.entries,
        committed: snapshot.last.index))
    if raft.configuration == ClusterConfiguration(voters: [configuration.id]) { return nil }
    for entry in raft.entries(from: raft.firstIndex, through: raft.lastIndex) {
      try replay(entry, on: &stored.keySpace)
    }
    let memberList = singleMemberList(
      configuration, after: stored.keySpace.memberList, among: raft.configuration)
    stored.keySpace.startNewCluster(with: memberList, skippingRevisions: skippedRevisions)
    let term = max(raft.term, raft.term(at: raft.lastIndex) ?? .zero)
    try writeAsCheckpoint(
      stored.keySpace, at: EntryID(term: term, index: raft.lastIndex.next),
      voters: [configuration.id], durableFloor: stored.log.durable, as: configuration, disk)
    return memberList
  }

  /// Turns a member with a damaged log into a single-member cluster, with the entries before the
  /// damage.
  ///
  /// The damaged log is moved to `archive`. Returns the new member list and the last revision kept.
  public static func discardDamagedLog(
    _ configuration: MemberConfiguration, movingTo archive: FilePath, disk: any Disk, salt: UInt64
  ) throws(MemberError) -> (memberList: MemberList, revision: Int64) {
    var loader = StateLoader(configuration, disk)
    let manifest = try loader.loadManifest()
    var state = try loader.loadKeySpace(manifest.state)
    try loader.removeUnusedFiles(state.segments)
    let (snapshot, wal) = (manifest.snapshot, configuration.wal)
    let log = WALInspectionResult(wal, on: disk, checkpoint: snapshot.last, durableFloor: .zero)
    if case .disk(let error)? = log.error { throw .disk(error) }
    for entry in log.entries { try replay(configuration.decrypted(entry), on: &state) }
    let revision = state.revision
    let memberList = singleMemberList(
      configuration, after: state.memberList, among: snapshot.configuration)
    state.startNewCluster(with: memberList, skippingRevisions: skippedRevisions)
    let last = log.entries.last?.id ?? snapshot.last
    let next = EntryID(term: max(last.term, log.hardState.term).next, index: last.index.next)
    try writeAsCheckpoint(
      state, at: next, voters: [configuration.id], durableFloor: .zero, as: configuration, disk)
    let archiving: [DiskOperation] = [
      .makeDirectory(wal.directory), .rename(wal.directory, to: archive),
    ]
    try loader.perform(
      archiving + LogEndFile.reset + WriteAheadLog.create(wal, salt: salt).operations)
    return (memberList, revision)
  }

  static func replay(_ entry: Entry, on state: inout KeySpace) throws(MemberError) {
    guard entry.kind == .command else { return }
    do throws(KVFormatError) {
      var outcomes = CommandResults()
      let batch = try CommandBatch(decoding: entry.payload)
      state.apply(batch, respondingTo: NodeID(0), header: ResponseHeader(), into: &outcomes)
    } catch {
      throw .state(error)
    }
  }

  /// Returns a member list in which all other members are removed, so that they are rejected if
  /// they return.
  private static func singleMemberList(
    _ configuration: MemberConfiguration, after applied: MemberList?,
    among raft: ClusterConfiguration
  ) -> MemberList {
    let initial = configuration.initialMemberList
    let last = applied.flatMap { $0.version > initial.version ? $0 : nil } ?? initial
    let others = Set((last.members + last.removed).map(\.id) + raft.members.map(\.value))
    let removed = others.subtracting([configuration.id.value]).sorted().map { Member(id: $0) }
    return MemberList(
      version: last.version + 1, members: [configuration.localMember], removed: removed)
  }

  /// Writes a state as the directory's checkpoint. The next start finds that the log ends before
  /// it, and resets the log.
  private static func writeAsCheckpoint(
    _ state: borrowing KeySpace, at last: EntryID, voters: [NodeID], durableFloor: WALPosition,
    as configuration: MemberConfiguration, _ disk: any Disk
  ) throws(MemberError) {
    let content = state.makeCheckpoint()
    let manifest = CheckpointManifest(
      snapshot: SnapshotMetadata(last: last, configuration: ClusterConfiguration(voters: voters)),
      durableFloor: durableFloor, state: content.manifest)
    do throws(DiskError) {
      // Skip existing segment files: loading or creating the directory removed any incomplete ones.
      let written = Set(try disk.list(MemberDirectory.checkpoints))
      for id in content.segments where !written.contains(id.fileName) {
        guard let bytes = state.copyOfSegment(id) else {
          preconditionFailure("a state has its segments")
        }
        try disk.perform(Array(configuration.writeOperations(bytes, as: id).joined()))
      }
      try disk.perform(configuration.writeOperations(manifest))
    } catch {
      throw .disk(error)
    }
  }
}
