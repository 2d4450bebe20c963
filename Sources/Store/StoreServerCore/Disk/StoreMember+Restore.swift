public import Base
import EtcdAPI
public import KVStore
import Raft
import WAL

/// Gives a data directory the first state of a new cluster. No member may run in it meanwhile, and
/// every call blocks.
extension StoreMember {
  /// Revisions that a rescued cluster skips, as Kubernetes advises for a restore of etcd. At 1,000
  /// writes a second they cover eleven days.
  public static let skippedRevisions: Int64 = 1_000_000_000

  /// Makes an empty directory that of a member whose state is a backup's. Every member of `memberList`
  /// must be made of the same backup.
  public static func restore(
    _ backup: consuming KeySpace, as configuration: MemberConfiguration,
    among memberList: MemberList,
    skippingRevisions skipped: Int64, disk: any Disk, salt: UInt64
  ) throws(MemberError) {
    try create(configuration, [], disk, salt: salt)
    var state = backup
    state.startNewCluster(with: memberList, skippingRevisions: skipped)
    // The state stands behind an entry that no log holds, so whoever joins is sent a snapshot.
    let last = EntryID(term: Term(1), index: LogIndex(1))
    try install(
      state, at: last, voters: memberList.voters, durableFloor: .zero, as: configuration, disk)
  }

  /// Makes the member of this directory a cluster by itself: etcd's `--force-new-cluster`.
  ///
  /// Every entry of its log counts as committed, since any may have been acknowledged. The step is
  /// atomic. Returns the new roster, or nil where the member is alone already and nothing changed.
  public static func forceNewCluster(
    _ configuration: MemberConfiguration, disk: any Disk
  ) throws(MemberError) -> MemberList? {
    var stored = try StateLoader(configuration, disk).load()
    let snapshot = stored.checkpoint.snapshot
    // Raft decides which of the entries follow the checkpoint, and which configuration is in force.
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
    try install(
      stored.keySpace, at: EntryID(term: term, index: raft.lastIndex.next),
      voters: [configuration.id], durableFloor: stored.log.durable, as: configuration, disk)
    return memberList
  }

  /// Makes a member with a damaged log a cluster by itself, with the entries before the damage.
  ///
  /// The damaged log is moved to `archive`. Returns the new roster and the last revision kept.
  public static func discardDamagedLog(
    _ configuration: MemberConfiguration, movingTo archive: FilePath, disk: any Disk, salt: UInt64
  ) throws(MemberError) -> (roster: MemberList, revision: Int64) {
    var loader = StateLoader(configuration, disk)
    let manifest = try loader.loadManifest()
    var state = try loader.loadKeySpace(manifest.state)
    try loader.removeUnusedFiles(state.segments)
    let (snapshot, wal) = (manifest.snapshot, configuration.wal)
    let log = WALInspection(wal, on: disk, checkpoint: snapshot.last, durableFloor: .zero)
    if case .disk(let error)? = log.error { throw .disk(error) }
    for entry in log.entries { try replay(configuration.decrypted(entry), on: &state) }
    let revision = state.revision
    let memberList = singleMemberList(
      configuration, after: state.memberList, among: snapshot.configuration)
    state.startNewCluster(with: memberList, skippingRevisions: skippedRevisions)
    let last = log.entries.last?.id ?? snapshot.last
    let next = EntryID(term: max(last.term, log.hardState.term).next, index: last.index.next)
    try install(
      state, at: next, voters: [configuration.id], durableFloor: .zero, as: configuration, disk)
    let archiving: [DiskOperation] = [
      .makeDirectory(wal.directory), .rename(wal.directory, to: archive),
    ]
    try loader.perform(archiving + LogEnd.reset + WriteAheadLog.create(wal, salt: salt).operations)
    return (memberList, revision)
  }

  static func replay(_ entry: Entry, on state: inout KeySpace) throws(MemberError) {
    guard entry.kind == .command else { return }
    do throws(KVFormatError) {
      var outcomes = AppliedOutcomes()
      let batch = try CommandBatch(decoding: entry.payload)
      state.apply(batch, respondingTo: NodeID(0), header: ResponseHeader(), into: &outcomes)
    } catch {
      throw .state(error)
    }
  }

  /// Everybody else counts as removed, so that one who comes back is sent away.
  private static func singleMemberList(
    _ configuration: MemberConfiguration, after applied: MemberList?,
    among raft: ClusterConfiguration
  ) -> MemberList {
    let initial = configuration.initialMemberList
    let last = applied.flatMap { $0.version > initial.version ? $0 : nil } ?? initial
    let others = Set((last.members + last.removed).map(\.id) + raft.members.map(\.value))
    let removed = others.subtracting([configuration.id.value]).sorted().map { id in
      var member = Member()
      member.id = id
      return member
    }
    return MemberList(
      version: last.version + 1, members: [configuration.localMember], removed: removed)
  }

  /// Writes a state as the directory's checkpoint. The next start finds the log behind it, and
  /// begins that anew.
  private static func install(
    _ state: borrowing KeySpace, at last: EntryID, voters: [NodeID], durableFloor: WALPosition,
    as configuration: MemberConfiguration, _ disk: any Disk
  ) throws(MemberError) {
    let content = state.checkpoint()
    let manifest = CheckpointManifest(
      snapshot: SnapshotMetadata(last: last, configuration: ClusterConfiguration(voters: voters)),
      durableFloor: durableFloor, state: content.manifest)
    do throws(DiskError) {
      // Whoever has loaded or made the directory has left only whole segments in it.
      let written = Set(try disk.list(MemberDirectory.checkpoints))
      for id in content.segments where !written.contains(id.fileName) {
        guard let bytes = state.segment(id) else { preconditionFailure("a state has its segments") }
        try disk.perform(Array(configuration.writeOperations(bytes, as: id).joined()))
      }
      try disk.perform(configuration.writeOperations(manifest))
    } catch {
      throw .disk(error)
    }
  }
}
