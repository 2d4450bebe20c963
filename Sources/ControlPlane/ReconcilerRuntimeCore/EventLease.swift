public import Base
public import EtcdAPI

/// The lease that Events are attached to, so that they expire after one hour.
///
/// As in kube-apiserver (storage/etcd3 lease_manager.go), a lease is reused for one minute or 1000
/// objects, and its TTL is one hour plus that minute.
public struct EventLease: Sendable {
  public static let eventTTLSeconds: Int64 = 3600
  public static let reuseSeconds: Int64 = 60
  public static let objectsMax = 1000

  private enum GrantPhase {
    case none(notBefore: Instant?)
    case granting
    case held(id: Int64, until: Instant, remaining: Int)
  }

  private var phase = GrantPhase.none(notBefore: nil)
  private var failures = 0

  public init() {}

  public var nextDeadline: Instant? {
    if case .none(let notBefore) = phase { notBefore } else { nil }
  }

  /// Returns the lease for one more Event, or nil if a new one must be requested with
  /// `nextGrantCall`.
  public mutating func takeLeaseID(now: Instant) -> Int64? {
    guard case .held(let id, let until, let remaining) = phase else { return nil }
    guard remaining > 0, now < until else {
      phase = .none(notBefore: nil)
      return nil
    }
    phase = .held(id: id, until: until, remaining: remaining - 1)
    return id
  }

  /// Returns the call that grants a new lease, if one is needed and no backoff applies.
  public mutating func nextGrantCall(now: Instant) -> StoreCall? {
    guard case .none(let notBefore) = phase else { return nil }
    if let notBefore, now < notBefore { return nil }
    phase = .granting
    return .leaseGrant(ttlSeconds: Self.eventTTLSeconds + Self.reuseSeconds)
  }

  public mutating func recordGrant(_ id: Int64, now: Instant) {
    failures = 0
    phase = .held(id: id, until: now + .seconds(Self.reuseSeconds), remaining: Self.objectsMax)
  }

  public mutating func recordGrantFailure(now: Instant, random: inout PRNG) {
    failures += 1
    phase = .none(notBefore: now + Backoff.ofCalls.delay(afterFailures: failures, random: &random))
  }

  /// Discards a lease that the store no longer has, because it was revoked or expired while the
  /// process was suspended.
  public mutating func discardLostLease() {
    if case .held = phase { phase = .none(notBefore: nil) }
  }
}
