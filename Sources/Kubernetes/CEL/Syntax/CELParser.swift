/// Parses tokens into a syntax tree, according to the CEL grammar.
struct CELParser {
  typealias Issue = CompileError.Issue

  private let tokens: [CELToken]
  private var position = 0
  private var depth = 0

  /// The maximum tree height. It is needed because all later phases recurse over the tree.
  private static let heightMax = 100
  /// The binary operators, from lowest to highest precedence.
  private static let precedenceLevels = [
    ["||"], ["&&"], ["<", "<=", ">", ">=", "==", "!=", "in"], ["+", "-"], ["*", "/", "%"],
  ]
  private static let reservedWords: Set = [
    "as", "break", "const", "continue", "else", "for", "function", "if", "import", "let", "loop",
    "package",
    "namespace", "return", "var", "void", "while",
  ]

  init(_ tokens: [CELToken]) {
    self.tokens = tokens
  }

  mutating func parse() throws(Issue) -> Syntax {
    let root = try expression()
    guard case .end = tokens[position].kind else { throw unexpected("an operator") }
    return root
  }

  private mutating func expression() throws(Issue) -> Syntax {
    depth += 1
    defer { depth -= 1 }
    guard depth <= Self.heightMax else { throw tooDeep(at: offset) }
    let condition = try binary(from: 0)
    let tokenOffset = offset
    guard consume("?") else { return condition }
    let first = try binary(from: 0)
    try expect(":")
    return try node(
      .call("_?_:_", target: nil, [condition, first, try expression()]), at: tokenOffset)
  }

  /// Parses operators of the given precedence level and higher. A chain of `&&` or `||` is one
  /// call, so its length does not count as depth.
  private mutating func binary(from lowest: Int) throws(Issue) -> Syntax {
    var left = try unary()
    while case .symbol(let symbol) = tokens[position].kind,
      let level = Self.precedenceLevels.firstIndex(where: { $0.contains(symbol) }),
      level >= lowest
    {
      let tokenOffset = offset
      position += 1
      var operands = [left, try binary(from: level + 1)]
      while level < 2, consume(symbol) { operands.append(try binary(from: level + 1)) }
      left = try node(
        .call(symbol == "in" ? "@in" : "_\(symbol)_", target: nil, operands), at: tokenOffset)
    }
    return left
  }

  private mutating func unary() throws(Issue) -> Syntax {
    let start = offset
    guard case .symbol(let symbol) = tokens[position].kind, symbol == "!" || symbol == "-" else {
      return try member(of: try primary())
    }
    var count = 0
    while consume(symbol) { count += 1 }
    if symbol == "-", count == 1, case .integer(let number) = tokens[position].kind {
      position += 1
      return try member(of: try integer(-Int128(number), at: start))
    }
    let operand = try member(of: try primary())
    return count.isMultiple(of: 2)
      ? operand : try node(.call(symbol + "_", target: nil, [operand]), at: start)
  }

  private mutating func member(of first: Syntax) throws(Issue) -> Syntax {
    var operand = first
    while true {
      let tokenOffset = offset
      if consume("[") {
        let name = consume("?") ? "_[?_]" : "_[_]"
        operand = try node(.call(name, target: nil, [operand, try expression()]), at: tokenOffset)
        try expect("]")
      } else if consume(".") {
        if case .end = tokens[position].kind {
          throw Issue("Syntax error: no viable alternative at input '.'", at: offset)
        }
        let (isOptional, name) = (consume("?"), try name())
        let bracket = offset
        operand =
          !isOptional && consume("(")
          ? try node(.call(name, target: operand, try arguments()), at: bracket)
          : try node(.field(operand, name, isOptional: isOptional), at: tokenOffset)
      } else if case .symbol("{") = tokens[position].kind, let type = operand.dottedName {
        position += 1
        operand = try structure(type, at: tokenOffset)
      } else {
        return operand
      }
    }
  }

  private mutating func primary() throws(Issue) -> Syntax {
    let start = offset
    if consume("(") {
      let inner = try expression()
      try expect(")")
      return inner
    }
    if consume("[") { return try list(at: start) }
    if consume("{") { return try map(at: start) }
    switch tokens[position].kind {
    case .literal(let value):
      position += 1
      return Syntax(.literal(value), at: start)
    case .integer(let number):
      position += 1
      return try integer(Int128(number), at: start)
    case .name, .symbol("."):
      _ = consume(".")
      let name = try name()
      guard !Self.reservedWords.contains(name) else {
        throw Issue("reserved identifier: \(name)", at: start)
      }
      let bracket = offset
      return consume("(")
        ? try node(.call(name, target: nil, try arguments()), at: bracket)
        : Syntax(.name(name), at: start)
    case .symbol, .end: throw unexpected("a value")
    }
  }

  private mutating func arguments() throws(Issue) -> [Syntax] {
    if consume(")") { return [] }
    var arguments = [try expression()]
    while consume(",") { arguments.append(try expression()) }
    try expect(")")
    return arguments
  }

  private mutating func list(at start: Int) throws(Issue) -> Syntax {
    var items: [Syntax.Element] = []
    while try hasElement(before: "]", isFirst: items.isEmpty) {
      let isOptional = consume("?")
      items.append(.init(value: try expression(), isOptional: isOptional))
    }
    return try node(.list(items), at: start)
  }

  private mutating func map(at start: Int) throws(Issue) -> Syntax {
    var entries: [(key: Syntax, Syntax.Element)] = []
    while try hasElement(before: "}", isFirst: entries.isEmpty) {
      let (isOptional, key) = (consume("?"), try expression())
      try expect(":")
      entries.append((key, .init(value: try expression(), isOptional: isOptional)))
    }
    return try node(.map(entries), at: start)
  }

  private mutating func structure(_ type: String, at start: Int) throws(Issue) -> Syntax {
    var fields: [(key: Syntax, Syntax.Element)] = []
    while try hasElement(before: "}", isFirst: fields.isEmpty) {
      let (isOptional, tokenOffset) = (consume("?"), offset)
      let key = Syntax(.literal(Value(try name())), at: tokenOffset)
      try expect(":")
      fields.append((key, .init(value: try expression(), isOptional: isOptional)))
    }
    return try node(.structure(type, fields), at: start)
  }

  /// Consumes a comma or the closing bracket, and returns whether an element follows. A trailing
  /// comma is allowed.
  private mutating func hasElement(before bracket: String, isFirst: Bool) throws(Issue) -> Bool {
    if isFirst || consume(",") { return !consume(bracket) }
    try expect(bracket)
    return false
  }

  // MARK: - Tokens

  private var offset: Int { tokens[position].offset }

  private mutating func consume(_ symbol: String) -> Bool {
    guard case .symbol(symbol) = tokens[position].kind else { return false }
    position += 1
    return true
  }

  private mutating func expect(_ symbol: String) throws(Issue) {
    guard consume(symbol) else { throw unexpected("'\(symbol)'") }
  }

  private mutating func name() throws(Issue) -> String {
    guard case .name(let name) = tokens[position].kind else { throw unexpected("a name") }
    position += 1
    return name
  }

  private func integer(_ number: Int128, at offset: Int) throws(Issue) -> Syntax {
    guard let number = Int64(exactly: number) else {
      throw Issue("invalid int literal", at: offset)
    }
    return Syntax(.literal(.int(number)), at: offset)
  }

  private func node(_ form: Syntax.Form, at offset: Int) throws(Issue) -> Syntax {
    let node = Syntax(form, at: offset)
    guard node.height <= Self.heightMax else { throw tooDeep(at: offset) }
    return node
  }

  private func tooDeep(at offset: Int) -> Issue {
    Issue("expression recursion limit exceeded: \(Self.heightMax)", at: offset)
  }

  private func unexpected(_ expected: String) -> Issue {
    let found =
      switch tokens[position].kind {
      case .name(let text), .symbol(let text): text
      case .integer(let number): "\(number)"
      case .literal(let value): value.plainText
      case .end: "<EOF>"
      }
    return Issue("Syntax error: mismatched input '\(found)' expecting \(expected)", at: offset)
  }
}
