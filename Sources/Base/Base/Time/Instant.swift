/// A point on a monotonic clock, in nanoseconds from that clock's own zero. Points of two
/// processes cannot be compared.
public struct Instant: Hashable, Comparable, Sendable {
  public let nanoseconds: Int64

  public init(nanoseconds: Int64) {
    self.nanoseconds = nanoseconds
  }

  public static func < (left: Instant, right: Instant) -> Bool {
    left.nanoseconds < right.nanoseconds
  }

  /// The sum, clamped to 64 bits, because a timeout in an API object can be centuries long.
  public static func + (instant: Instant, duration: Duration) -> Instant {
    let (sum, overflow) = instant.nanoseconds.addingReportingOverflow(duration.nanoseconds)
    return Instant(nanoseconds: overflow ? (instant.nanoseconds < 0 ? .min : .max) : sum)
  }

  /// The difference, clamped to 64 bits.
  public static func - (later: Instant, earlier: Instant) -> Duration {
    let (difference, overflow) = later.nanoseconds.subtractingReportingOverflow(earlier.nanoseconds)
    return .nanoseconds(overflow ? (later < earlier ? Int64.min : Int64.max) : difference)
  }
}

/// A wall-clock time in milliseconds since 1970-01-01T00:00:00Z. It is meant for display and stored
/// timestamps, not for timing decisions.
public struct WallTime: Hashable, Comparable, Sendable {
  public let milliseconds: Int64

  public init(milliseconds: Int64) {
    self.milliseconds = milliseconds
  }

  public static func < (left: WallTime, right: WallTime) -> Bool {
    left.milliseconds < right.milliseconds
  }
}

extension Duration {
  /// The duration in nanoseconds, clamped to 64 bits (292 years).
  public var nanoseconds: Int64 {
    // Fast path: 64 bits suffice up to 2.5 hours, because 10^9 is 2^9 * 5^9.
    let parts = attoseconds >> 9
    if parts >= 0, parts <= Int128(Int64.max) { return Int64(parts) / 1_953_125 }
    let (seconds, attoseconds) = components
    let (product, overflow) = seconds.multipliedReportingOverflow(by: 1_000_000_000)
    if overflow { return seconds < 0 ? .min : .max }
    let (sum, sumOverflow) = product.addingReportingOverflow(attoseconds / 1_000_000_000)
    return sumOverflow ? (seconds < 0 ? .min : .max) : sum
  }

  /// The duration in milliseconds, rounded towards zero.
  public var milliseconds: Int64 { nanoseconds / 1_000_000 }
}
