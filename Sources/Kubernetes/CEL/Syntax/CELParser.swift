/// Parses tokens into a syntax tree, according to the CEL grammar.
struct CELParser {
  typealias Issue = CompileError.Issue

  private let tokens: [CELToken]
  private var position = 0
  private var depth = 0

  /// The maximum height of the syntax tree, because all later phases recurse over it.
  private static let heightMax = 100
  /// The binary operators, from lowest to highest precedence.
  private static let precedenceLevels = [
    ["||"], ["&&"], ["<", "<=", ">", ">=", "==", "!=", "in"], ["+", "-"], ["*", "/", "%"],
  ]
  private static let reservedWords: Set = [
    "as", "break", "const", "continue", "else", "for", "function", "if", "import", "let", "loop",
    "package", "namespace", "return", "var", "void", "while",
  ]

  init(_ tokens: [CELToken]) {
    self.tokens = tokens
  }

  mutating func parse() throws(Issue) -> SyntaxNode {
    let root = try parseExpression()
    guard case .end = tokens[position].kind else { throw unexpectedTokenError("an operator") }
    return root
  }

  private mutating func parseExpression() throws(Issue) -> SyntaxNode {
    depth += 1
    defer { depth -= 1 }
    guard depth <= Self.heightMax else { throw recursionLimitError(at: offset) }
    let condition = try parseBinary(from: 0)
    let tokenOffset = offset
    guard consume("?") else { return condition }
    let first = try parseBinary(from: 0)
    try expect(":")
    return try makeNode(
      .call("_?_:_", target: nil, [condition, first, try parseExpression()]), at: tokenOffset)
  }

  /// Parses operators of the given precedence level and higher. A chain of `&&` or `||` is one
  /// call, so its length does not count as depth.
  private mutating func parseBinary(from lowest: Int) throws(Issue) -> SyntaxNode {
    var left = try parseUnary()
    while case .symbol(let symbol) = tokens[position].kind,
      let level = Self.precedenceLevels.firstIndex(where: { $0.contains(symbol) }), level >= lowest
    {
      let tokenOffset = offset
      position += 1
      var operands = [left, try parseBinary(from: level + 1)]
      while level < 2, consume(symbol) { operands.append(try parseBinary(from: level + 1)) }
      left = try makeNode(
        .call(symbol == "in" ? "@in" : "_\(symbol)_", target: nil, operands), at: tokenOffset)
    }
    return left
  }

  private mutating func parseUnary() throws(Issue) -> SyntaxNode {
    let start = offset
    guard case .symbol(let symbol) = tokens[position].kind, symbol == "!" || symbol == "-" else {
      return try parseMemberAccess(of: try parsePrimary())
    }
    var count = 0
    while consume(symbol) { count += 1 }
    if symbol == "-", count == 1, case .integer(let number) = tokens[position].kind {
      position += 1
      return try parseMemberAccess(of: try makeIntegerLiteral(-Int128(number), at: start))
    }
    let operand = try parseMemberAccess(of: try parsePrimary())
    return count.isMultiple(of: 2)
      ? operand : try makeNode(.call(symbol + "_", target: nil, [operand]), at: start)
  }

  private mutating func parseMemberAccess(of first: SyntaxNode) throws(Issue) -> SyntaxNode {
    var operand = first
    while true {
      let tokenOffset = offset
      if consume("[") {
        let name = consume("?") ? "_[?_]" : "_[_]"
        operand = try makeNode(
          .call(name, target: nil, [operand, try parseExpression()]), at: tokenOffset)
        try expect("]")
      } else if consume(".") {
        if case .end = tokens[position].kind {
          throw Issue("Syntax error: no viable alternative at input '.'", at: offset)
        }
        let (isOptional, name) = (consume("?"), try parseName())
        let bracket = offset
        operand =
          !isOptional && consume("(")
          ? try makeNode(.call(name, target: operand, try parseArguments()), at: bracket)
          : try makeNode(.field(operand, name, isOptional: isOptional), at: tokenOffset)
      } else if case .symbol("{") = tokens[position].kind, let type = operand.dottedName {
        position += 1
        operand = try parseStructure(type, at: tokenOffset)
      } else {
        return operand
      }
    }
  }

  private mutating func parsePrimary() throws(Issue) -> SyntaxNode {
    let start = offset
    if consume("(") {
      let inner = try parseExpression()
      try expect(")")
      return inner
    }
    if consume("[") { return try parseList(at: start) }
    if consume("{") { return try parseMap(at: start) }
    switch tokens[position].kind {
    case .literal(let value):
      position += 1
      return SyntaxNode(.literal(value), at: start)
    case .integer(let number):
      position += 1
      return try makeIntegerLiteral(Int128(number), at: start)
    case .name, .symbol("."):
      _ = consume(".")
      let name = try parseName()
      guard !Self.reservedWords.contains(name) else {
        throw Issue("reserved identifier: \(name)", at: start)
      }
      let bracket = offset
      return consume("(")
        ? try makeNode(.call(name, target: nil, try parseArguments()), at: bracket)
        : SyntaxNode(.name(name), at: start)
    case .symbol, .end: throw unexpectedTokenError("a value")
    }
  }

  private mutating func parseArguments() throws(Issue) -> [SyntaxNode] {
    if consume(")") { return [] }
    var arguments = [try parseExpression()]
    while consume(",") { arguments.append(try parseExpression()) }
    try expect(")")
    return arguments
  }

  private mutating func parseList(at start: Int) throws(Issue) -> SyntaxNode {
    var items: [SyntaxNode.Element] = []
    while try advanceToNextElement(before: "]", isFirst: items.isEmpty) {
      let isOptional = consume("?")
      items.append(.init(value: try parseExpression(), isOptional: isOptional))
    }
    return try makeNode(.list(items), at: start)
  }

  private mutating func parseMap(at start: Int) throws(Issue) -> SyntaxNode {
    var entries: [(key: SyntaxNode, SyntaxNode.Element)] = []
    while try advanceToNextElement(before: "}", isFirst: entries.isEmpty) {
      let (isOptional, key) = (consume("?"), try parseExpression())
      try expect(":")
      entries.append((key, .init(value: try parseExpression(), isOptional: isOptional)))
    }
    return try makeNode(.map(entries), at: start)
  }

  private mutating func parseStructure(_ type: String, at start: Int) throws(Issue) -> SyntaxNode {
    var fields: [(key: SyntaxNode, SyntaxNode.Element)] = []
    while try advanceToNextElement(before: "}", isFirst: fields.isEmpty) {
      let (isOptional, tokenOffset) = (consume("?"), offset)
      let key = SyntaxNode(.literal(Value(try parseName())), at: tokenOffset)
      try expect(":")
      fields.append((key, .init(value: try parseExpression(), isOptional: isOptional)))
    }
    return try makeNode(.structure(type, fields), at: start)
  }

  /// Consumes a comma or the closing bracket, and returns whether an element follows. A trailing
  /// comma is allowed.
  private mutating func advanceToNextElement(before bracket: String, isFirst: Bool) throws(Issue)
    -> Bool
  {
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
    guard consume(symbol) else { throw unexpectedTokenError("'\(symbol)'") }
  }

  private mutating func parseName() throws(Issue) -> String {
    guard case .name(let name) = tokens[position].kind else { throw unexpectedTokenError("a name") }
    position += 1
    return name
  }

  private func makeIntegerLiteral(_ number: Int128, at offset: Int) throws(Issue) -> SyntaxNode {
    guard let number = Int64(exactly: number) else {
      throw Issue("invalid int literal", at: offset)
    }
    return SyntaxNode(.literal(.int(number)), at: offset)
  }

  private func makeNode(_ form: SyntaxNode.ExpressionKind, at offset: Int) throws(Issue)
    -> SyntaxNode
  {
    let node = SyntaxNode(form, at: offset)
    guard node.height <= Self.heightMax else { throw recursionLimitError(at: offset) }
    return node
  }

  private func recursionLimitError(at offset: Int) -> Issue {
    Issue("expression recursion limit exceeded: \(Self.heightMax)", at: offset)
  }

  private func unexpectedTokenError(_ expected: String) -> Issue {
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
