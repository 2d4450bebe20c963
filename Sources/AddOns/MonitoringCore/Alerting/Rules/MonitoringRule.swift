import JSON
import Base
import PromQL

/// A recording or alerting rule as written.
///
/// An invalid rule is retained, and fails at each evaluation. It therefore appears in the API, and
/// a bad edit does not resolve its alerts.
struct MonitoringRule: Sendable {
  let name: String
  let isAlerting: Bool
  let expression: String
  let labels: Labels
  let annotations: Labels
  /// The key that identifies the rule's alerts across edits. It is unique within the group.
  var key: String
  let compiled: Result<CompiledRule, JSONFieldError>

  struct CompiledRule {
    let query: Query
    /// The path at which the monitor shows the query's result.
    let link: String
    let forMilliseconds: Int64
    let keepFiringMilliseconds: Int64
    /// The templates of an alerting rule. If two have the same name, the later one wins.
    var labels: [(name: String, template: Template)] = []
    var annotations: [(name: String, template: Template)] = []
  }

  static let fields = [
    "record", "alert", "expr", "for", "keep_firing_for", "labels", "annotations",
  ]

  init(_ rule: JSONField, in group: JSONField) {
    isAlerting = rule["record"].text.isEmpty
    name = rule[isAlerting ? "alert" : "record"].text
    expression = rule["expr"].text
    labels = group["labels"].labels.overridden(by: rule["labels"].labels)
    annotations = rule["annotations"].labels
    key = name + labels.selectorText
    compiled = Result { () throws(JSONFieldError) in try Self.compile(rule, in: group) }
  }

  private static func compile(_ rule: JSONField, in group: JSONField) throws(JSONFieldError)
    -> CompiledRule
  {
    guard rule["record"].text.isEmpty != rule["alert"].text.isEmpty else {
      throw rule.error("exactly one of 'record' and 'alert' must be set")
    }
    var compiled = CompiledRule(
      query: try rule["expr"].parsed { try Query($0) },
      link: Template.queryPagePath(to: rule["expr"].text),
      forMilliseconds: try rule["for"].milliseconds() ?? 0,
      keepFiringMilliseconds: try rule["keep_firing_for"].milliseconds() ?? 0)
    guard [.scalar, .vector].contains(compiled.query.type) else {
      throw rule["expr"].error(
        "must return an instant vector, not a \(compiled.query.type.rawValue)")
    }
    for labels in [group["labels"], rule["labels"]] { try checkLabelNames(of: labels) }
    if rule["alert"].text.isEmpty {
      try checkRecordingRule(rule)
    } else {
      compiled.labels = try templates(in: group["labels"]) + templates(in: rule["labels"])
      compiled.annotations = try templates(in: rule["annotations"])
    }
    return compiled
  }

  private static func checkLabelNames(of labels: JSONField) throws(JSONFieldError) {
    for name in labels.names where !Labels.isValidUnquoted(name: name) || name == Labels.metricName
    {
      throw labels.error(
        "\(GoStringFormatting.quoted(name)) is not a valid label name; use letters, digits and underscores"
      )
    }
  }

  private static func checkRecordingRule(_ rule: JSONField) throws(JSONFieldError) {
    guard Labels.isValidUnquoted(name: rule["record"].text, allowsColons: true) else {
      throw rule["record"].error(
        "the value is not a valid metric name; use letters, digits, underscores and colons")
    }
    for name in ["for", "keep_firing_for", "annotations"] where rule[name].isPresent {
      throw rule[name].error("is only allowed in alerting rules")
    }
  }

  private static func templates(in map: JSONField) throws(JSONFieldError) -> [(
    name: String, template: Template
  )] {
    try map.names.map { name throws(JSONFieldError) in
      (name, try map[name].parsed { try Template($0) })
    }
  }
}

extension Labels {
  func overridden(by others: Labels) -> Labels {
    Labels((pairs + others.pairs).map { ($0.name, $0.value) })
  }
}
