import Base
import PromQL

/// The state that a rule group keeps between evaluations.
struct RuleGroupState: Sendable {
  var rules: [String: RuleState] = [:]
  /// The time of the last evaluation, in milliseconds since 1970.
  var evaluatedAt: Int64?

  var alerts: [Alert] { rules.valuesByKey.flatMap(\.alerts) }
}

/// The result of a rule's last evaluation.
struct RuleState: Sendable {
  var alerts: [Alert] = []
  /// The series that were written. Each gets a stale marker when the rule no longer produces it.
  var series: [Labels] = []
  var failure: String?
}

extension Dictionary where Key: Comparable {
  /// The entries in a deterministic order. A dictionary's own order differs between processes.
  var sortedByKey: [Element] { sorted { $0.key < $1.key } }
  var valuesByKey: [Value] { sortedByKey.map(\.value) }
}
