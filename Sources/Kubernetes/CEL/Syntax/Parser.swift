/// Makes a tree of tokens, by the grammar of CEL's definition.
struct Parser {
  typealias Fault = CompileError.Fault

  private let tokens: [Token]
  private var position = 0
  private var depth = 0

  /// All later steps recurse over the tree.
  private static let heightMax = 100
  /// Binary operators, from those that bind least.
  private static let levels = [
    ["||"], ["&&"], ["<", "<=", ">", ">=", "==", "!=", "in"], ["+", "-"], ["*", "/", "%"],
  ]
  private static let reservedWords: Set = [
    "as", "break", "const", "continue", "else", "for", "function", "if", "import", "let", "loop",
    "package",
    "namespace", "return", "var", "void", "while",
  ]

  init(_ tokens: [Token]) {
    self.tokens = tokens
  }

  mutating func parse() throws(Fault) -> Syntax {
    let whole = try expression()
    guard case .end = tokens[position].kind else { throw unexpected("an operator") }
    return whole
  }

  private mutating func expression() throws(Fault) -> Syntax {
    depth += 1
    defer { depth -= 1 }
    guard depth <= Self.heightMax else { throw tooDeep(at: offset) }
    let condition = try binary(from: 0)
    let mark = offset
    guard take("?") else { return condition }
    let first = try binary(from: 0)
    try expect(":")
    return try node(.call("_?_:_", target: nil, [condition, first, try expression()]), at: mark)
  }

  /// Reads operators of that level and those that bind more. A chain of `&&` or `||` is one call,
  /// so its length does not count as depth.
  private mutating func binary(from lowest: Int) throws(Fault) -> Syntax {
    var left = try unary()
    while case .symbol(let symbol) = tokens[position].kind,
      let level = Self.levels.firstIndex(where: { $0.contains(symbol) }),
      level >= lowest
    {
      let mark = offset
      position += 1
      var operands = [left, try binary(from: level + 1)]
      while level < 2, take(symbol) { operands.append(try binary(from: level + 1)) }
      left = try node(
        .call(symbol == "in" ? "@in" : "_\(symbol)_", target: nil, operands), at: mark)
    }
    return left
  }

  private mutating func unary() throws(Fault) -> Syntax {
    let start = offset
    guard case .symbol(let symbol) = tokens[position].kind, symbol == "!" || symbol == "-" else {
      return try member(of: try primary())
    }
    var count = 0
    while take(symbol) { count += 1 }
    if symbol == "-", count == 1, case .integer(let number) = tokens[position].kind {
      position += 1
      return try member(of: try integer(-Int128(number), at: start))
    }
    let operand = try member(of: try primary())
    return count.isMultiple(of: 2)
      ? operand : try node(.call(symbol + "_", target: nil, [operand]), at: start)
  }

  private mutating func member(of first: Syntax) throws(Fault) -> Syntax {
    var operand = first
    while true {
      let mark = offset
      if take("[") {
        let name = take("?") ? "_[?_]" : "_[_]"
        operand = try node(.call(name, target: nil, [operand, try expression()]), at: mark)
        try expect("]")
      } else if take(".") {
        if case .end = tokens[position].kind {
          throw Fault("Syntax error: no viable alternative at input '.'", at: offset)
        }
        let (isOptional, name) = (take("?"), try name())
        let bracket = offset
        operand =
          !isOptional && take("(")
          ? try node(.call(name, target: operand, try arguments()), at: bracket)
          : try node(.field(operand, name, isOptional: isOptional), at: mark)
      } else if case .symbol("{") = tokens[position].kind, let type = operand.dottedName {
        position += 1
        operand = try structure(type, at: mark)
      } else {
        return operand
      }
    }
  }

  private mutating func primary() throws(Fault) -> Syntax {
    let start = offset
    if take("(") {
      let inner = try expression()
      try expect(")")
      return inner
    }
    if take("[") { return try list(at: start) }
    if take("{") { return try map(at: start) }
    switch tokens[position].kind {
    case .literal(let value):
      position += 1
      return Syntax(.literal(value), at: start)
    case .integer(let number):
      position += 1
      return try integer(Int128(number), at: start)
    case .name, .symbol("."):
      _ = take(".")
      let name = try name()
      guard !Self.reservedWords.contains(name) else {
        throw Fault("reserved identifier: \(name)", at: start)
      }
      let bracket = offset
      return take("(")
        ? try node(.call(name, target: nil, try arguments()), at: bracket)
        : Syntax(.name(name), at: start)
    case .symbol, .end: throw unexpected("a value")
    }
  }

  private mutating func arguments() throws(Fault) -> [Syntax] {
    if take(")") { return [] }
    var arguments = [try expression()]
    while take(",") { arguments.append(try expression()) }
    try expect(")")
    return arguments
  }

  private mutating func list(at start: Int) throws(Fault) -> Syntax {
    var items: [Syntax.Element] = []
    while try hasElement(before: "]", isFirst: items.isEmpty) {
      let isOptional = take("?")
      items.append(.init(value: try expression(), isOptional: isOptional))
    }
    return try node(.list(items), at: start)
  }

  private mutating func map(at start: Int) throws(Fault) -> Syntax {
    var entries: [(key: Syntax, Syntax.Element)] = []
    while try hasElement(before: "}", isFirst: entries.isEmpty) {
      let (isOptional, key) = (take("?"), try expression())
      try expect(":")
      entries.append((key, .init(value: try expression(), isOptional: isOptional)))
    }
    return try node(.map(entries), at: start)
  }

  private mutating func structure(_ type: String, at start: Int) throws(Fault) -> Syntax {
    var fields: [(key: Syntax, Syntax.Element)] = []
    while try hasElement(before: "}", isFirst: fields.isEmpty) {
      let (isOptional, mark) = (take("?"), offset)
      let key = Syntax(.literal(Value(try name())), at: mark)
      try expect(":")
      fields.append((key, .init(value: try expression(), isOptional: isOptional)))
    }
    return try node(.structure(type, fields), at: start)
  }

  /// Takes a comma or the closing bracket. A comma may follow the last element.
  private mutating func hasElement(before bracket: String, isFirst: Bool) throws(Fault) -> Bool {
    if isFirst || take(",") { return !take(bracket) }
    try expect(bracket)
    return false
  }

  // MARK: - Tokens

  private var offset: Int { tokens[position].offset }

  private mutating func take(_ symbol: String) -> Bool {
    guard case .symbol(symbol) = tokens[position].kind else { return false }
    position += 1
    return true
  }

  private mutating func expect(_ symbol: String) throws(Fault) {
    guard take(symbol) else { throw unexpected("'\(symbol)'") }
  }

  private mutating func name() throws(Fault) -> String {
    guard case .name(let name) = tokens[position].kind else { throw unexpected("a name") }
    position += 1
    return name
  }

  private func integer(_ number: Int128, at offset: Int) throws(Fault) -> Syntax {
    guard let number = Int64(exactly: number) else {
      throw Fault("invalid int literal", at: offset)
    }
    return Syntax(.literal(.int(number)), at: offset)
  }

  private func node(_ form: Syntax.Form, at offset: Int) throws(Fault) -> Syntax {
    let node = Syntax(form, at: offset)
    guard node.height <= Self.heightMax else { throw tooDeep(at: offset) }
    return node
  }

  private func tooDeep(at offset: Int) -> Fault {
    Fault("expression recursion limit exceeded: \(Self.heightMax)", at: offset)
  }

  private func unexpected(_ expected: String) -> Fault {
    let found =
      switch tokens[position].kind {
      case .name(let text), .symbol(let text): text
      case .integer(let number): "\(number)"
      case .literal(let value): value.plainText
      case .end: "<EOF>"
      }
    return Fault("Syntax error: mismatched input '\(found)' expecting \(expected)", at: offset)
  }
}
