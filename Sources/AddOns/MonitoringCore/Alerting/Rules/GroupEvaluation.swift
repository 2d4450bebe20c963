public import PromQL

/// One evaluation of a rule group. It is self-contained, so that any thread may run it.
public struct GroupEvaluation: Sendable {
  let group: RuleGroup
  let before: RuleGroupState
  /// The evaluation time, in milliseconds since 1970.
  let time: Int64
  let externalURL: String

  public struct Outcome: Sendable {
    let groupKey: String
    let state: RuleGroupState
    let samples: [(labels: Labels, sample: Sample)]
  }

  private static let alertsMax = 10_000
  private static let recordedSeriesMax = 100_000

  private var queryTime: Int64 { time - group.offsetMilliseconds }

  /// Evaluates the rules in order. Each rule sees the samples that earlier rules recorded. A rule
  /// that fails keeps its alerts unchanged.
  public func run(over stored: some SeriesSource) -> Outcome {
    var source = OverlaySeriesSource(stored: stored, time: queryTime)
    var state = RuleGroupState(evaluatedAt: time)
    for rule in group.rules {
      var ruleState = before.rules[rule.key] ?? RuleState()
      do {
        let values = try evaluate(rule, alerts: &ruleState.alerts, over: source)
        source.markStale(ruleState.series)
        for (labels, value) in values { source.set(labels, to: value) }
        (ruleState.series, ruleState.failure) = (values.map(\.labels), nil)
      } catch {
        ruleState.failure = "\(error)"
      }
      state.rules[rule.key] = ruleState
    }
    for (key, removed) in before.rules where state.rules[key] == nil {
      source.markStale(removed.series)
    }
    return Outcome(groupKey: group.key, state: state, samples: source.samples)
  }

  private func evaluate(
    _ rule: MonitoringRule, alerts: inout [Alert], over source: OverlaySeriesSource
  ) throws -> [(labels: Labels, value: Double)] {
    let compiled = try rule.compiled.get()
    let vector = try evaluateVector(of: compiled.query, over: source)
    let maximum = rule.isAlerting ? Self.alertsMax : Self.recordedSeriesMax
    let limit = group.limit > 0 ? min(group.limit, maximum) : maximum
    guard vector.count <= limit else { throw RuleFailure.tooMany(vector.count, limit: limit) }
    var budget = RuleResultByteBudget()
    guard rule.isAlerting else {
      let added = rule.labels.overridden(by: [Labels.metricName: rule.name])
      let values = vector.map { ($0.labels.overridden(by: added), $0.samples[0].value) }
      for (labels, _) in values { try budget.consume(labels.byteCount) }
      try Self.checkLabelSetsAreUnique(values.map(\.0))
      return values
    }
    let query = querier(over: source)
    let found = try vector.map {
      try makeAlert(named: rule.name, compiled, for: $0, query: query, budget: &budget)
    }
    try Self.checkLabelSetsAreUnique(found.map(\.labels))
    alerts = Alert.updatedAlerts(alerts, found: found, by: compiled, at: time)
    return alerts.map { ($0.series, 1) }
  }

  private func makeAlert(
    named name: String, _ rule: MonitoringRule.CompiledRule, for series: TimeSeries,
    query: @escaping Template.Querier, budget: inout RuleResultByteBudget
  ) throws -> Alert {
    try budget.consume(series.labels.byteCount + name.utf8.count + rule.link.utf8.count)
    let value = series.samples[0].value
    func expand(_ templates: [(name: String, template: Template)], over base: Labels) throws
      -> Labels
    {
      try templates.reduce(into: base) { labels, label in
        let text = label.template.expand(
          labels: series.labels, value: value, externalURL: externalURL, query: query)
        try budget.consume(label.name.utf8.count + text.utf8.count)
        labels[label.name] = text
      }
    }
    var labels = try expand(rule.labels, over: series.labels.withoutName)
    labels["alertname"] = name
    return Alert(
      labels: labels, annotations: try expand(rule.annotations, over: [:]), value: value,
      generatorURL: externalURL + rule.link, activeSince: time)
  }

  /// Returns the function that runs queries for one rule's templates. The templates share a limit
  /// on the number of queries, because they may run queries in loops.
  private func querier(over source: OverlaySeriesSource) -> Template.Querier {
    var queryCount = 0
    return { text in
      queryCount += 1
      guard queryCount <= RuleFailure.queriesMax else { throw RuleFailure.tooManyQueries }
      return try evaluateVector(of: Query(text), over: source)
    }
  }

  private func evaluateVector(of query: Query, over source: OverlaySeriesSource) throws
    -> [TimeSeries]
  {
    switch try query.evaluate(at: queryTime, over: source) {
    case .vector(let vector): vector
    case .scalar(let value):
      [TimeSeries(labels: [:], samples: [Sample(time: queryTime, value: value)])]
    case .string, .matrix: throw RuleFailure.noVector
    }
  }

  private static func checkLabelSetsAreUnique(_ labels: [Labels]) throws(RuleFailure) {
    guard Set(labels).count == labels.count else { throw .sameLabels }
  }
}

/// The remaining bytes for the labels, annotations and links of one rule's results.
private struct RuleResultByteBudget {
  private var bytesLeft = RuleFailure.mebibytesMax << 20

  mutating func consume(_ bytes: Int) throws(RuleFailure) {
    bytesLeft -= bytes
    guard bytesLeft >= 0 else { throw .tooLarge }
  }
}

/// The reason why a rule's result cannot be used.
private enum RuleFailure: Error, CustomStringConvertible {
  case tooMany(Int, limit: Int)
  case sameLabels, noVector, tooManyQueries, tooLarge

  static let mebibytesMax = 64
  static let queriesMax = 1000

  var description: String {
    switch self {
    case .tooMany(let count, let limit): "exceeded limit of \(limit) with \(count) series"
    case .sameLabels: "vector contains metrics with the same labelset after applying rule labels"
    case .tooLarge: "the labels and annotations exceed \(Self.mebibytesMax) MiB in total"
    case .noVector: "rule result is not a vector or scalar"
    case .tooManyQueries: "the rule's templates run more than \(Self.queriesMax) queries"
    }
  }
}
