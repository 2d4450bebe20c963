/// Evaluates one query, and enforces its memory and work limits.
///
/// Each node of the tree is evaluated once, for all steps. So labels are compared once for each
/// series, and stored samples are read once for each selector. A scalar is one series without
/// labels that has a sample at every step.
final class Evaluator {
  let source: any SeriesSource
  /// The time range of the query. `@ start()` and `@ end()` refer to its ends, even within a
  /// subquery.
  let span: ClosedRange<Int64>
  private let limits: QueryLimits
  private var heldSamples = 0
  private var work = 0

  /// Approximate costs, in the units of `QueryLimits.workMax`.
  enum WorkCost {
    static let storedSample = 4
    static let resultSample = 16
    static let labelByte = 16
    static let series = 1000
  }

  init(source: any SeriesSource, span: ClosedRange<Int64>, limits: QueryLimits) {
    precondition(span.clamped(to: QueryLimits.times) == span)
    self.source = source
    self.span = span
    self.limits = limits
  }

  /// Evaluates a scalar or an instant vector. No series is empty, and no two have equal labels.
  func evaluateSeries(of expression: QueryExpression, at steps: EvaluationSteps) throws
    -> [TimeSeries]
  {
    guard !steps.isEmpty else { return [] }
    let heldBefore = heldSamples
    // Any node may need an array with one entry for each step.
    try reserveMemory(samples: steps.count)
    let result = try evaluate(expression, at: steps)
    // The operands have been released by now.
    heldSamples = heldBefore
    try reserveMemory(samples: result.sampleCount)
    try consumeWorkBudget(
      result.sampleCount * WorkCost.resultSample + result.count * WorkCost.series + steps.count)
    return result
  }

  func evaluateScalars(of expression: QueryExpression, at steps: EvaluationSteps) throws -> [Double]
  {
    try evaluateSeries(of: expression, at: steps)[0].samples.map { $0.value }
  }

  private func evaluate(_ expression: QueryExpression, at steps: EvaluationSteps) throws
    -> [TimeSeries]
  {
    switch expression {
    case .number(let number): Self.scalarSeries(at: steps) { _ in number }
    case .selector(let matchers, let timing):
      try evaluateInstantSelector(matchers, timing, at: steps) { $0.value }
    case .negation(let operand):
      try evaluateSeries(of: operand, at: steps).withoutNames().mapValues { -$0.value }
    case .binary(let operation): try evaluateBinaryOperation(operation, at: steps)
    case .aggregation(let aggregation): try aggregate(aggregation, at: steps)
    case .call(let function, let arguments): try evaluateCall(function, arguments, at: steps)
    case .text, .window: preconditionFailure("types were checked")
    }
  }

  static func scalarSeries(at steps: EvaluationSteps, _ value: (_ time: Int64) -> Double)
    -> [TimeSeries]
  {
    [TimeSeries(labels: [:], samples: steps.map { Sample(time: $0, value: value($0)) })]
  }

  func reserveMemory(samples count: Int) throws(QueryEvaluationError) {
    heldSamples += count
    guard heldSamples <= limits.samplesMax else { throw .tooManySamples(limit: limits.samplesMax) }
  }

  func consumeWorkBudget(_ units: Int) throws(QueryEvaluationError) {
    work += units
    guard work <= limits.workMax else { throw .tooMuchWork }
  }
}
