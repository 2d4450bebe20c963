/// A rule group with its state and its next evaluation. Times count milliseconds since 1970.
struct ScheduledGroup: Sendable {
  private(set) var group: RuleGroup
  private(set) var state: GroupState
  /// The last evaluation took so long, with its wait for a thread.
  private(set) var elapsedMilliseconds: Int64 = 0
  private var next: Int64
  private var runningSince: Int64?
  /// The author has been told that the rules with these keys fail.
  private var failing: Set<String> = []

  init(_ group: RuleGroup, state: GroupState, now: Int64) {
    self.group = group
    self.state = state
    next = now
  }

  /// Nothing is due while an evaluation runs, so a slow group skips turns and never piles them up.
  var due: Int64? { runningSince == nil ? next : nil }

  /// An edited group is evaluated at once, so that its author soon hears of mistakes.
  mutating func replace(by edited: RuleGroup, now: Int64) {
    (group, next, failing) = (edited, now, [])
  }

  /// Evaluations lie whole intervals apart even if the timer is late, which keeps `for` exact.
  mutating func startEvaluation(now: Int64, externalURL: String) -> GroupEvaluation? {
    let interval = group.intervalMilliseconds
    let isClockSetBack = next - now > interval
    if isClockSetBack { next = now }
    guard let due, due <= now else { return nil }
    let time = now - (now - due) % interval
    (next, runningSince) = (time + interval, now)
    return GroupEvaluation(group: group, before: state, time: time, externalURL: externalURL)
  }

  /// Takes an evaluation's result, and returns a complaint for each rule that has begun to fail.
  mutating func finish(with result: GroupState, now: Int64) -> [AlertingWarning] {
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
