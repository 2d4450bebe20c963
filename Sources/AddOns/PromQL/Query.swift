/// A parsed and type-checked PromQL expression, with the semantics of Prometheus 2.42.
///
/// Times are in milliseconds since 1970, within `QueryLimits.times`. An evaluation throws a
/// `QueryEvaluationError`, or any error of the source.
public struct Query: Sendable {
  public let text: String
  private let expression: QueryExpression

  public init(_ text: String) throws(ParseError) {
    var parser = try QueryParser(text)
    self.text = text
    expression = try parser.parseQuery()
  }

  public var type: QueryValueType { expression.type }

  /// The query as Prometheus formats it, without comments and redundant parentheses.
  public var formatted: String { expression.formattedExpression.lines.joined(separator: "\n") }

  /// Reads a selector such as `up{job="api"}`, which has neither a range nor an offset.
  public static func matchers(ofSelector text: String) throws(ParseError) -> [LabelMatcher] {
    var parser = try QueryParser(text)
    return try parser.parseSelector()
  }

  public func evaluate(
    at time: Int64, over source: some SeriesSource, limits: QueryLimits = QueryLimits()
  ) throws -> QueryResult {
    let steps = EvaluationSteps(from: time, through: time, by: 1)
    let evaluator = Evaluator(source: source, span: time...time, limits: limits)
    switch type {
    case .string: return .string(expression.string)
    case .scalar: return .scalar(try evaluator.evaluateScalars(of: expression, at: steps)[0])
    case .vector: return .vector(try evaluator.evaluateSeries(of: expression, at: steps))
    case .matrix: return .matrix(try evaluator.samples(of: expression.range, at: steps))
    }
  }

  /// Evaluates a scalar or an instant vector at each `step` milliseconds, and sorts the series.
  public func evaluate(
    in span: ClosedRange<Int64>, step: Int64, over source: some SeriesSource,
    limits: QueryLimits = QueryLimits()
  ) throws -> [TimeSeries] {
    let steps = EvaluationSteps(from: span.lowerBound, through: span.upperBound, by: step)
    let evaluator = Evaluator(source: source, span: span, limits: limits)
    return try evaluator.evaluateSeries(of: expression, at: steps).sortedByLabels()
  }
}

/// The value of a query at one time.
public enum QueryResult: Sendable {
  case scalar(Double)
  case string(String)
  /// Each series has exactly one sample.
  case vector([TimeSeries])
  case matrix([TimeSeries])
}

/// The types of expressions. The raw values are their names in messages.
public enum QueryValueType: String, Sendable {
  case scalar, string
  case vector = "instant vector"
  case matrix = "range vector"
}
