import Base
import PromQL

/// A group remembers this from one evaluation to the next.
struct GroupState: Sendable {
  /// The keys are those of the rules.
  var rules: [String: RuleState] = [:]
  /// The time counts milliseconds since 1970.
  var evaluatedAt: Int64?

  var alerts: [Alert] { rules.valuesByKey.flatMap(\.alerts) }
}

/// The result of a rule's last evaluation.
struct RuleState: Sendable {
  var alerts: [Alert] = []
  /// These series were written, and get a stale marker once they no longer are.
  var series: [Labels] = []
  var failure: String?
}

extension Dictionary where Key: Comparable {
  /// A dictionary's own order differs from run to run, and must not reach an effect.
  var sortedByKey: [Element] { sorted { $0.key < $1.key } }
  var valuesByKey: [Value] { sortedByKey.map(\.value) }
}
