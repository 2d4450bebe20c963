import EtcdAPI

/// Determines when a failed request may be retried. As in etcd's clientv3, reads are retried on
/// Unavailable, and writes only if no member can have received them.
public enum RetryRule: Hashable, Sendable {
  case repeatable
  case onlyIfNotSent
  /// For watches and lease renewals, which are reopened. Both Unavailable and Internal indicate a
  /// broken connection.
  case stream

  enum Decision: Hashable, Sendable {
    case retry
    case fail(StoreError)
  }

  func decision(on failure: CallFailure) -> Decision {
    switch (self, failure) {
    case (_, .notSent): .retry
    case (.repeatable, .lost), (.repeatable, .deadline): .retry
    case (.stream, .lost), (.stream, .deadline): .retry
    case (.onlyIfNotSent, .lost(let connection)): .fail(.outcomeUnknown(connection))
    case (.onlyIfNotSent, .deadline): .fail(.timedOut(cause: nil))
    case (.repeatable, .status(let status)) where status.isUnavailable: .retry
    case (.stream, .status(let status)) where status.isUnavailable || status.code == 13: .retry
    case (_, .status(let status)): .fail(.status(status))
    case (_, .credentials(let path, let reason)): .fail(.credentials(path: path, reason: reason))
    }
  }
}

/// The backoff between attempts.
struct RetryBackoff: Hashable, Sendable {
  private var failures = 0
  /// The number of attempts without a delay, which lets every endpoint be tried once.
  private let immediateAttempts: Int

  init(endpoints: Int) {
    immediateAttempts = endpoints
  }

  /// Returns zero for the first attempts, then 25 ms, doubling up to 800 ms.
  mutating func nextDelay() -> Duration {
    failures += 1
    if failures < immediateAttempts { return .zero }
    return .milliseconds(25 << min(failures - immediateAttempts, 5))
  }

  mutating func reset() {
    failures = 0
  }
}
