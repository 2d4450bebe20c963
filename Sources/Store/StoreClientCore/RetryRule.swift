import EtcdAPI

/// When a request may be sent again after it failed. etcd clientv3's rule: what only reads is
/// repeated on Unavailable, what writes only when no member can have seen it.
public enum RetryRule: Hashable, Sendable {
  case repeatable
  case onlyUnseen
  /// Watches and renewals, which are opened anew: besides Unavailable, Internal stands for a broken
  /// connection.
  case stream

  enum Verdict: Hashable, Sendable {
    case again
    case fail(StoreError)
  }

  func verdict(on failure: CallFailure) -> Verdict {
    switch (self, failure) {
    case (_, .notSent): .again
    case (.repeatable, .lost), (.repeatable, .deadline): .again
    case (.stream, .lost), (.stream, .deadline): .again
    case (.onlyUnseen, .lost(let connection)): .fail(.outcomeUnknown(connection))
    case (.onlyUnseen, .deadline): .fail(.timedOut(cause: nil))
    case (.repeatable, .status(let status)) where status.isUnavailable: .again
    case (.stream, .status(let status)) where status.isUnavailable || status.code == 13: .again
    case (_, .status(let status)): .fail(.status(status))
    case (_, .credentials(let path, let reason)): .fail(.credentials(path: path, reason: reason))
    }
  }
}

/// How long to wait before the next attempt.
struct RetryDelay: Hashable, Sendable {
  private var failures = 0
  /// Every endpoint is tried once before any wait.
  private let free: Int

  init(endpoints: Int) {
    free = endpoints
  }

  /// 0 for the first attempts, then 25 ms, doubled up to 800 ms.
  mutating func next() -> Duration {
    failures += 1
    if failures < free { return .zero }
    return .milliseconds(25 << min(failures - free, 5))
  }

  mutating func reset() {
    failures = 0
  }
}
