public import Base

/// The period from a certificate's issuance to its expiry.
public struct CertificateLifetime: Hashable, Sendable {
  public let start: WallTime
  public let end: WallTime

  public init(start: WallTime, end: WallTime) {
    self.start = start
    self.end = end
  }

  /// The renewal time, at two thirds of the lifetime. The last third leaves time to fix a failing
  /// renewal.
  public var renewalTime: WallTime { timeIntoLifetime(atTwelfths: 8) }

  /// Returns whether a leaf certificate with this lifetime must be renewed.
  ///
  /// A certificate that would last longer than `validity` from now is also renewed: either the
  /// validity was shortened, or the issuer's clock was ahead.
  public func isRenewalDue(at now: WallTime, validity: Duration) -> Bool {
    now >= renewalTime || end > now.later(by: validity + Self.clockTolerance)
  }

  /// Returns whether the certificate was issued in the future.
  public func startsInFuture(at now: WallTime) -> Bool {
    start > now.later(by: Self.clockTolerance)
  }

  /// Returns true if TLS accepts the certificate, which is valid from an hour before its creation.
  public func isValid(at now: WallTime) -> Bool {
    start <= now.later(by: .seconds(3600)) && now < end
  }

  /// Returns whether the renewal is long overdue, which indicates that it is failing.
  public func isRenewalOverdue(at now: WallTime) -> Bool { now >= timeIntoLifetime(atTwelfths: 10) }

  /// The clock may be set back by this much without any effect.
  private static let clockTolerance = Duration.seconds(60)

  func timeIntoLifetime(atTwelfths twelfths: Int64) -> WallTime {
    let length = max(0, end.milliseconds - start.milliseconds)
    return WallTime(milliseconds: end.milliseconds - length * (12 - twelfths) / 12)
  }
}

extension WallTime {
  /// Returns the time after a delay, clamped to 64 bits.
  public func later(by delay: Duration) -> WallTime {
    WallTime(milliseconds: Int64(clamping: Int128(milliseconds) + Int128(delay.milliseconds)))
  }
}
