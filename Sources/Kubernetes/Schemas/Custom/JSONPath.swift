public import JSON

/// A path in kubectl's JSONPath, as printer columns use it: `.a.b`, `.a\.b`, `['a']`, `[0]`,
/// `[-1]`, `[1:3]`, `[0,2]`, `[*]`, `..a` and filters such as `[?(@.type=="Ready")]`.
public struct JSONPath: Sendable {
  let steps: [Step]

  enum Step: Sendable {
    case field(String)
    case children
    /// Selects a value and all its descendants.
    case descendants
    case index(Int)
    case slice(start: Int?, end: Int?, stride: Int)
    case union([Step])
    /// Without a comparison, a filter selects the items in which the operand exists.
    case filter(Operand, (Comparison, Operand)?)
  }

  enum Operand: Sendable {
    case literal(JSONValue)
    case path(JSONPath)
  }

  /// A filter's operator. A longer one is listed before its prefix, so that it is matched first.
  enum Comparison: String, CaseIterable {
    case equal = "==", unequal = "!=", atMost = "<=", atLeast = ">=", less = "<", greater = ">"
  }

  /// Parses a path without enclosing braces. Returns nil if it is invalid.
  public init?(_ text: String) {
    var parser = JSONPathParser(text)
    guard let path = parser.parse() else { return nil }
    self = path
  }

  init(steps: [Step]) { self.steps = steps }

  /// Returns the first value that the path selects, or nil if it selects none within `budget`
  /// steps. Repeated `..` would otherwise take exponential time.
  public func firstMatch(in value: JSONValue, budget: inout Int) -> JSONValue? {
    var pending = [(value: value, step: 0)]
    while budget > 0, let (value, step) = pending.popLast() {
      guard step < steps.count else { return value }
      let selected = Self.select(steps[step], in: value, &budget)
      budget -= 1 + selected.count
      pending += selected.reversed().map { ($0, step + 1) }
    }
    return nil
  }

  private static func select(_ step: Step, in value: JSONValue, _ budget: inout Int) -> [JSONValue]
  {
    let items = value.array ?? []
    func resolvedIndex(_ index: Int) -> Int { index < 0 ? index + items.count : index }
    switch step {
    case .field(let name): return value[name].map { [$0] } ?? []
    case .children: return value.object?.members.map(\.value) ?? items
    case .descendants:
      var all = [value]
      for child in select(.children, in: value, &budget) { all += select(step, in: child, &budget) }
      return all
    case .index(let index): return value[resolvedIndex(index)].map { [$0] } ?? []
    case .slice(let start, let end, let stride):
      let (start, end) = (
        max(0, resolvedIndex(start ?? 0)), min(items.count, resolvedIndex(end ?? items.count))
      )
      return Swift.stride(from: start, to: end, by: stride).map { items[$0] }
    case .union(let steps):
      var all: [JSONValue] = []
      for step in steps where all.count < budget { all += select(step, in: value, &budget) }
      return all
    case .filter(let left, let test):
      return items.filter { item in
        budget -= 1
        guard let left = resolve(left, in: item, &budget) else { return false }
        guard let (comparison, right) = test else { return true }
        return resolve(right, in: item, &budget).map { compare(left, comparison, $0) } ?? false
      }
    }
  }

  private static func resolve(_ operand: Operand, in item: JSONValue, _ budget: inout Int)
    -> JSONValue?
  {
    switch operand {
    case .literal(let value): value
    case .path(let path): path.firstMatch(in: item, budget: &budget)
    }
  }

  private static func compare(_ left: JSONValue, _ comparison: Comparison, _ right: JSONValue)
    -> Bool
  {
    let isEqual = left.withNormalizedInteger == right.withNormalizedInteger
    return switch comparison {
    case .equal: isEqual
    case .unequal: !isEqual
    case .less: isLess(left, right)
    case .greater: isLess(right, left)
    case .atMost: isEqual || isLess(left, right)
    case .atLeast: isEqual || isLess(right, left)
    }
  }

  private static func isLess(_ left: JSONValue, _ right: JSONValue) -> Bool {
    if case .number(let left) = left, case .number(let right) = right {
      return left.isLess(than: right)
    }
    guard let left = left.string, let right = right.string else { return false }
    return left.utf8.lexicographicallyPrecedes(right.utf8)
  }
}
