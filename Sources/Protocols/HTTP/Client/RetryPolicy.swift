public import Base

/// Decides whether and when a request is repeated after a temporary failure.
public struct RetryPolicy: Sendable {
  private let retriesMax: Int
  private var retries = 0

  /// A longer `Retry-After` ends the retries. The caller then tries again with its own backoff.
  private static let delayMax = Duration.seconds(30)
  private static let firstDelay = Duration.milliseconds(250)

  public init(retriesMax: Int) {
    self.retriesMax = retriesMax
  }

  public static func isTemporary(_ status: StatusCode) -> Bool {
    [408, 429, 500, 502, 503, 504].contains(status.rawValue)
  }

  public mutating func reset() { retries = 0 }

  /// Returns the delay before the next attempt, or nil if there is none. The delay doubles with
  /// each attempt, and is at least the one that the server has requested.
  public mutating func nextDelay(atLeast requested: Duration? = nil) -> Duration? {
    guard retries < retriesMax, requested ?? .zero <= Self.delayMax else { return nil }
    defer { retries += 1 }
    return max(Self.firstDelay * (1 << retries), requested ?? .zero)
  }

  /// Reads `Retry-After`, a number of seconds or a date (RFC 9110 §10.2.3). A date is compared
  /// with the server's `Date`, if present, because the clocks may differ.
  public static func retryAfter(_ fields: HeaderFields, now: WallTime) -> Duration? {
    guard let value = fields["retry-after"] else { return nil }
    if let seconds = UInt32(value.text) { return .seconds(seconds) }
    guard let date = parseHTTPDate(value) else { return nil }
    let start = fields["date"].flatMap(parseHTTPDate) ?? now
    return .seconds(max(0, date.milliseconds - start.milliseconds + 999) / 1000)
  }

  /// Parses a date such as `Sun, 06 Nov 1994 08:49:37 GMT`.
  private static func parseHTTPDate(_ date: Bytes) -> WallTime? {
    let components = date.text.split(byte: " ")
    guard components.count == 6, let index = WallTime.months.firstIndex(of: String(components[2]))
    else { return nil }
    let month = (index < 9 ? "0" : "") + String(index + 1)
    return WallTime(rfc3339: "\(components[3])-\(month)-\(components[1])T\(components[4])Z")
  }
}
