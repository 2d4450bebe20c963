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
  var heartbeat = Heartbeat.disconnected(until: nil)
  /// Follows what is desired; nil without a heartbeat.
  var informer: Informer?
  /// The list that it has asked for.
  var pendingList: StoreCallID?
  /// Writes of reports under way, by call.
  var writes: [StoreCallID: ReportQueue.Write] = [:]
  /// What was last told to the outside.
  var isConnected = false
  /// In a row.
  private var consecutiveFailures = 0
  private var lastCall: UInt64 = 0
  private var lastWatch: UInt64 = 0

  static let backoff = Backoff(first: .milliseconds(500), longest: .seconds(5))

  enum Heartbeat: Equatable, Sendable {
    /// No session; the next attempt begins at the time, or with the start.
    case disconnected(until: Instant?)
    case checkingLease(StoreCallID, lease: Int64)
    case grantingLease(StoreCallID)
    case creating(StoreCallID, lease: Int64)
    /// A heartbeat without a lease is nobody's and would stand for ever; one under our lease is an
    /// earlier life's: it is written anew under ours.
    case replacing(StoreCallID, lease: Int64)
    case established(ActiveHeartbeat)
  }

  /// The node's hold on its keys: while the heartbeat has the mod revision `fence`, nobody else has
  /// it, and nothing that this node sent under an earlier fence is taken.
  struct ActiveHeartbeat: Equatable, Sendable {
    let lease: Int64
    let fence: Int64
    var renewal: Renewal
  }

  enum Renewal: Equatable, Sendable {
    case due(Instant)
    case inFlight(StoreCallID)
  }

  var activeHeartbeat: ActiveHeartbeat? {
    if case .established(let activeHeartbeat) = heartbeat { activeHeartbeat } else { nil }
  }

  /// Reports of this hold may be written: what stands was read.
  var canWrite: Bool { informer?.isListed ?? false }

  /// When something is to be done although nothing happens.
  var dueTimes: [Instant] {
    var times: [Instant] = []
    switch heartbeat {
    case .disconnected(let until): if let until { times.append(until) }
    case .established(let activeHeartbeat):
      if case .due(let time) = activeHeartbeat.renewal { times.append(time) }
    case .checkingLease, .grantingLease, .creating, .replacing: break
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

  mutating func resetBackoff() { consecutiveFailures = 0 }

  /// How long to wait after another failure.
  mutating func nextBackoff(_ random: inout PRNG) -> Duration {
    consecutiveFailures += 1
    return Self.backoff.delay(afterFailures: consecutiveFailures, random: &random)
  }
}
