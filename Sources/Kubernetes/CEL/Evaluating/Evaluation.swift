/// One run of an expression. Each step is paid before it is taken, so the budget bounds time and
/// memory.
struct Evaluation {
  private let variables: [String: Value]
  private(set) var budget: UInt64
  /// The values of the loops' variables, the outermost first.
  var locals: [Value] = []

  init(variables: [String: Value], budget: UInt64) {
    self.variables = variables
    self.budget = budget
  }

  mutating func pay(_ cost: Double) throws(EvaluationError) {
    guard let whole = UInt64(exactly: cost.rounded(.up)), whole <= budget else {
      budget = 0
      throw .overBudget
    }
    budget -= whole
  }

  /// Comparing, printing and releasing a value are recursive. `dyn` hides depth from the checker.
  private static let depthMax = 300

  mutating func value(of term: Term) throws(EvaluationError) -> Value {
    let value = try uncheckedValue(of: term)
    guard value.depth <= Self.depthMax else {
      throw .failed("value is nested deeper than \(Self.depthMax) levels")
    }
    return value
  }

  private mutating func uncheckedValue(of term: Term) throws(EvaluationError) -> Value {
    switch term.form {
    case .constant(let value): return value
    case .variable(let name):
      try pay(Cost.reading)
      guard let value = variables[name] else { throw .failed("no such attribute(s): \(name)") }
      return value
    case .local(let index):
      try pay(Cost.reading)
      return locals[index]
    case .field(let operand, let key, let use):
      return try field(key, of: try value(of: operand), use)
    case .call(let overloads, let operands): return try call(overloads, operands)
    case .logic(let decider, let operands):
      var verdict = Verdict(decidedBy: decider)
      for operand in operands where try verdict.isDecided(by: outcome(of: operand)) { break }
      return try verdict.value()
    case .condition(let test, let first, let second):
      return try value(of: try truth(of: test) ? first : second)
    case .fallback(let first, let second, let unwraps):
      guard case .optional(let held) = try value(of: first) else { throw .noOverload }
      guard let held else { return try value(of: second) }
      return unwraps ? held : .optional(held)
    case .list(let elements): return try list(elements)
    case .map(let entries): return try map(entries)
    case .loop(let loop): return try run(loop)
    }
  }

  mutating func truth(of term: Term) throws(EvaluationError) -> Bool {
    guard case .bool(let truth) = try value(of: term) else { throw .noOverload }
    return truth
  }

  mutating func outcome(of term: Term) -> Result<Bool, EvaluationError> {
    do {
      return .success(try truth(of: term))
    } catch {
      return .failure(error)
    }
  }

  private mutating func field(_ key: Value, of holder: Value, _ use: Term.FieldUse)
    throws(EvaluationError) -> Value
  {
    guard use == .presence else {
      try pay(Cost.reading)
      return try holder.element(at: key, isOptional: use == .optional)
    }
    guard case .optional(.some) = try holder.element(at: key, isOptional: true) else {
      return .bool(false)
    }
    return .bool(true)
  }

  private mutating func call(_ overloads: [Overload], _ operands: [Term]) throws(EvaluationError)
    -> Value
  {
    var arguments: [Value] = []
    for operand in operands { arguments.append(try value(of: operand)) }
    guard
      let overload = overloads.first(where: {
        zip($0.parameters, arguments).allSatisfy { $0.admits($1) }
      })
    else {
      throw .noOverload
    }
    let extents = arguments.map(\.extent)
    try pay(max(1, overload.cost(extents) + (overload.furtherCost?(arguments) ?? 0)))
    return try overload.body(Arguments(values: arguments))
  }

  private mutating func list(_ elements: [Term.Element]) throws(EvaluationError) -> Value {
    try pay(Cost.newList + Cost.ofPass(over: Double(elements.count)))
    var items: [Value] = []
    for element in elements {
      if let item = try value(of: element) { items.append(item) }
    }
    return Value(items)
  }

  private mutating func map(_ entries: [(key: Term, Term.Element)]) throws(EvaluationError) -> Value
  {
    try pay(Cost.newMap + Cost.ofPass(over: Double(entries.count)))
    var map = ValueMap()
    for (key, element) in entries {
      let key = try value(of: key)
      if let item = try value(of: element) { try insert(item, at: key, into: &map) }
    }
    return .map(map)
  }

  mutating func insert(_ item: Value, at key: Value, into map: inout ValueMap)
    throws(EvaluationError)
  {
    // A long key has to be hashed.
    try pay(key.extentAsPart - 1)
    try map.insert(item, at: key)
  }

  private mutating func value(of element: Term.Element) throws(EvaluationError) -> Value? {
    let value = try value(of: element.value)
    guard element.isOptional else { return value }
    guard case .optional(let held) = value else { throw .noOverload }
    return held
  }
}

/// The outcome of `&&`, `||`, `all` or `exists`. An operand that decides counts before any error.
struct Verdict {
  private let decider: Bool
  private var outcome: Result<Bool, EvaluationError>

  init(decidedBy decider: Bool) {
    self.decider = decider
    outcome = .success(!decider)
  }

  /// Throws only where the budget is spent.
  mutating func isDecided(by operand: Result<Bool, EvaluationError>) throws(EvaluationError) -> Bool
  {
    if operand == .failure(.overBudget) { throw .overBudget }
    if operand == .success(decider) || outcome == .success(!decider) { outcome = operand }
    return outcome == .success(decider)
  }

  func value() throws(EvaluationError) -> Value { .bool(try outcome.get()) }
}
