import Base

/// A token bucket for each namespace.
struct NamespaceRateLimiter: Sendable {
  private let interval: Duration
  private let burst: Duration
  /// The time at which each bucket is full again.
  private var fullAt: [String: Instant] = [:]

  private static let cleanupCount = 1024

  /// A bucket holds `burst` tokens, and gains one in each `interval`.
  init(interval: Duration, burst: Int) {
    (self.interval, self.burst) = (interval, interval * (burst - 1))
  }

  func delay(of namespace: String, at now: Instant) -> Duration {
    max(.zero, (fullAt[namespace] ?? now) - now - burst)
  }

  mutating func tryAcquire(for namespace: String, at now: Instant) -> Bool {
    let known = fullAt[namespace]
    let start = max(known ?? now, now)
    guard start - now <= burst else { return false }
    if known == nil, fullAt.count >= Self.cleanupCount { fullAt = fullAt.filter { $0.value > now } }
    fullAt[namespace] = start + interval
    return true
  }
}
