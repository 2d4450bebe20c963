import Base
import JSON
import Objects

/// A range of revisions whose changes are not in the history. The state is known at both ends.
struct HistoryGap: Hashable, Sendable {
  enum Cause: String, Sendable {
    /// The store compacted the changes before this API server read them.
    case missed
    case expired
    case corrupted
  }

  var cause: Cause
  /// The last revision before the gap; 0 if the history begins with the gap.
  var after: Int64
  var through: Int64
  /// The missing changes were made between `start` and `end`.
  var start: WallTime
  var end: WallTime

  /// Whether the state at this revision is unknown.
  func containsRevision(_ revision: Int64) -> Bool {
    (after == 0 || revision > after) && revision < through
  }

  var message: String {
    let limit = "\(end.rfc3339) (revision \(through))"
    switch cause {
    case .missed where after > 0:
      return "the changes between \(start.rfc3339) (revision \(after)) and \(limit) were not "
        + "recorded"
    case .missed: return "recording began at \(limit)"
    case .expired: return "the changes up to \(limit) have expired or exceeded the size limit"
    case .corrupted: return "changes up to \(limit) are missing, because a file was corrupted"
    }
  }

  var json: JSONValue {
    [
      "cause": .string(cause.rawValue), "after": .number(after), "through": .number(through),
      "start": .string(start.rfc3339Micro), "end": .string(end.rfc3339Micro),
      "message": .string(message),
    ]
  }

  /// Returns nil if any element is invalid.
  static func decodeList(_ json: JSONValue?) -> [HistoryGap]? {
    let gaps = json?.array?.compactMap { json -> HistoryGap? in
      guard let cause = json["cause"]?.string.flatMap(Cause.init), let after = json["after"]?.int64,
        let through = json["through"]?.int64,
        let start = json["start"]?.string.flatMap(WallTime.init(rfc3339:)),
        let end = json["end"]?.string.flatMap(WallTime.init(rfc3339:))
      else { return nil }
      return HistoryGap(cause: cause, after: after, through: through, start: start, end: end)
    }
    return gaps?.count == json?.array?.count ? gaps : nil
  }
}

extension [HistoryGap] {
  /// Returns `horizon`, the gap at the start of the history, followed by the gaps that end after
  /// it.
  func prependingInitialGap(with horizon: HistoryGap) -> [HistoryGap] {
    [horizon] + filter { $0.through > horizon.through }
  }
}
