import Base
import EtcdAPI
import Informers

/// The node's session with the store: whose heartbeat stands, and how far the desired pods are
/// read.
///
///     apart --> asking (does the known lease live?) --> planting --> held --> (renewals)
///         \---> granting ----------------------------/     |           |
///                                                       contested <--- apart (fence lost)
struct AgentSession: Sendable {
  /// The lease that this node's heartbeat stands under, or is to.
  var lease: Int64?
  var heartbeat = Heartbeat.apart(until: nil)
  /// Follows what is desired; nil without a heartbeat.
  var informer: Informer?
  /// The list that it has asked for.
  var listing: StoreCallID?
  /// Writes of reports under way, by call.
  var writes: [StoreCallID: ReportQueue.Write] = [:]
  /// What was last told to the outside.
  var isMarked = false
  /// In a row.
  private var failures = 0
  private var lastCall: UInt64 = 0
  private var lastWatch: UInt64 = 0

  static let backoff = Backoff(first: .milliseconds(500), longest: .seconds(5))

  enum Heartbeat: Equatable, Sendable {
    /// No session; the next attempt begins at the time, or with the start.
    case apart(until: Instant?)
    case asking(StoreCallID, lease: Int64)
    case granting(StoreCallID)
    case planting(StoreCallID, lease: Int64)
    /// A heartbeat without a lease is nobody's and would stand for ever; one under our lease is an
    /// earlier life's: it is written anew under ours.
    case replacing(StoreCallID, lease: Int64)
    case held(Hold)
  }

  /// The node's hold on its keys: while the heartbeat has the mod revision `fence`, nobody else has
  /// it, and nothing that this node sent under an earlier fence is taken.
  struct Hold: Equatable, Sendable {
    let lease: Int64
    let fence: Int64
    var renewal: Renewal
  }

  enum Renewal: Equatable, Sendable {
    case due(Instant)
    case asked(StoreCallID)
  }

  var hold: Hold? {
    if case .held(let hold) = heartbeat { hold } else { nil }
  }

  /// Reports of this hold may be written: what stands was read.
  var canWrite: Bool { informer?.isListed ?? false }

  /// When something is to be done although nothing happens.
  var dueTimes: [Instant] {
    var times: [Instant] = []
    switch heartbeat {
    case .apart(let until): if let until { times.append(until) }
    case .held(let hold): if case .due(let time) = hold.renewal { times.append(time) }
    case .asking, .granting, .planting, .replacing: break
    }
    if let due = informer?.nextDue { times.append(due) }
    return times
  }

  mutating func nextCall() -> StoreCallID {
    lastCall += 1
    return StoreCallID(lastCall)
  }

  mutating func nextWatch() -> StoreWatchID {
    lastWatch += 1
    return StoreWatchID(lastWatch)
  }

  mutating func succeeded() { failures = 0 }

  /// How long to wait after another failure.
  mutating func failed(_ random: inout PRNG) -> Duration {
    failures += 1
    return Self.backoff.delay(afterFailures: failures, random: &random)
  }
}
