public import Base
import JSON

/// The progress and failures that a leader publishes. It contains no desired value.
public struct ReconcilerReport: Equatable, Sendable {
  public struct FailingKey: Equatable, Sendable {
    public let key: String
    public let error: String
    /// The failed runs of the current value under the current leader.
    public let attempts: Int
  }

  public struct SkippedKey: Equatable, Sendable {
    public let key: String
    public let reason: String
  }

  public struct RunningKey: Equatable, Sendable {
    public let key: String
    public let since: WallTime
  }

  /// The number of changed keys that have no result yet.
  public var pendingKeys = 0
  public var failingKeys = 0
  /// The number of desired keys with an invalid name, or with another client's actual key.
  public var skippedKeys = 0
  /// The first failing and skipped keys, in key order.
  public var failures: [FailingKey] = []
  public var skips: [SkippedKey] = []
  /// The first keys whose run has lasted for at least a second, in key order.
  public var slowRuns: [RunningKey] = []
  /// Whether the reconciler has made its single pass, so that no process is expected.
  public var isFinished = false
  /// Why the reconciler has refused to continue.
  public var stopReason: String?

  /// The maximum length of each list of keys.
  static let listedKeysMax = 10

  init() {}

  /// Decodes the value of a report key. Malformed fields are ignored.
  init(_ value: Bytes) {
    guard let fields = try? JSONValue(parsing: value) else { return }
    func count(_ value: JSONValue?) -> Int { max(0, Int(value?.int64 ?? 0)) }
    pendingKeys = count(fields["pending"])
    failingKeys = count(fields["failing"])
    skippedKeys = count(fields["skipped"])
    failures = (fields["failures"]?.array ?? []).prefix(Self.listedKeysMax).map {
      FailingKey(
        key: $0["key"]?.string ?? "", error: $0["error"]?.string ?? "",
        attempts: count($0["attempts"]))
    }
    skips = (fields["skips"]?.array ?? []).prefix(Self.listedKeysMax).map {
      SkippedKey(key: $0["key"]?.string ?? "", reason: $0["reason"]?.string ?? "")
    }
    slowRuns = (fields["slowRuns"]?.array ?? []).prefix(Self.listedKeysMax).map {
      RunningKey(
        key: $0["key"]?.string ?? "", since: WallTime(milliseconds: Int64(count($0["since"]))))
    }
    isFinished = fields["finished"] == true
    stopReason = fields["stopReason"]?.string
  }

  var fields: JSONObject {
    func number(_ count: Int) -> JSONValue { .number(JSONNumber(Int64(count))) }
    var fields = JSONObject()
    fields["pending"] = number(pendingKeys)
    fields["failing"] = number(failingKeys)
    fields["skipped"] = number(skippedKeys)
    fields["failures"] = .array(
      failures.map {
        ["key": .string($0.key), "error": .string($0.error), "attempts": number($0.attempts)]
      })
    fields["skips"] = .array(skips.map { ["key": .string($0.key), "reason": .string($0.reason)] })
    fields["slowRuns"] = .array(
      slowRuns.map {
        ["key": .string($0.key), "since": .number(JSONNumber($0.since.milliseconds))]
      })
    fields["finished"] = .bool(isFinished)
    fields["stopReason"] = stopReason.map { .string($0) }
    return fields
  }

  var encoded: Bytes { Bytes(JSONValue.object(fields).text()) }
}
