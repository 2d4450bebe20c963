public import Base
public import EtcdAPI

/// The lease of all election keys of one process. It is renewed after each third of its TTL, and
/// replaced if it expires.
public struct SessionLease: Sendable {
  private enum Phase: Hashable, Sendable {
    case none(notBefore: Instant?)
    case granting
    case held(id: Int64, renewAt: Instant)
    case renewing(id: Int64, sentAt: Instant)
  }

  private var phase = Phase.none(notBefore: nil)
  private let seconds: Int64
  private var failures = 0

  public init(seconds: Int64) {
    precondition(seconds > 0, "the TTL is positive")
    self.seconds = seconds
  }

  public var id: Int64? {
    switch phase {
    case .none, .granting: nil
    case .held(let id, _), .renewing(let id, _): id
    }
  }

  public var nextDue: Instant? {
    switch phase {
    case .none(let notBefore): notBefore
    case .granting, .renewing: nil
    case .held(_, let renewAt): renewAt
    }
  }

  /// Returns the grant or keep-alive request that is due now.
  public mutating func nextDueCall(now: Instant) -> StoreCall? {
    switch phase {
    case .none(let notBefore):
      if let notBefore, now < notBefore { return nil }
      phase = .granting
      return .leaseGrant(ttlSeconds: seconds)
    case .held(let id, let renewAt) where renewAt <= now:
      phase = .renewing(id: id, sentAt: now)
      return .leaseKeepAlive(id: id)
    case .granting, .held, .renewing: return nil
    }
  }

  public mutating func handleGrant(_ id: Int64, now: Instant) {
    failures = 0
    phase = .held(id: id, renewAt: now + .seconds(seconds) / 3)
  }

  public mutating func handleGrantFailure(now: Instant, random: inout PRNG) {
    failures += 1
    phase = .none(notBefore: now + Backoff.ofCalls.delay(afterFailures: failures, random: &random))
  }

  /// Handles a keep-alive response, and returns false if the lease has expired. `remaining` is nil
  /// if the request failed; it is then retried soon.
  public mutating func handleKeepAlive(_ id: Int64, seconds remaining: Int64?, now: Instant) -> Bool
  {
    guard case .renewing(id, let sentAt) = phase else { return true }
    guard let remaining else {
      phase = .held(id: id, renewAt: now + .seconds(seconds) / 10)
      return true
    }
    let renewAt = max(now, sentAt + .seconds(seconds) / 3)
    phase = remaining > 0 ? .held(id: id, renewAt: renewAt) : .none(notBefore: nil)
    return remaining > 0
  }

  /// Drops the lease after another response showed that it has expired.
  public mutating func handleExpiry() {
    phase = .none(notBefore: nil)
  }
}
