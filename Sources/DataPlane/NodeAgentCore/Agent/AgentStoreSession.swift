import Base
import EtcdAPI
import Informers

/// The node's session with the store: its heartbeat, and the informer for its desired state.
///
///     disconnected --> checkingLease --> creating --> established --> (renewals)
///          ^   \-----> grantingLease ----/   |             |
///          \-------- held by another agent --/-- key lost -/
struct AgentStoreSession: Sendable {
  var lease: Int64?
  var heartbeat = HeartbeatState.disconnected(until: nil)
  /// Watches the desired state; nil without a heartbeat.
  var informer: Informer?
  var pendingList: StoreCallID?
  var writes: [StoreCallID: StatusReportQueue.Write] = [:]
  /// The session state that was last published to other processes.
  var isConnected = false
  private var consecutiveFailures = 0
  private var lastCall: UInt64 = 0
  private var lastWatch: UInt64 = 0

  static let backoff = Backoff(first: .milliseconds(500), longest: .seconds(5))

  enum HeartbeatState: Equatable, Sendable {
    /// There is no session. The next attempt starts at `until`, or with the agent if that is nil.
    case disconnected(until: Instant?)
    case checkingLease(StoreCallID, lease: Int64)
    case grantingLease(StoreCallID)
    case creating(StoreCallID, lease: Int64)
    /// The heartbeat key is being rewritten with this agent's lease. Either it had no lease and
    /// would never expire, or the previous agent wrote it with the same lease.
    case replacing(StoreCallID, lease: Int64)
    case established(ActiveHeartbeat)
  }

  /// An established heartbeat. While the key has the mod revision `fence`, no other agent owns it,
  /// and the store rejects all writes that this node sent with an earlier fence.
  struct ActiveHeartbeat: Equatable, Sendable {
    let lease: Int64
    let fence: Int64
    var renewal: RenewalState
  }

  enum RenewalState: Equatable, Sendable {
    case due(Instant)
    case inFlight(StoreCallID)
  }

  var activeHeartbeat: ActiveHeartbeat? {
    if case .established(let activeHeartbeat) = heartbeat { activeHeartbeat } else { nil }
  }

  /// Whether reports may be written, which requires that this session has listed the existing keys.
  var canWrite: Bool { informer?.isListed ?? false }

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

  mutating func nextCallID() -> StoreCallID {
    lastCall += 1
    return StoreCallID(lastCall)
  }

  mutating func nextWatchID() -> StoreWatchID {
    lastWatch += 1
    return StoreWatchID(lastWatch)
  }

  mutating func resetBackoff() { consecutiveFailures = 0 }

  mutating func nextRetryDelay(_ random: inout PRNG) -> Duration {
    consecutiveFailures += 1
    return Self.backoff.delay(afterFailures: consecutiveFailures, random: &random)
  }
}
