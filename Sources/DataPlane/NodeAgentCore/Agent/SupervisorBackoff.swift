import Base

/// The restart backoff for a pod's supervisor. It prevents a crash loop, for example on a full disk
/// or with a corrupt state file.
struct SupervisorBackoff: Equatable, Sendable {
  private var failures = 0
  private var wasKilled = false
  private var startedAt: Instant?
  private(set) var notBefore: Instant?

  private static let firstDelay = Duration.seconds(1)
  private static let longestDelay = Duration.seconds(60)

  /// The backoff is reset if a supervisor is killed after running for this long.
  private static let longRun = Duration.seconds(10)

  /// The time at which the running supervisor is known to have started successfully.
  var stableAt: Instant? { startedAt.map { $0 + .seconds(2) } }

  mutating func recordStart(now: Instant) {
    startedAt = now
  }

  mutating func recordExit(_ exit: SupervisorExit, now: Instant) {
    let isLong = startedAt.map { now - $0 >= Self.longRun } ?? false
    startedAt = nil
    if exit == .normal || exit == .killed && isLong { self = SupervisorBackoff() }
    switch exit {
    case .normal: break
    case .failed: increaseBackoff(now: now)
    case .killed:
      // Restart immediately after the first kill, because the containers' output needs a reader.
      if wasKilled { increaseBackoff(now: now) }
      wasKilled = true
    }
  }

  private mutating func increaseBackoff(now: Instant) {
    failures = min(failures + 1, 10)
    let delay = Self.firstDelay * (1 << (failures - 1))
    notBefore = now + min(delay, Self.longestDelay)
  }
}

/// How a pod's supervisor exited.
public enum SupervisorExit: Hashable, Sendable, CustomStringConvertible {
  /// It had no more work, or another supervisor holds the lock.
  case normal
  /// It could not start or failed. The value is a one-line reason.
  case failed(String)
  case killed

  public var description: String {
    switch self {
    case .normal: "exited normally"
    case .failed(let reason): reason
    case .killed: "killed by a signal"
    }
  }
}
