import Base
import ReconcilerKit

/// Decides which of a controller's plans (lists of writes) start now.
///
/// For each subject (the object that a plan changes), one plan runs at a time, with a backoff after
/// a failure. A plan that must wait would be stale, so it is dropped and its key reconciled again.
struct WritePlanScheduler: Sendable {
  private var subjects: [WorkKey: [String: PlanState]] = [:]
  private var runningCount = 0
  /// The keys with a plan that was dropped because too many were running.
  private var waiting = Deque<WorkKey>()
  private var waitingKeys: Set<WorkKey> = []

  private struct PlanState {
    var isRunning = false
    /// Whether a newer plan was dropped while this one was running.
    var isOutdated = false
    var failures = 0
    var retryTime: Instant?
  }

  /// The limit on concurrent plans, so that one controller does not flood the API server.
  static let runningMax = 16

  /// Starts the requested plans that may run now. Returns their subjects, and the earliest time at
  /// which the backoff of another subject ends.
  mutating func startDuePlans(_ requested: Set<String>, of key: WorkKey, now: Instant) -> (
    started: [String], retryTime: Instant?
  ) {
    var states = (subjects[key] ?? [:]).filter { $1.isRunning || requested.contains($0) }
    var started: [String] = []
    for subject in requested.sorted() where states[subject]?.retryTime ?? now <= now {
      if states[subject]?.isRunning == true {
        states[subject]?.isOutdated = true
      } else if runningCount < Self.runningMax {
        states[subject, default: PlanState()].isRunning = true
        runningCount += 1
        started.append(subject)
      } else if waitingKeys.insert(key).inserted {
        waiting.append(key)
      }
    }
    subjects[key] = states.isEmpty ? nil : states
    return (started, states.values.compactMap(\.retryTime).filter { $0 > now }.min())
  }

  /// Returns whether the plan's key must be reconciled again.
  mutating func endPlan(
    _ subject: String, of key: WorkKey, hasFailed: Bool, now: Instant, random: inout PRNG
  ) -> Bool {
    guard let state = subjects[key]?.removeValue(forKey: subject), state.isRunning else {
      preconditionFailure("a plan that ends was started")
    }
    runningCount -= 1
    if hasFailed {
      let delay = Backoff.ofCalls.delay(afterFailures: state.failures + 1, random: &random)
      subjects[key]?[subject] = PlanState(failures: state.failures + 1, retryTime: now + delay)
    }
    if subjects[key]?.isEmpty == true { subjects[key] = nil }
    return hasFailed || state.isOutdated
  }

  var hasWaitingKey: Bool { runningCount < Self.runningMax && !waitingKeys.isEmpty }

  /// Returns a key whose plans were dropped, if another plan can start now.
  mutating func popWaitingKey() -> WorkKey? {
    guard hasWaitingKey, let key = waiting.popFirst() else { return nil }
    waitingKeys.remove(key)
    return key
  }
}
