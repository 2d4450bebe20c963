import Base

/// A token bucket for the bytes that each namespace writes to the store.
///
/// Every version of an object stays in the store until the next compaction. Without a budget, one
/// namespace could force compactions so often that the watches of the others cannot resume.
struct NamespaceWriteBudgets: Sendable {
  static let bytesPerSecond = 2 << 20
  static let burstBytes = 128 << 20

  /// When each namespace has its whole budget again. A namespace without an entry has it now.
  private var refilledAt: [String: Instant] = [:]
  private var nextCleanupCount = 64

  var count: Int { refilledAt.count }

  /// Charges a write and returns true, unless it exceeds the remaining budget. Small writes
  /// therefore succeed while large ones wait.
  mutating func charge(bytes: Int, to namespace: String, at now: Instant) -> Bool {
    let end = max(refilledAt[namespace] ?? now, now) + Self.refillTime(bytes: bytes)
    guard end - now <= Self.refillTime(bytes: Self.burstBytes) else { return false }
    refilledAt[namespace] = end
    if refilledAt.count >= nextCleanupCount {
      refilledAt = refilledAt.filter { $0.value > now }
      nextCleanupCount = max(64, 2 * refilledAt.count)
    }
    return true
  }

  private static func refillTime(bytes: Int) -> Duration {
    .nanoseconds(bytes * 1_000_000_000 / bytesPerSecond)
  }
}
