import Base
import KVStore
import Raft

/// Holds back requests until a member that has just started is up to date.
///
/// A member starts with the state of its last checkpoint. Serializable reads and new watches wait
/// for the later entries, or a range would lack keys and a watch would report old writes as new.
///
/// ```
///   started --> the leader sends a read index --> that index is applied --> complete
///      \------> no leader for an election timeout, and the previous state is restored --> complete
/// ```
///
/// In two cases the member keeps waiting without a leader. After a power loss, it may have applied
/// more than its disk shows. If it has never caught up, its state is from before it joined, and
/// authentication may still be disabled in it.
struct StartupCatchUp {
  /// The context of the catch-up read. The contexts of client reads count up from 0.
  static let context = ReadContext(.max)

  /// The last index that the previous process applied, or nil if that is unknown.
  private let previousAppliedIndex: LogIndex?
  private(set) var isComplete: Bool
  private(set) var ticks = 0
  /// An index that includes everything that was committed when this process started.
  private var leaderIndex: LogIndex?
  private var isReadPending = false
  /// The number of consecutive ticks without a leader.
  private var ticksWithoutLeader = 0
  private var reads: [WaitingRead] = []
  private var watches: [HeldWatch] = []

  struct HeldWatch {
    let origin: RequestOrigin
    let identity: ClientIdentity?
    let body: Bytes
  }

  init(previousAppliedIndex: LogIndex?, isComplete: Bool) {
    (self.previousAppliedIndex, self.isComplete) = (previousAppliedIndex, isComplete)
  }

  var count: Int { reads.count + watches.count }
  var readCount: Int { reads.count }

  /// Returns true if the caller must request a read index, because no request is pending.
  mutating func tryStartReadIndex() -> Bool { !exchange(&isReadPending, with: true) }

  mutating func readFailed() { isReadPending = false }

  /// Records a commit index that a leader confirmed after this process started. Only the first is
  /// kept.
  mutating func recordLeaderIndex(_ index: LogIndex) {
    if leaderIndex == nil { leaderIndex = index }
  }

  mutating func tick(hasLeader: Bool) {
    ticks += 1
    ticksWithoutLeader = hasLeader ? 0 : ticksWithoutLeader + 1
  }

  /// Completes the catch-up if the member is up to date, and returns whether it is.
  mutating func complete(ifReached applied: LogIndex, timeoutTicks: Int, hasCaughtUpBefore: Bool)
    -> Bool
  {
    let mayUsePrevious = ticksWithoutLeader >= timeoutTicks && hasCaughtUpBefore
    guard let target = leaderIndex ?? (mayUsePrevious ? previousAppliedIndex : nil) else {
      return false
    }
    isComplete = applied >= target
    return isComplete
  }

  mutating func hold(_ read: WaitingRead) { reads.append(read) }
  mutating func hold(_ watch: HeldWatch) { watches.append(watch) }
  mutating func takeReads() -> [WaitingRead] { exchange(&reads, with: []) }
  mutating func takeNextWatch() -> HeldWatch? { watches.isEmpty ? nil : watches.removeFirst() }
  mutating func dropWatches(of origin: RequestOrigin) { watches.removeAll { $0.origin == origin } }
}
