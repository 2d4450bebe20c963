import Base

/// Evaluates aggregations such as `sum` and `topk`, one group at a time.
extension Evaluator {
  func aggregate(_ aggregation: Aggregation, at steps: EvaluationSteps) throws -> [TimeSeries] {
    let (kind, arguments) = (aggregation.kind, aggregation.arguments)
    let parameter =
      kind.parameter == .scalar ? try evaluateScalars(of: arguments[0], at: steps) : []
    let input = try evaluateSeries(of: arguments[arguments.count - 1], at: steps)
    var groups = input.grouped(by: aggregation.grouping.key)

    func reduce(_ value: (ArraySlice<Double>, _ step: Int) -> Double) throws -> [TimeSeries] {
      try groups.map { key, members in
        TimeSeries(labels: key, samples: try samplesByStep(of: members, at: steps).reduce(value))
      }
    }
    switch kind {
    case .sum: return try reduce { values, _ in values.sum }
    case .avg: return try reduce { values, _ in values.mean }
    case .min: return try reduce { values, _ in values.least }
    case .max: return try reduce { values, _ in values.greatest }
    case .count: return try reduce { values, _ in Double(values.count) }
    case .group: return try reduce { _, _ in 1 }
    // The variance of a group with a single value is 0, even if that value is NaN.
    case .stdvar: return try reduce { values, _ in values.count == 1 ? 0 : values.variance }
    case .stddev: return try reduce { values, _ in values.count == 1 ? 0 : values.deviation }
    case .quantile: return try reduce { values, step in values.quantile(parameter[step]) }
    case .countValues:
      let name = arguments[0].string
      guard Labels.isValidUnquoted(name: name) else {
        throw QueryEvaluationError.invalidLabelName(name)
      }
      groups = try groups.flatMap { try split($0.members, key: $0.key, byValueInto: name) }
        .grouped { $0 }
      return try reduce { values, _ in Double(values.count) }
    case .topk, .bottomk:
      let counts = try parameter.map(Self.integerParameter)
      return try groups.flatMap {
        try topOrBottomSamples(
          of: $0.members, counts: counts, isDescending: kind == .topk, at: steps)
      }
    }
  }

  private static func integerParameter(_ parameter: Double) throws(QueryEvaluationError) -> Int {
    guard let count = Int(exactly: parameter.rounded(.towardZero)) else {
      throw .countOverflow(parameter)
    }
    return max(0, count)
  }

  private func topOrBottomSamples(
    of members: [TimeSeries], counts: [Int], isDescending: Bool, at steps: EvaluationSteps
  ) throws -> [TimeSeries] {
    let columns = try samplesByStep(of: members, at: steps)
    var selected = members.map { TimeSeries(labels: $0.labels, samples: []) }
    for step in columns.occupied {
      let column = columns[step]
      try consumeWorkBudget(Function.Complexity.sorting.workUnits(for: column.count))
      let ranking = column.indices.sorted { column[$0].isOrdered(before: column[$1], isDescending) }
      for index in ranking.prefix(counts[step]) {
        selected[columns.owners[index]].samples.append(
          Sample(time: steps[step], value: column[index]))
      }
    }
    return selected.filter { !$0.samples.isEmpty }.sortedByValue(isDescending: isDescending)
  }

  /// Splits each series into one series per distinct value, for `count_values`. Each result has the
  /// labels `key`, and the value in the label `name`.
  private func split(_ members: [TimeSeries], key: Labels, byValueInto name: String) throws
    -> [TimeSeries]
  {
    // A series' labels and arrays use about as much memory as this many samples.
    let samplesPerSeries = 32
    return try members.flatMap { series in
      let parts = Dictionary(grouping: series.samples) { $0.value.bitPattern }
      try reserveMemory(samples: parts.count * samplesPerSeries)
      return parts.sorted { $0.key < $1.key }.map { _, samples in
        var labels = key
        labels[name] = GoFloat.formatFixed(samples[0].value)
        return TimeSeries(labels: labels, samples: samples)
      }
    }
  }
}

extension [TimeSeries] {
  /// Sorts by the first sample's value, because the order matters only in an instant query.
  func sortedByValue(isDescending: Bool) -> [TimeSeries] {
    sorted { $0.samples[0].value.isOrdered(before: $1.samples[0].value, isDescending) }
  }
}

extension Double {
  /// Compares two values for sorting. NaN sorts last in both directions.
  fileprivate func isOrdered(before other: Double, _ isDescending: Bool) -> Bool {
    other.isNaN ? !isNaN : isDescending ? self > other : self < other
  }
}
