import Base

/// The context of one update of a pod's prerequisites: the current time, and the resulting
/// commands, events and wake-up time.
struct PrerequisiteContext {
  let moment: ClockReading
  /// The backoff for failed image pulls.
  let backoff: RestartBackoff
  var commands: [PrerequisiteCommand] = []
  var events: [EventMessage] = []
  /// When to update again, unless an event comes first.
  private(set) var wakeTime: Instant?

  var now: Instant { moment.instant }

  init(at moment: ClockReading, backoff: RestartBackoff) {
    self.moment = moment
    self.backoff = backoff
  }

  /// Returns whether `time` is nil or has been reached. If not, schedules a wake-up for that time.
  mutating func isDueElseScheduleWakeUp(_ time: Instant?) -> Bool {
    guard let time, time > now else { return true }
    wakeTime = min(wakeTime ?? time, time)
    return false
  }
}

/// The retry schedule of a failing operation, and its last error.
struct RetryState: Equatable, Sendable {
  private(set) var cause: String?
  private(set) var due: Instant?
  private var failures = 0

  /// A short backoff, because most failures are brief, such as an API server restart.
  private static let defaultBackoff = RestartBackoff(
    base: .milliseconds(250), longest: .seconds(30))

  mutating func recordFailure(
    _ cause: String, now: Instant, backoff: RestartBackoff = defaultBackoff
  ) {
    self.cause = cause
    failures += 1
    due = now + max(Self.defaultBackoff.base, backoff.restartDelay(restarts: failures))
  }
}
