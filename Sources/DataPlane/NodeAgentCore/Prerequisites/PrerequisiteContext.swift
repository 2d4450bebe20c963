import Base

/// One look at a pod's supplies: its time, and everything that follows from it.
struct PrerequisiteContext {
  let moment: Moment
  /// Paces the pulls of an image that fail.
  let backoff: RestartBackoff
  var commands: [PrerequisiteCommand] = []
  var events: [EventMessage] = []
  /// When to look again, if nothing happens before.
  private(set) var wakeTime: Instant?

  var now: Instant { moment.instant }

  init(at moment: Moment, backoff: RestartBackoff) {
    self.moment = moment
    self.backoff = backoff
  }

  /// Whether a time has come; nil always has. Where it has not, another look is planned for it.
  mutating func hasReached(_ time: Instant?) -> Bool {
    guard let time, time > now else { return true }
    wakeTime = min(wakeTime ?? time, time)
    return false
  }
}

/// Paces the tries of something that fails, and remembers why it did.
struct RetryState: Equatable, Sendable {
  private(set) var cause: String?
  private(set) var due: Instant?
  private var failures = 0

  /// Most causes pass quickly, such as an API server that starts again.
  private static let defaultBackoff = RestartBackoff(
    base: .milliseconds(250), longest: .seconds(30))

  mutating func recordFailure(
    _ cause: String, now: Instant, backoff: RestartBackoff = defaultBackoff
  ) {
    self.cause = cause
    failures += 1
    due = now + max(Self.defaultBackoff.base, backoff.delay(restarts: failures))
  }
}
