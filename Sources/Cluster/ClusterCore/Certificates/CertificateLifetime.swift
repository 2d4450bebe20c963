public import Base

/// The time from a certificate's making to its end.
public struct CertificateLifetime: Hashable, Sendable {
  public let start: WallTime
  public let end: WallTime

  public init(start: WallTime, end: WallTime) {
    self.start = start
    self.end = end
  }

  /// A certificate is replaced at two thirds of its life. The last third is for mending what
  /// hinders that.
  public var renewalTime: WallTime { time(atTwelfths: 8) }

  /// Tells whether a leaf of this lifetime has to be replaced.
  ///
  /// One that would last longer than `validity` from now on is replaced too: its user has shortened
  /// the validity, or it was made by a clock that was ahead.
  public func isDue(at now: WallTime, validity: Duration) -> Bool {
    now >= renewalTime
      || end.milliseconds - now.milliseconds > (validity + Self.clockTolerance).milliseconds
  }

  /// Tells whether the certificate was made at a time that has not come yet.
  public func startsInFuture(at now: WallTime) -> Bool {
    start.milliseconds - now.milliseconds > Self.clockTolerance.milliseconds
  }

  /// Returns true if TLS accepts the certificate, which is valid from an hour before its creation.
  public func isValid(at now: WallTime) -> Bool {
    start.milliseconds - 3_600_000 <= now.milliseconds && now < end
  }

  /// Tells whether the renewal should have happened long ago, so that something hinders it.
  public func isOverdue(at now: WallTime) -> Bool { now >= time(atTwelfths: 10) }

  /// A clock may be set back by this much without any consequence.
  private static let clockTolerance = Duration.seconds(60)

  func time(atTwelfths twelfths: Int64) -> WallTime {
    let length = max(0, end.milliseconds - start.milliseconds)
    return WallTime(milliseconds: end.milliseconds - length * (12 - twelfths) / 12)
  }
}
