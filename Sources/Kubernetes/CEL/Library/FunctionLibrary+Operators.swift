import Base

extension FunctionLibrary {
  static let orderedTypes: [CELType] = [
    .int, .uint, .double, .bool, .string, .bytes, .duration, .timestamp,
  ]

  /// Adds comparisons, indexes, `in` and `size`.
  mutating func addOperators() {
    let comparisonCost: Overload.SizeFunction = {
      EvaluationCost.ofTraversal(over: min($0[0], $0[1]))
    }
    addFunction("!_", [.bool], .bool) { .bool($0[0].equals(.bool(false))) }
    addFunction("_==_", [.first, .first], .bool, cost: comparisonCost) {
      .bool($0[0].equals($0[1]))
    }
    addFunction("_!=_", [.first, .first], .bool, cost: comparisonCost) {
      .bool(!$0[0].equals($0[1]))
    }
    let numbers = Self.orderedTypes.prefix(3)
    let pairs =
      numbers.flatMap { left in numbers.map { [left, $0] } }
      + Self.orderedTypes.dropFirst(3).map { [$0, $0] }
    for (name, orders) in [("_<_", [-1]), ("_<=_", [-1, 0]), ("_>_", [1]), ("_>=_", [0, 1])] {
      for pair in pairs {
        addFunction(name, pair, .bool, cost: comparisonCost) {
          .bool($0[0].order(relativeTo: $0[1]).map(orders.contains) ?? false)
        }
      }
    }
    for (container, key) in [
      (CELType.list(.first), CELType.int), (.map(.second, .first), .second),
    ] {
      let forms: [(String, CELType, CELType)] = [
        ("_[_]", container, .first), ("_[_]", .optional(container), .optional(.first)),
        ("_[?_]", container, .optional(.first)), ("_[?_]", .optional(container), .optional(.first)),
      ]
      for (name, operand, result) in forms {
        // A long key must be hashed, which the Kubernetes estimate omits.
        let hashCost: Overload.ValueCost = { ($0[1].size / 100).rounded(.down) }
        addFunction(name, [operand, key], result, runtimeCost: hashCost, resultSize: .itemOfFirst) {
          arguments throws(CELRuntimeError) in
          try arguments[0].element(at: arguments[1], isOptional: name == "_[?_]")
        }
      }
    }
    addFunction("@in", [.first, .list(.first)], .bool, cost: { $0[1] }) {
      .bool($0.listItems(1).contains(where: $0[0].equals))
    }
    let keyCost: Overload.ValueCost = { ($0[0].size / 100).rounded(.down) }
    addFunction("@in", [.first, .map(.first, .second)], .bool, runtimeCost: keyCost) {
      .bool($0.mapValue(1)[$0[0]] != nil)
    }
    for name in ["size", ".size"] {
      // The Kubernetes estimate is 1, regardless of the string's length.
      addFunction(name, [.string], .int, runtimeCost: { ($0[0].size / 1000).rounded(.down) }) {
        .int(Int64($0.bytesValue(0).scalarCount))
      }
      addFunction(name, [.bytes], .int) { .int(Int64($0.bytesValue(0).count)) }
      addFunction(name, [.list(.first)], .int) { .int(Int64($0.listItems(0).count)) }
      addFunction(name, [.map(.first, .second)], .int) { .int(Int64($0.mapValue(0).entries.count)) }
    }
  }
}

extension Value {
  /// Returns a list item or a map value. For an optional value, or with `isOptional`, the result is
  /// optional and a missing element is not an error.
  func element(at key: Value, isOptional: Bool) throws(CELRuntimeError) -> Value {
    let found: Value?
    switch self {
    case .optional(let wrapped): return try wrapped?.element(at: key, isOptional: true) ?? self
    case .map(let map): found = map[key]
    case .list(let list):
      guard let index = key.integerValue else {
        throw .failed("unsupported index type '\(key.typeName)' in list")
      }
      found = (0..<Int128(list.items.count)).contains(index) ? list.items[Int(index)] : nil
      if found == nil, !isOptional { throw .failed("index out of bounds: \(index)") }
    default: found = nil
    }
    if isOptional { return .optional(found) }
    guard let found else { throw .failed("no such key: \(key.plainText)") }
    return found
  }
}
