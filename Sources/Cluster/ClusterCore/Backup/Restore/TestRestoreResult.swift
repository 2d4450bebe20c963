public import Base

/// The result of starting a backup's store and API server in isolation.
public struct TestRestoreResult: Hashable, JSONRecord {
  public private(set) var outcome: Outcome
  public private(set) var time: WallTime
  /// A summary of the data that was read, or the error.
  public private(set) var message: String

  public enum Outcome: String, JSONRepresentable {
    case passed, failed
    /// The host lacks the permissions or the memory, so nothing is known about the backup.
    case skipped
  }

  public init(_ outcome: Outcome, time: WallTime, _ message: String) {
    (self.outcome, self.time) = (outcome, time)
    self.message = String(message.prefix(1000)).printable
  }

  public static let jsonDefaults = TestRestoreResult(.failed, time: WallTime(milliseconds: 0), "")
  public static let jsonMembers: Members = [
    .required("outcome", \.outcome), .required("time", \.time),
    .optional("message", \.message) { String($0.prefix(1000)).printable },
  ]
}
