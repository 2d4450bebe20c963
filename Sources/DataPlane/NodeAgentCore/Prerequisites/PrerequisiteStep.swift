import Base

/// One look at a pod's supplies: its time, and everything that follows from it.
struct PrerequisiteStep {
  let moment: Moment
  /// Paces the pulls of an image that fail.
  let backoff: RestartBackoff
  var commands: [PrerequisiteCommand] = []
  var remarks: [EventMessage] = []
  /// When to look again, if nothing happens before.
  private(set) var wake: Instant?

  var now: Instant { moment.instant }

  init(at moment: Moment, backoff: RestartBackoff) {
    self.moment = moment
    self.backoff = backoff
  }

  /// Whether a time has come; nil always has. Where it has not, another look is planned for it.
  mutating func hasReached(_ time: Instant?) -> Bool {
    guard let time, time > now else { return true }
    wake = min(wake ?? time, time)
    return false
  }
}

/// Paces the tries of something that fails, and remembers why it did.
struct Retries: Equatable, Sendable {
  private(set) var cause: String?
  private(set) var due: Instant?
  private var failures = 0

  /// Most causes pass quickly, such as an API server that starts again.
  private static let quick = RestartBackoff(base: .milliseconds(250), longest: .seconds(30))

  mutating func failed(_ cause: String, now: Instant, backoff: RestartBackoff = quick) {
    self.cause = cause
    failures += 1
    due = now + max(Self.quick.base, backoff.delay(streak: failures))
  }
}
