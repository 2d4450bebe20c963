public import Base

/// Decides which of a controller's plans start now.
///
/// A subject has one plan under way at a time, and pauses after a failure. A plan that cannot start
/// is dropped, since it would be stale later; the controller then decides anew.
public struct PlanSchedule: Sendable {
  private var running: Set<String> = []
  private var setbacks: [String: (count: Int, retryTime: Instant)] = [:]
  private var hasDropped = false
  private var random: PRNG

  /// This many plans run side by side, so that one controller does not flood the API server.
  static let runningMax = 16

  public init(seed: UInt64) {
    random = PRNG(seed: seed)
  }

  /// Returns those of a decision's subjects whose plans start, which count as running from now.
  public mutating func start(_ subjects: Set<String>, now: Instant) -> [String] {
    setbacks = setbacks.filter { subjects.contains($0.key) || running.contains($0.key) }
    let due = subjects.filter { (setbacks[$0]?.retryTime ?? now) <= now }
    let starting = due.subtracting(running).sorted().prefix(Self.runningMax - running.count)
    hasDropped = starting.count < due.count
    running.formUnion(starting)
    return Array(starting)
  }

  /// Takes the end of a plan, and tells whether the controller must decide anew.
  public mutating func end(_ subject: String, hasFailed: Bool, now: Instant) -> Bool {
    running.remove(subject)
    let count = (setbacks.removeValue(forKey: subject)?.count ?? 0) + 1
    guard hasFailed else { return hasDropped }
    setbacks[subject] = (count, now + Backoff.ofCalls.delay(afterFailures: count, random: &random))
    return true
  }

  /// Returns the time until the next pause is over, if any subject pauses.
  public func nextRetry(after now: Instant) -> Duration? {
    setbacks.values.map { $0.retryTime - now }.filter { $0 > .zero }.min()
  }
}
