public import Base
public import JSON

/// The result of starting a backup's store and API server in isolation.
public struct RehearsalResult: Hashable, Sendable {
  public let outcome: Outcome
  public let time: WallTime
  /// A summary of the data that was read, or the error.
  public let message: String

  public enum Outcome: String, Sendable {
    case passed, failed
    /// The host lacks the permissions or the memory, so nothing is known about the backup.
    case skipped
  }

  public init(_ outcome: Outcome, time: WallTime, _ message: String) {
    (self.outcome, self.time) = (outcome, time)
    self.message = String(message.prefix(1000)).printable
  }

  public init?(_ json: JSONValue?) {
    guard let outcome = json?["outcome"]?.string.flatMap(Outcome.init),
      let time = json?["time"]?.string.flatMap({ WallTime(rfc3339: $0) })
    else { return nil }
    self.init(outcome, time: time, json?["message"]?.string ?? "")
  }

  public var json: JSONValue {
    [
      "outcome": .string(outcome.rawValue), "time": .string(time.rfc3339),
      "message": .string(message),
    ]
  }
}
