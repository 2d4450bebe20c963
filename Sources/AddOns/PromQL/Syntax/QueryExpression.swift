/// The syntax tree of a query. The parser builds only well-typed trees.
indirect enum QueryExpression: Sendable {
  case number(Double)
  case text(String)
  case selector([LabelMatcher], TimeModifiers)
  case window(RangeVector)
  case negation(QueryExpression)
  case binary(BinaryOperation)
  case aggregation(Aggregation)
  case call(Function, [QueryExpression])

  var type: QueryValueType {
    switch self {
    case .number: .scalar
    case .text: .string
    case .selector, .aggregation: .vector
    case .window: .matrix
    case .negation(let operand): operand.type
    case .binary(let operation):
      operation.right.type == .scalar && operation.left.type == .scalar ? .scalar : .vector
    case .call(let function, _): function.result
    }
  }

  /// The value of a string literal. The expression must have the type `string`.
  var string: String {
    guard case .text(let text) = self else { preconditionFailure("types were checked") }
    return text
  }

  /// The range selector or subquery. The expression must have the type `matrix`.
  var range: RangeVector {
    guard case .window(let range) = self else { preconditionFailure("types were checked") }
    return range
  }
}

/// The modifiers `@` and `offset`, which shift the time at which samples are selected.
struct TimeModifiers: Sendable {
  var anchor: AtModifier?
  var offsetMilliseconds: Int64 = 0

  enum AtModifier {
    case time(Int64)
    case start, end
  }
}

/// A selector with a range, `up[5m]`, or a subquery, `sum(up)[5m:1m]`.
struct RangeVector: Sendable {
  let sampleSource: SampleSource
  let milliseconds: Int64
  var timing = TimeModifiers()

  enum SampleSource {
    case stored([LabelMatcher])
    case subquery(QueryExpression, stepMilliseconds: Int64)
  }
}

/// The labels that define a group: `by` and `on`, or `without` and `ignoring`.
enum Grouping: Sendable {
  case only(Set<String>)
  case allBut(Set<String>)

  /// Returns the group key of a series. The metric name is included only if it is listed
  /// explicitly.
  func key(of labels: Labels) -> Labels {
    switch self {
    case .only: filter(labels)
    case .allBut: filter(labels.withoutName)
    }
  }

  func filter(_ labels: Labels) -> Labels {
    var filtered = labels
    for pair in labels.pairs where !includes(pair.name) { filtered[pair.name] = "" }
    return filtered
  }

  private func includes(_ name: String) -> Bool {
    switch self {
    case .only(let names): names.contains(name)
    case .allBut(let names): !names.contains(name)
    }
  }
}

/// An operation across series, such as `sum by (job) (up)` or `topk(3, up)`.
struct Aggregation: Sendable {
  let kind: Kind
  let grouping: Grouping
  /// The arguments: the parameter, if the aggregation has one, followed by the vector.
  let arguments: [QueryExpression]

  enum Kind: String {
    case sum, avg, min, max, count, group, stddev, stdvar, quantile, topk, bottomk
    case countValues = "count_values"

    var parameter: QueryValueType? {
      switch self {
      case .sum, .avg, .min, .max, .count, .group, .stddev, .stdvar: nil
      case .quantile, .topk, .bottomk: .scalar
      case .countValues: .string
      }
    }
  }
}
