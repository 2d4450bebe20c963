import Base
import JSON
import ObjectRules
import Objects

/// Checks that a revision changes at most one object of each API collection, because a client that
/// resumes a watch at a resourceVersion would miss the second. Events that expire with one lease
/// and ResourceQuotas that count the same object are exempt, because API servers resend them.
struct SingleChangePerCollectionChecker: HistoryChecker {
  static let name = "one-object"

  mutating func findViolation(_ moment: ObservedRevision) -> String? {
    var seen: Set<Kind> = []
    for change in moment.changes {
      guard let kind = change.kind else { continue }
      if kind == .event, change.new == nil { continue }
      if seen.insert(kind).inserted { continue }
      guard kind == .resourceQuota else { return "two objects of \(kind.plural) change at once" }
      for quota in moment.changes where quota.kind == kind && !quota.isQuotaUsageUpdate(in: moment)
      {
        return "two quotas change at once, and \(quota.key.bytes.text) is not just charged"
      }
    }
    return nil
  }
}

extension ObservedRevision.Change {
  /// Returns whether this change updates only a quota's `status.used`, in the same revision as a
  /// write to an object that the quota counts.
  fileprivate func isQuotaUsageUpdate(in moment: ObservedRevision) -> Bool {
    guard let old, let new, created == nil else { return false }
    func withoutUsage(_ quota: StoredObject) -> JSONObject {
      var json = quota.json
      var status = json["status"]?.object ?? JSONObject()
      status["used"] = Optional.none
      json["status"] = .object(status)
      return json
    }
    guard withoutUsage(old) == withoutUsage(new) else { return false }
    return moment.changes.contains { change in
      guard let kind = change.kind, kind != .resourceQuota, let object = change.new else {
        return false
      }
      return object.meta.namespace == new.meta.namespace
        && QuotaStatusCalculator.appliesToKind(new, kind)
    }
  }
}
