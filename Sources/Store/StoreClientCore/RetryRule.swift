import EtcdAPI

/// When a request may be sent again after it failed. etcd clientv3's rule: what only reads is
/// repeated on Unavailable, what writes only when no member can have seen it.
public enum RetryRule: Hashable, Sendable {
  case repeatable
  case onlyIfNotSent
  /// Watches and renewals, which are opened anew: besides Unavailable, Internal stands for a broken
  /// connection.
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

/// How long to wait before the next attempt.
struct RetryDelay: Hashable, Sendable {
  private var failures = 0
  /// Every endpoint is tried once before any wait.
  private let immediateAttempts: Int

  init(endpoints: Int) {
    immediateAttempts = endpoints
  }

  /// 0 for the first attempts, then 25 ms, doubled up to 800 ms.
  mutating func next() -> Duration {
    failures += 1
    if failures < immediateAttempts { return .zero }
    return .milliseconds(25 << min(failures - immediateAttempts, 5))
  }

  mutating func reset() {
    failures = 0
  }
}
