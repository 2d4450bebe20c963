public import Base
public import EtcdAPI
public import NetworkModel

/// The status that a node process reports to the control plane.
public protocol LeasedStatusReport: Equatable, Sendable {
  var encoded: Bytes { get }
}

extension ProxyReport: LeasedStatusReport {}

/// Keeps a status report in the store, under a lease that expires if the process stops renewing it.
///
///     no lease --grant--> leased: renew when it is due, write when the report has changed
///         ^                  |
///         +---lease expired--+
///
/// At most one call is in flight, so a burst of changes costs two writes. Call `nextCall` after
/// each change of `report`, after each response, and at `nextDue`.
public struct LeasedStatusReporter<Report: LeasedStatusReport>: Sendable {
  public var report: Report
  private let key: Bytes
  private var lease: Lease?
  private var pending: PendingCall?
  private var failures = 0
  private var pausedUntil: Instant?

  /// The lease TTL. Terminating pods wait at most this long for an unresponsive proxy.
  private static var leaseSeconds: Int64 { 10 }
  private static var renewalInterval: Duration { .seconds(leaseSeconds) / 3 }

  private struct Lease {
    let id: Int64
    var renewalDue: Instant
    /// The report that is known to be stored under this lease.
    var written: Report?
  }

  private enum PendingCall {
    case grant
    case renewal
    case write(Report)
  }

  public init(_ report: Report, at key: Bytes) {
    self.report = report
    self.key = key
  }

  public var isFailing: Bool { failures > 0 }

  /// The time at which a call is due even if the report does not change.
  public var nextDue: Instant? {
    pending == nil ? pausedUntil ?? lease?.renewalDue : nil
  }

  /// The call that deletes the report, so that no pod waits for a proxy that has exited.
  public var revokeCall: StoreCall? { lease.map { .leaseRevoke(id: $0.id) } }

  /// Returns the call to send now, if any. Pass its response to `handle`.
  public mutating func nextCall(now: Instant) -> StoreCall? {
    guard pending == nil, pausedUntil ?? now <= now else { return nil }
    pausedUntil = nil
    guard let lease else {
      pending = .grant
      return .leaseGrant(ttlSeconds: Self.leaseSeconds)
    }
    if lease.renewalDue <= now {
      pending = .renewal
      return .leaseKeepAlive(id: lease.id)
    }
    guard lease.written != report else { return nil }
    pending = .write(report)
    // A write that gets no response may still have been applied.
    self.lease?.written = nil
    let put = PutRequest(key: key, value: report.encoded, lease: lease.id)
    return .txn(TxnRequest(success: [RequestOp(request: .put(put))]))
  }

  public mutating func handle(_ response: StoreResult, now: Instant, random: inout PRNG) {
    defer { pending = nil }
    switch (pending, response) {
    case (.grant, .leaseGrant(let granted)):
      lease = Lease(id: granted.id, renewalDue: now + Self.renewalInterval)
    case (.renewal, .leaseKeepAlive(let seconds)) where seconds > 0:
      lease?.renewalDue = now + Self.renewalInterval
    case (.write(let report), .txn): lease?.written = report
    case (_, .leaseKeepAlive), (_, .rejected(.leaseNotFound)): lease = nil
    default:
      failures += 1
      var delay = Backoff.ofCalls.delay(afterFailures: failures, random: &random)
      // The store extends a lease only briefly after an outage.
      if case .unknown = response, lease != nil {
        delay = min(delay, .seconds(Self.leaseSeconds) / 10)
      }
      pausedUntil = now + delay
      return
    }
    failures = 0
  }
}
