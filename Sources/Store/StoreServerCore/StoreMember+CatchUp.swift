import WAL
import Base
import EtcdAPI
import KVStore
import Raft

/// The requests that wait until a member that has just started has a current state.
///
/// A member starts with the state of its last checkpoint. Serializable reads and new watches wait
/// for the rest: a range would lack keys, and a watch "from now" would report old writes as new.
///
/// ```
///   started --> a leader says what is committed --> that is applied --> over
///      \------> no leader for an election timeout, and the state is all this member had --> over
/// ```
///
/// Two members keep waiting without a leader. After a power loss, a member may have had more than
/// its disk shows. A member that has never caught up has a state from before it joined, in which
/// authentication may still be disabled.
struct CatchUp {
  /// The context of the read that asks a leader how far the cluster is; clients' are counted from
  /// 0.
  static let context = ReadContext(.max)

  /// At this index the state is all that this member had; nil where only a leader can tell.
  let previousAppliedIndex: LogIndex?
  private(set) var isComplete = false
  /// The state at this index has all that was committed when this process began.
  private(set) var leaderIndex: LogIndex?
  var isReadPending = false
  /// Ticks in a row without a leader.
  var ticksWithoutLeader = 0
  /// Ticks since the member started.
  var ticks = 0
  var reads: [WaitingRead] = []
  var watches: [HeldWatch] = []

  /// A request on a watch stream that waits with the stream's others.
  struct HeldWatch {
    let origin: RequestOrigin
    let identity: ClientIdentity?
    let body: Bytes
  }

  init(previousAppliedIndex: LogIndex?) {
    self.previousAppliedIndex = previousAppliedIndex
  }

  /// Requests that wait.
  var count: Int { reads.count + watches.count }

  /// A leader's word, given behind this process' start: the first one is enough.
  mutating func recordLeaderIndex(_ index: LogIndex) {
    if leaderIndex == nil { leaderIndex = index }
  }

  mutating func complete() { isComplete = true }
}

extension StoreMember {
  /// Asks the leader how far the cluster is, and lets the waiting requests go once this member is
  /// as far.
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
    // What a new cluster needs before it is fully of use does not wait for the next tick.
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
