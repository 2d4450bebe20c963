extension CELEvaluator {
  mutating func evaluateLoop(_ loop: TypedNode.Comprehension) throws(CELRuntimeError) -> Value {
    let range = try value(of: loop.range)
    let outer = locals.count
    locals += Array(repeating: .null, count: loop.variableCount)
    defer { locals.removeLast(loop.variableCount) }
    switch (loop.kind, range) {
    case (.mapOptional, .optional(let wrapped)), (.flatMapOptional, .optional(let wrapped)):
      guard let wrapped else { return range }
      locals[outer] = wrapped
      let result = try value(of: loop.body)
      return loop.kind == .mapOptional ? .optional(result) : result
    case (.mapOptional, _), (.flatMapOptional, _): throw .noOverload
    case (_, .list(let list)):
      return try evaluateIterations(loop, iterations: list.items.count, from: outer) {
        (loop.variableCount == 1 ? list.items[$0] : .int(Int64($0)), list.items[$0])
      }
    case (_, .map(let map)):
      return try evaluateIterations(loop, iterations: map.entries.count, from: outer) {
        map.entries[$0]
      }
    default: throw .noOverload
    }
  }

  /// Runs a comprehension. `variables` returns the loop variables of an iteration, which are stored
  /// in `locals` starting at `slot`.
  private mutating func evaluateIterations(
    _ loop: TypedNode.Comprehension, iterations: Int, from slot: Int,
    _ variables: (Int) -> (key: Value, value: Value)
  ) throws(CELRuntimeError) -> Value {
    var logicalResult = ShortCircuitAccumulator(shortCircuit: loop.kind == .exists)
    var items: [Value] = []
    var map = ValueMap()
    for iteration in 0..<iterations {
      try chargeCost(EvaluationCost.iteration)
      let (first, second) = variables(iteration)
      locals[slot] = first
      if loop.variableCount == 2 { locals[slot + 1] = second }
      if let filter = loop.filter, try !boolValue(of: filter) { continue }
      switch loop.kind {
      case .all, .exists:
        if try logicalResult.isDecidedAfterCombining(by: boolResult(of: loop.body)) {
          return try logicalResult.value()
        }
      case .existsOne, .filter: if try boolValue(of: loop.body) { items.append(first) }
      case .toList, .mapOptional, .flatMapOptional: items.append(try value(of: loop.body))
      case .toMap: try insert(try value(of: loop.body), at: first, into: &map)
      case .toEntries:
        guard case .map(let part) = try value(of: loop.body) else { throw .noOverload }
        try chargeCost(Double(part.entries.count))
        for (key, value) in part.entries { try insert(value, at: key, into: &map) }
      }
    }
    return switch loop.kind {
    case .all, .exists: try logicalResult.value()
    case .existsOne: .bool(items.count == 1)
    case .filter, .toList, .mapOptional, .flatMapOptional: Value(items)
    case .toMap, .toEntries: .map(map)
    }
  }
}
