/// The maximum size of a value, from a schema's `maxLength`, `maxItems` and `maxProperties`.
public final class SizeBound: Sendable {
  /// The maximum number of bytes in a string, or of items in a list or a map.
  let count: Double
  /// The bound for the items of a list, or the values of a map.
  let item: SizeBound?
  let key: SizeBound?
  let fields: [String: SizeBound]

  /// Items, keys and fields without a bound are assumed to be unbounded.
  public convenience init(
    count: UInt64 = 1, item: SizeBound? = nil, key: SizeBound? = nil,
    fields: [String: SizeBound] = [:]
  ) {
    self.init(Double(count), item: item, key: key, fields: fields)
  }

  fileprivate init(
    _ count: Double, item: SizeBound? = nil, key: SizeBound? = nil,
    fields: [String: SizeBound] = [:]
  ) {
    // Clamp the count, so that products of counts stay finite.
    self.count = min(count, Double(UInt64.max))
    self.item = item
    self.key = key
    self.fields = fields
  }

  fileprivate static let unbounded = SizeBound(count: .max)

  /// Returns a bound that holds for the values of both.
  fileprivate static func union(_ left: SizeBound?, _ right: SizeBound?) -> SizeBound? {
    guard let left, let right, left !== right else { return left === right ? left : nil }
    // An empty list does not constrain the item bound.
    guard left.count > 0, right.count > 0 else { return left.count > 0 ? left : right }
    return SizeBound(
      max(left.count, right.count), item: union(left.item, right.item),
      key: union(left.key, right.key))
  }
}

/// Estimates the cost of an expression without evaluating it. A CRD that Kubernetes accepts must
/// also be accepted here, so the estimate omits what the Kubernetes estimate omits, such as the
/// size of compared objects. An evaluation may therefore cost more, and is then stopped by the
/// run-time cost limit.
struct CostEstimator {
  private let variables: [String: SizeBound]
  private var locals: [SizeBound?] = []

  typealias Estimate = (cost: Double, bound: SizeBound?)

  init(variables: [String: SizeBound]) {
    self.variables = variables
  }

  mutating func estimate(_ term: TypedNode) -> Estimate {
    let (cost, bound) = computeEstimate(term)
    let hasFixedSize = [.null, .bool, .int, .uint, .double, .duration, .timestamp, .type].contains(
      term.type)
    return (min(cost, Double(UInt64.max)), hasFixedSize ? SizeBound() : bound)
  }

  private mutating func computeEstimate(_ term: TypedNode) -> Estimate {
    switch term.expressionKind {
    case .constant(let value): return (0, SizeBound(value.size))
    case .variable(let name): return (EvaluationCost.lookup, variables[name])
    case .local(let index): return (EvaluationCost.lookup, locals[index])
    case .field(let operand, let key, let use):
      let (cost, bound) = estimate(operand)
      let ownCost = use == .presence || operand.type == .dyn ? 0 : EvaluationCost.lookup
      return (cost + ownCost, bound?.fields[key.plainText] ?? bound?.item)
    case .call(let overloads, let operands): return estimateCall(overloads, operands)
    case .logic(_, let operands): return (operands.reduce(0) { $0 + estimate($1).cost }, nil)
    case .condition(let test, let first, let second):
      let (first, second) = (estimate(first), estimate(second))
      return (
        estimate(test).cost + max(first.cost, second.cost), .union(first.bound, second.bound)
      )
    case .fallback(let first, let second, _):
      let (first, second) = (estimate(first), estimate(second))
      return (first.cost + second.cost, .union(first.bound, second.bound))
    case .list(let elements):
      let items = combinedEstimate(elements.map(\.value))
      let count = Double(elements.count)
      return (EvaluationCost.newList + items.cost, SizeBound(count, item: items.bound))
    case .map(let entries):
      let (keys, values) = (
        combinedEstimate(entries.map(\.key)), combinedEstimate(entries.map(\.1.value))
      )
      let count = Double(entries.count)
      let cost = EvaluationCost.newMap + keys.cost + values.cost
      return (cost, SizeBound(count, item: values.bound, key: keys.bound))
    case .loop(let loop): return estimateLoop(loop)
    }
  }

  private mutating func combinedEstimate(_ terms: [TypedNode]) -> Estimate {
    terms.map { estimate($0) }.reduce((0, SizeBound(0))) {
      ($0.cost + $1.cost, .union($0.bound, $1.bound))
    }
  }

  private mutating func estimateCall(_ overloads: [Overload], _ terms: [TypedNode]) -> Estimate {
    let operands = terms.map { estimate($0) }
    let bounds = operands.map { $0.bound ?? .unbounded }
    let counts = bounds.map(\.count)
    let ownCost = overloads.map { $0.cost(counts).rounded(.up) }.max() ?? 1
    let results = overloads.map { overload -> SizeBound? in
      switch overload.resultSize {
      case .unknown: nil
      case .atMost(let count): SizeBound(count(counts), item: bounds.first)
      case .likeFirst: bounds[0]
      case .itemOfFirst: bounds[0].item
      case .split:
        SizeBound(min(counts[0], Self.constantLimit(terms.last) ?? .infinity), item: bounds[0])
      case .joined:
        SizeBound(
          counts[0] * ((bounds[0].item ?? .unbounded).count + (counts.dropFirst().first ?? 0)))
      case .sum: SizeBound(counts[0] + counts[1], item: .union(bounds[0].item, bounds[1].item))
      }
    }
    return (
      operands.reduce(ownCost) { $0 + $1.cost },
      results.dropFirst().reduce(results[0], SizeBound.union)
    )
  }

  private static func constantLimit(_ term: TypedNode?) -> Double? {
    if case .int(let limit)? = term?.constant, limit >= 0 { Double(limit) } else { nil }
  }

  private mutating func estimateLoop(_ loop: TypedNode.Comprehension) -> Estimate {
    let (cost, range) = estimate(loop.range)
    let isOptional = loop.kind == .mapOptional || loop.kind == .flatMapOptional
    let first: SizeBound? =
      switch loop.range.type {
      case _ where isOptional: range
      case .list: loop.variableCount == 1 ? range?.item : SizeBound()
      case .map: range?.key
      default: nil
      }
    locals += [first, range?.item].prefix(loop.variableCount)
    defer { locals.removeLast(loop.variableCount) }
    let (body, filter) = (estimate(loop.body), loop.filter.map { estimate($0).cost } ?? 0)
    guard !isOptional else { return (cost + body.cost, body.bound) }
    let iterations = (range ?? .unbounded).count
    let entries = loop.kind == .toEntries ? (body.bound ?? .unbounded).count : 0
    let result = SizeBound(
      iterations * max(1, entries),
      item: loop.kind == .filter ? first : entries > 0 ? nil : body.bound)
    let iterationCost =
      loop.kind == .existsOne || loop.kind == .toEntries
      ? EvaluationCost.iteration - 1 : EvaluationCost.iteration
    return (cost + iterations * (iterationCost + filter + body.cost), result)
  }
}
