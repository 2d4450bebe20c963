/// Evaluates one expression. The cost of each operation is subtracted from the budget before it
/// runs, so the budget limits time and memory.
struct CELEvaluator {
  private let variables: [String: Value]
  private(set) var budget: UInt64
  /// The values of the loop variables, outermost first.
  var locals: [Value] = []

  init(variables: [String: Value], budget: UInt64) {
    self.variables = variables
    self.budget = budget
  }

  mutating func chargeCost(_ cost: Double) throws(CELRuntimeError) {
    guard let rounded = UInt64(exactly: cost.rounded(.up)), rounded <= budget else {
      budget = 0
      throw .overBudget
    }
    budget -= rounded
  }

  /// The maximum nesting depth of a value, because comparing, printing and releasing a value are
  /// recursive. It is enforced at run time, because `dyn` hides depth from the checker.
  private static let depthMax = 300

  mutating func value(of term: TypedNode) throws(CELRuntimeError) -> Value {
    let value = try computeValue(of: term)
    guard value.depth <= Self.depthMax else {
      throw .failed("value is nested deeper than \(Self.depthMax) levels")
    }
    return value
  }

  private mutating func computeValue(of term: TypedNode) throws(CELRuntimeError) -> Value {
    switch term.expressionKind {
    case .constant(let value): return value
    case .variable(let name):
      try chargeCost(EvaluationCost.lookup)
      guard let value = variables[name] else { throw .failed("no such attribute(s): \(name)") }
      return value
    case .local(let index):
      try chargeCost(EvaluationCost.lookup)
      return locals[index]
    case .field(let operand, let key, let use):
      return try selectField(key, of: try value(of: operand), use)
    case .call(let overloads, let operands): return try evaluateCall(overloads, operands)
    case .logic(let shortCircuit, let operands):
      var logicalResult = ShortCircuitAccumulator(shortCircuit: shortCircuit)
      for operand in operands
      where try logicalResult.isDecidedAfterCombining(by: boolResult(of: operand)) {
        break
      }
      return try logicalResult.value()
    case .condition(let test, let first, let second):
      return try value(of: try boolValue(of: test) ? first : second)
    case .fallback(let first, let second, let unwraps):
      guard case .optional(let wrapped) = try value(of: first) else { throw .noOverload }
      guard let wrapped else { return try value(of: second) }
      return unwraps ? wrapped : .optional(wrapped)
    case .list(let elements): return try evaluateList(elements)
    case .map(let entries): return try evaluateMap(entries)
    case .loop(let loop): return try evaluateLoop(loop)
    }
  }

  mutating func boolValue(of term: TypedNode) throws(CELRuntimeError) -> Bool {
    guard case .bool(let boolValue) = try value(of: term) else { throw .noOverload }
    return boolValue
  }

  mutating func boolResult(of term: TypedNode) -> Result<Bool, CELRuntimeError> {
    do { return .success(try boolValue(of: term)) } catch { return .failure(error) }
  }

  private mutating func selectField(
    _ key: Value, of container: Value, _ use: TypedNode.FieldAccessKind
  ) throws(CELRuntimeError) -> Value {
    guard use == .presence else {
      try chargeCost(EvaluationCost.lookup)
      return try container.element(at: key, isOptional: use == .optional)
    }
    guard case .optional(.some) = try container.element(at: key, isOptional: true) else {
      return .bool(false)
    }
    return .bool(true)
  }

  private mutating func evaluateCall(_ overloads: [Overload], _ operands: [TypedNode])
    throws(CELRuntimeError) -> Value
  {
    var arguments: [Value] = []
    for operand in operands { arguments.append(try value(of: operand)) }
    let overload = overloads.first {
      zip($0.parameters, arguments).allSatisfy { $0.matchesValue($1) }
    }
    guard let overload else { throw .noOverload }
    let sizes = arguments.map(\.size)
    try chargeCost(max(1, overload.cost(sizes) + (overload.runtimeCost?(arguments) ?? 0)))
    return try overload.body(FunctionArguments(values: arguments))
  }

  private mutating func evaluateList(_ elements: [TypedNode.Element]) throws(CELRuntimeError)
    -> Value
  {
    try chargeCost(
      EvaluationCost.newList + EvaluationCost.ofTraversal(over: Double(elements.count)))
    var items: [Value] = []
    for element in elements {
      if let item = try value(of: element) { items.append(item) }
    }
    return Value(items)
  }

  private mutating func evaluateMap(_ entries: [(key: TypedNode, TypedNode.Element)])
    throws(CELRuntimeError) -> Value
  {
    try chargeCost(EvaluationCost.newMap + EvaluationCost.ofTraversal(over: Double(entries.count)))
    var map = ValueMap()
    for (key, element) in entries {
      let key = try value(of: key)
      if let item = try value(of: element) { try insert(item, at: key, into: &map) }
    }
    return .map(map)
  }

  mutating func insert(_ item: Value, at key: Value, into map: inout ValueMap)
    throws(CELRuntimeError)
  {
    // Charge for the key's size, because a long key has to be hashed.
    try chargeCost(key.sizeAsElement - 1)
    try map.insert(item, at: key)
  }

  private mutating func value(of element: TypedNode.Element) throws(CELRuntimeError) -> Value? {
    let value = try value(of: element.value)
    guard element.isOptional else { return value }
    guard case .optional(let wrapped) = value else { throw .noOverload }
    return wrapped
  }
}

/// The result of `&&`, `||`, `all` or `exists`. A short-circuiting operand takes precedence over
/// any error.
struct ShortCircuitAccumulator {
  private let shortCircuit: Bool
  private var outcome: Result<Bool, CELRuntimeError>

  init(shortCircuit: Bool) {
    self.shortCircuit = shortCircuit
    outcome = .success(!shortCircuit)
  }

  /// Adds an operand, and returns whether the result is final. Throws only if the budget is
  /// exhausted.
  mutating func isDecidedAfterCombining(by operand: Result<Bool, CELRuntimeError>)
    throws(CELRuntimeError)
    -> Bool
  {
    if operand == .failure(.overBudget) { throw .overBudget }
    if operand == .success(shortCircuit) || outcome == .success(!shortCircuit) { outcome = operand }
    return outcome == .success(shortCircuit)
  }

  func value() throws(CELRuntimeError) -> Value { .bool(try outcome.get()) }
}
