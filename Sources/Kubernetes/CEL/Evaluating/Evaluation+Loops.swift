extension Evaluation {
  mutating func run(_ loop: Term.Loop) throws(EvaluationError) -> Value {
    let range = try value(of: loop.range)
    let outer = locals.count
    locals += Array(repeating: .null, count: loop.variableCount)
    defer { locals.removeLast(loop.variableCount) }
    switch (loop.kind, range) {
    case (.mapOptional, .optional(let held)), (.flatMapOptional, .optional(let held)):
      guard let held else { return range }
      locals[outer] = held
      let result = try value(of: loop.body)
      return loop.kind == .mapOptional ? .optional(result) : result
    case (.mapOptional, _), (.flatMapOptional, _): throw .noOverload
    case (_, .list(let list)):
      return try run(loop, rounds: list.items.count, from: outer) {
        (loop.variableCount == 1 ? list.items[$0] : .int(Int64($0)), list.items[$0])
      }
    case (_, .map(let map)):
      return try run(loop, rounds: map.entries.count, from: outer) { map.entries[$0] }
    default: throw .noOverload
    }
  }

  /// `variables` gives the values of a round's variables, which stand in `locals` from `slot` on.
  private mutating func run(
    _ loop: Term.Loop, rounds: Int, from slot: Int, _ variables: (Int) -> (key: Value, value: Value)
  ) throws(EvaluationError) -> Value {
    var verdict = Verdict(decidedBy: loop.kind == .exists)
    var items: [Value] = []
    var map = ValueMap()
    for round in 0..<rounds {
      try pay(Cost.round)
      let (first, second) = variables(round)
      locals[slot] = first
      if loop.variableCount == 2 { locals[slot + 1] = second }
      if let filter = loop.filter, try !truth(of: filter) { continue }
      switch loop.kind {
      case .all, .exists:
        if try verdict.isDecided(by: outcome(of: loop.body)) { return try verdict.value() }
      case .existsOne, .filter: if try truth(of: loop.body) { items.append(first) }
      case .toList, .mapOptional, .flatMapOptional: items.append(try value(of: loop.body))
      case .toMap: try insert(try value(of: loop.body), at: first, into: &map)
      case .toEntries:
        guard case .map(let part) = try value(of: loop.body) else { throw .noOverload }
        try pay(Double(part.entries.count))
        for (key, value) in part.entries { try insert(value, at: key, into: &map) }
      }
    }
    return switch loop.kind {
    case .all, .exists: try verdict.value()
    case .existsOne: .bool(items.count == 1)
    case .filter, .toList, .mapOptional, .flatMapOptional: Value(items)
    case .toMap, .toEntries: .map(map)
    }
  }
}
