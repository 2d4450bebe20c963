/// A rule group with its state and its next evaluation time. Times are in milliseconds since 1970.
struct ScheduledRuleGroup: Sendable {
  private(set) var group: RuleGroup
  private(set) var state: RuleGroupState
  /// The duration of the last evaluation, including the wait for a thread.
  private(set) var elapsedMilliseconds: Int64 = 0
  private var next: Int64
  private var runningSince: Int64?
  /// The keys of the rules whose failure has already been reported.
  private var failing: Set<String> = []

  init(_ group: RuleGroup, state: RuleGroupState, now: Int64) {
    self.group = group
    self.state = state
    next = now
  }

  /// The time of the next evaluation, or nil while one is running. A slow group therefore skips
  /// evaluations instead of queuing them.
  var due: Int64? { runningSince == nil ? next : nil }

  /// Replaces the group. It is evaluated immediately, so that errors are reported promptly.
  mutating func replace(by edited: RuleGroup, now: Int64) {
    (group, next, failing) = (edited, now, [])
  }

  /// Starts an evaluation if one is due. Evaluation times are exact multiples of the interval apart
  /// even if the timer is late, which keeps `for` exact.
  mutating func startEvaluation(now: Int64, externalURL: String) -> GroupEvaluation? {
    let interval = group.intervalMilliseconds
    let isClockSetBack = next - now > interval
    if isClockSetBack { next = now }
    guard let due, due <= now else { return nil }
    let time = now - (now - due) % interval
    (next, runningSince) = (time + interval, now)
    return GroupEvaluation(group: group, before: state, time: time, externalURL: externalURL)
  }

  /// Records an evaluation's result, and returns a warning for each rule that has started to fail.
  mutating func finishEvaluation(with result: RuleGroupState, now: Int64) -> [AlertingWarning] {
    elapsedMilliseconds = now - (runningSince ?? now)
    (state, runningSince) = (result, nil)
    defer { failing = Set(result.rules.filter { $0.value.failure != nil }.keys) }
    return group.rules.compactMap { rule in
      guard let failure = result.rules[rule.key]?.failure, !failing.contains(rule.key) else {
        return nil
      }
      return AlertingWarning(
        origin: group.origin, reason: .ruleFailed, message: "rule \(rule.name) failed: \(failure)")
    }
  }
}
