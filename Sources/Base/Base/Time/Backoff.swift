/// Exponential backoff: the delay doubles after each consecutive failure up to `longest`, with
/// jitter, so that operations that failed together do not retry together.
public struct Backoff: Hashable, Sendable {
  public let first: Duration
  public let longest: Duration

  /// The backoff for a caller that cannot proceed until its call succeeds, such as a list, a lease
  /// request or an election campaign.
  public static let ofCalls = Backoff(first: .milliseconds(100), longest: .seconds(5))

  public init(first: Duration, longest: Duration) {
    self.first = first
    self.longest = longest
  }

  /// Returns between 1 and 1.5 times the base delay, and never more than `longest`.
  public func delay(afterFailures failures: Int, random: inout PRNG) -> Duration {
    precondition(failures > 0, "a delay follows a failure")
    let ceiling = longest.nanoseconds
    let steps = min(failures - 1, 40)
    let (product, overflow) = first.nanoseconds.multipliedReportingOverflow(by: 1 << steps)
    let base = overflow ? ceiling : min(product, ceiling)
    let jitter = Int64(random.randomBelow(UInt64(base / 2 + 1)))
    return .nanoseconds(min(base + jitter, ceiling))
  }
}
