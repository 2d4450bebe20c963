import JSON

/// Rules that are evaluated together, one after another, at a fixed interval.
struct RuleGroup: Sendable {
  let origin: SourceObjectReference
  let name: String
  let intervalMilliseconds: Int64
  /// The offset into the past at which the rules are evaluated, so that late samples are included.
  let offsetMilliseconds: Int64
  /// A rule that produces more series or alerts than this fails. Zero means that the group sets no
  /// limit.
  let limit: Int
  private(set) var rules: [MonitoringRule] = []

  private static let fields = ["name", "interval", "labels", "limit", "query_offset", "rules"]

  var key: String { "\(origin)/\(name)" }

  /// Reads a PrometheusRule. An invalid interval does not remove a group, because that would
  /// resolve its alerts.
  static func parseGroups(in object: JSONValue, errors: inout [JSONFieldError]) -> [RuleGroup] {
    var groups: [RuleGroup] = []
    var names: Set = [""]
    for field in JSONField(object["spec"], path: "spec")["groups"].elements {
      if names.insert(field["name"].text).inserted {
        groups.append(RuleGroup(field, origin: SourceObjectReference(object), errors: &errors))
      } else {
        let fieldError = field["name"].error("each group must have a unique name")
        errors.append(fieldError.appendingExplanation("This group is not evaluated"))
      }
    }
    return groups
  }

  private init(_ group: JSONField, origin: SourceObjectReference, errors: inout [JSONFieldError]) {
    errors += group.ignoredMemberErrors(beside: Self.fields)
    self.origin = origin
    name = group["name"].text
    intervalMilliseconds = group["interval"].milliseconds(atLeast: 1000, errors: &errors) ?? 30_000
    offsetMilliseconds = group["query_offset"].milliseconds(errors: &errors) ?? 0
    limit = Int(group["limit"].value.int64 ?? 0)
    var counts: [String: Int] = [:]
    for field in group["rules"].elements {
      errors += field.ignoredMemberErrors(beside: MonitoringRule.fields)
      var rule = MonitoringRule(field, in: group)
      let earlier = counts[rule.key] ?? 0
      counts[rule.key] = earlier + 1
      rule.key += String(earlier)
      rules.append(rule)
    }
  }
}
