extension Evaluator {
  func evaluateCall(_ function: Function, _ arguments: [QueryExpression], at steps: EvaluationSteps)
    throws -> [TimeSeries]
  {
    switch function.body {
    case .ofValue(let value): try evaluateValueFunction(arguments, at: steps, by: value)
    case .ofWindow(let effort, let value):
      try evaluateWindowFunction(arguments, effort, at: steps, by: value)
    case .time: Self.scalarSeries(at: steps) { $0.inSeconds }
    case .pi: Self.scalarSeries(at: steps) { _ in .pi }
    case .vector: try evaluateSeries(of: arguments[0], at: steps)
    case .scalar: try scalarValue(of: arguments[0], at: steps)
    case .timestamp: try timestamps(of: arguments[0], at: steps)
    case .absent: try evaluateAbsent(of: arguments[0], at: steps)
    case .lastOverTime:
      try reduceWindows(arguments[0].range, at: steps) { window, _ in window.values.last }
    case .sort(let isDescending):
      try evaluateSeries(of: arguments[0], at: steps).sortedByValue(isDescending: isDescending)
    case .labelReplace: try replaceLabel(arguments, at: steps)
    case .labelJoin: try joinLabels(arguments, at: steps)
    case .histogramQuantile: try histogramQuantile(arguments[0], of: arguments[1], at: steps)
    }
  }

  private func evaluateValueFunction(
    _ arguments: [QueryExpression], at steps: EvaluationSteps, by value: Function.OfValue
  ) throws -> [TimeSeries] {
    // A date function without a vector argument uses the evaluation time.
    let vector =
      try arguments.first { $0.type == .vector }.map { try evaluateSeries(of: $0, at: steps) }
      ?? Self.scalarSeries(at: steps) { $0.inSeconds }
    let scalars = try evaluateScalarArguments(among: arguments, at: steps)
    return try vector.mapValues {
      value($0.value, Function.ScalarArguments(columns: scalars, step: steps.index(at: $0.time)))
    }
  }

  private func evaluateWindowFunction(
    _ arguments: [QueryExpression], _ effort: Function.Complexity, at steps: EvaluationSteps,
    by value: Function.OfWindow
  ) throws -> [TimeSeries] {
    let scalars = try evaluateScalarArguments(among: arguments, at: steps)
    let range = arguments.filter { $0.type == .matrix }[0].range
    let reduced = try reduceWindows(range, at: steps) { window, step in
      try consumeWorkBudget(effort.workUnits(for: window.indices.count) + window.resetCount)
      return try value(window, Function.ScalarArguments(columns: scalars, step: step))
    }
    return try reduced.withoutNames()
  }

  private func evaluateScalarArguments(
    among arguments: [QueryExpression], at steps: EvaluationSteps
  ) throws
    -> [[Double]]
  {
    try arguments.filter { $0.type == .scalar }.map { try evaluateScalars(of: $0, at: steps) }
  }

  private func scalarValue(of vector: QueryExpression, at steps: EvaluationSteps) throws
    -> [TimeSeries]
  {
    let columns = try samplesByStep(of: try evaluateSeries(of: vector, at: steps), at: steps)
    return Self.scalarSeries(at: steps) { time in
      let column = columns[steps.index(at: time)]
      return column.count == 1 ? column[column.startIndex] : .nan
    }
  }

  /// Only a selector's samples have their own timestamps. Computed samples have the time of their
  /// step.
  private func timestamps(of vector: QueryExpression, at steps: EvaluationSteps) throws
    -> [TimeSeries]
  {
    guard case .selector(let matchers, let timing) = vector else {
      return try evaluateSeries(of: vector, at: steps).mapValues { $0.time.inSeconds }
    }
    return try evaluateInstantSelector(matchers, timing, at: steps) { $0.time.inSeconds }
      .mapValues { $0.value }
  }

  private func evaluateAbsent(of vector: QueryExpression, at steps: EvaluationSteps) throws
    -> [TimeSeries]
  {
    let present =
      vector.type == .matrix
      ? try reduceWindows(vector.range, at: steps) { _, _ in 1 }
      : try evaluateSeries(of: vector, at: steps)
    let samples = zip(steps, present.seriesCounts(at: steps)).compactMap { time, size in
      size == 0 ? Sample(time: time, value: 1) : nil
    }
    return samples.isEmpty ? [] : [TimeSeries(labels: vector.requiredLabels, samples: samples)]
  }
}

extension QueryExpression {
  /// The labels for the result of `absent`: those that the selector matches with `=`, unless a
  /// later matcher has the same label name.
  fileprivate var requiredLabels: Labels {
    var matchers: [LabelMatcher] = []
    if case .selector(let own, _) = self { matchers = own }
    if case .window(let range) = self, case .stored(let own) = range.sampleSource { matchers = own }
    var labels: Labels = [:]
    var seen: Set<String> = []
    for matcher in matchers {
      let isFirst = matcher.relation == .equals && seen.insert(matcher.name).inserted
      labels[matcher.name] = isFirst ? matcher.value : ""
    }
    return labels.withoutName
  }
}
