import Base
import EtcdAPI
import EventLoop
import StoreClientCore

/// Logs why no member can be reached, because components retry forever and report no error.
struct ConnectionOutageLogger {
  let logger: Logger
  /// The time of the next log line, or nil while the store responds.
  private var due: Instant?
  /// The error for the next line.
  private var cause: ConnectionFailure?

  /// The delay before an outage is first logged, which is long enough for a member to restart.
  private static let gracePeriod: Duration = .seconds(3)
  private static let interval: Duration = .seconds(60)

  init(_ logger: Logger) {
    self.logger = logger
  }

  mutating func recordResponse() { (due, cause) = (nil, nil) }

  mutating func recordFailure(_ failure: CallFailure, at now: Instant) {
    switch failure {
    case .notSent, .lost:
      cause = failure.connectionFailureToReport(after: cause)
      let due = due ?? now + Self.gracePeriod
      self.due = now < due ? due : now + Self.interval
      guard now >= due, let cause = cause.take() else { return }
      logger.warn("cannot reach the store", ["endpoint": cause.endpoint, "reason": cause.reason])
    case .status: recordResponse()
    case .deadline, .credentials: break
    }
  }
}
