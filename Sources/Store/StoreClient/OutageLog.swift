import Base
import EtcdAPI
import EventLoop
import StoreClientCore

/// Logs why no member can be reached. A component tries again for ever, and would not say.
struct OutageLog {
  let logger: Logger
  /// The time of the next line; nil while the store answers.
  private var due: Instant?

  /// A member that restarts is no news.
  private static let patience = Duration.seconds(3)
  private static let pause = Duration.seconds(60)

  init(_ logger: Logger) {
    self.logger = logger
  }

  mutating func answered() { due = nil }

  mutating func failed(_ failure: CallFailure, at now: Instant) {
    switch failure {
    case .notSent(let cause), .lost(let cause):
      let due = due ?? now + Self.patience
      self.due = now < due ? due : now + Self.pause
      guard now >= due else { return }
      logger.warn("cannot reach the store", ["endpoint": cause.endpoint, "reason": cause.reason])
    case .status: answered()
    case .deadline, .credentials: break
    }
  }
}
