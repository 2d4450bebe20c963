import WAL
import Base
import EtcdAPI
import KVStore
import Raft

/// Holds back requests until a member that has just started is up to date.
///
/// A member starts with the state of its last checkpoint. Serializable reads and new watches wait
/// for the rest: a range would lack keys, and a watch "from now" would report old writes as new.
///
/// ```
///   started --> the leader sends a read index --> that index is applied --> complete
///      \------> no leader for an election timeout, and the previous state is restored --> complete
/// ```
///
/// In two cases the member keeps waiting without a leader. After a power loss, it may have applied
/// more than its disk shows. If it has never caught up, its state is from before it joined, and
/// authentication may still be disabled in it.
struct CatchUp {
  /// The context of the catch-up read. The contexts of client reads count up from 0.
  static let context = ReadContext(.max)

  /// The last index that the previous process applied, or nil if that is unknown.
  let previousAppliedIndex: LogIndex?
  private(set) var isComplete = false
  /// An index that includes everything that was committed when this process started.
  private(set) var leaderIndex: LogIndex?
  var isReadPending = false
  /// The number of consecutive ticks without a leader.
  var ticksWithoutLeader = 0
  var ticks = 0
  var reads: [WaitingRead] = []
  var watches: [HeldWatch] = []

  /// A watch request that waits for the catch-up to complete.
  struct HeldWatch {
    let origin: RequestOrigin
    let identity: ClientIdentity?
    let body: Bytes
  }

  init(previousAppliedIndex: LogIndex?) {
    self.previousAppliedIndex = previousAppliedIndex
  }

  var count: Int { reads.count + watches.count }

  /// Records a commit index that a leader confirmed after this process started. Only the first is
  /// kept.
  mutating func recordLeaderIndex(_ index: LogIndex) {
    if leaderIndex == nil { leaderIndex = index }
  }

  mutating func complete() { isComplete = true }
}

extension StoreMember {
  /// Requests a read index from the leader, and releases the waiting requests once it is applied.
  mutating func advanceCatchUp() {
    guard !catchUp.isComplete else { return }
    if !catchUp.isReadPending, raft.leader != nil {
      catchUp.isReadPending = true
      stepRaft(.read(CatchUp.context))
    }
    if let index = catchUp.leaderIndex {
      if applied.index >= index { completeCatchUp() }
    } else if catchUp.ticksWithoutLeader >= configuration.electionTicks,
      let previous = catchUp.previousAppliedIndex,
      applied.index >= previous, hasCaughtUpBefore
    {
      completeCatchUp()
    }
  }

  /// Whether the state is newer than this member's first contact with a leader.
  private var hasCaughtUpBefore: Bool {
    keySpace.memberAttributes.contains { $0.member == configuration.id }
      || configuration.wal.plantedBug.is(.newMemberServes)
  }

  /// Whether a serializable read is served before the member has caught up.
  ///
  /// Operators need the status of a member that cannot join. But the clients of a member that does
  /// join should not see revision 1, so a new member waits almost as long as a request may take.
  func servesEarly(_ query: WaitingRead.Query) -> Bool {
    if case .members = query { return true }
    guard case .status = query else { return false }
    let delay = configuration.requestTimeout - configuration.electionTimeout
    return hasCaughtUpBefore || configuration.heartbeat * catchUp.ticks >= delay
  }

  mutating func tickCatchUp() {
    guard !catchUp.isComplete else { return }
    catchUp.ticks += 1
    catchUp.ticksWithoutLeader = raft.leader == nil ? catchUp.ticksWithoutLeader + 1 : 0
    let instant = now.instant
    for read in exchange(&catchUp.reads, with: []) {
      if read.deadline <= instant {
        expire(read)
      } else if servesEarly(read.query) {
        reads.addReady(read)
      } else {
        catchUp.reads.append(read)
      }
    }
  }

  private mutating func completeCatchUp() {
    catchUp.complete()
    // Propose these now instead of at the next tick, because a new cluster is not usable without
    // them.
    publishAttributes()
    seedCertificateRoles()
    releaseHeldWrites()
    for read in catchUp.reads { reads.addReady(read) }
    catchUp.reads = []
    while !catchUp.watches.isEmpty {
      let watch = catchUp.watches.removeFirst()
      do throws(KVError) {
        try handleWatch(watch.origin, watch.identity, watch.body)
      } catch {
        endWatches(watch.origin, error.status)
      }
    }
  }
}
