import Base

/// Parses a query by recursive descent, and type-checks each node as it is created.
///
/// In addition to the syntax of Prometheus 2.42, it accepts what version 3 added: quoted names, and
/// numbers and durations used interchangeably.
struct QueryParser {
  private var lexer: QueryLexer
  private(set) var token: QueryToken
  private var nesting = 0
  var patternSize = 0

  struct Node {
    var expression: QueryExpression
    var offset: Int
    var depth = 1
    var isInParentheses = false
  }

  init(_ text: String) throws(ParseError) {
    lexer = QueryLexer(text)
    token = lexer.next()
    guard text.utf8.count <= QueryLimits.textBytesMax else {
      throw makeError("query is longer than \(QueryLimits.textBytesMax) bytes", at: 0)
    }
  }

  mutating func parseQuery() throws(ParseError) -> QueryExpression {
    guard token.kind != .end else { throw makeError("no expression found in input", at: 0) }
    let root = try parseExpression()
    guard token.kind == .end else { throw unexpectedTokenError() }
    return root.expression
  }

  mutating func parseSelector() throws(ParseError) -> [LabelMatcher] {
    guard token.kind == .word || token.text == "{" else { throw unexpectedTokenError() }
    let matchers = try parseMatchers(name: token.kind == .word ? consumeToken() : nil)
    guard token.kind == .end else { throw unexpectedTokenError() }
    return matchers
  }

  /// Reads operands and the operators between them that have at least this precedence.
  mutating func parseExpression(precedence least: Int = 0) throws(ParseError) -> Node {
    nesting += 1
    defer { nesting -= 1 }
    try check(depth: nesting)
    var left = try parseSignedOperand()
    while let kind = BinaryOperation.Kind(token.spelling), kind.precedence >= least {
      left = try parseBinaryOperation(kind, left: left)
    }
    return left
  }

  private mutating func parseSignedOperand() throws(ParseError) -> Node {
    guard token.text == "-" || token.text == "+" else {
      return try parsePostfixModifiers(try parseOperand())
    }
    let sign = consumeToken()
    let operand = try parseExpression(precedence: BinaryOperation.Kind.powerPrecedence)
    let type = operand.expression.type
    guard type == .scalar || type == .vector else {
      throw makeError(
        "unary expression only allowed on expressions of type scalar or instant vector, "
          + "got \"\(type.rawValue)\"", at: sign.offset)
    }
    let signed = sign.text == "-" ? .negation(operand.expression) : operand.expression
    return try makeNode(signed, at: sign.offset, over: [operand])
  }

  private mutating func parseOperand() throws(ParseError) -> Node {
    let offset = token.offset
    switch token.kind {
    case .number(let number):
      return Node(expression: .number(number), offset: consumeToken().offset)
    case .string(let text): return Node(expression: .text(text), offset: consumeToken().offset)
    case .duration:
      return Node(
        expression: .number(try parseDuration(in: "expression").inSeconds), offset: offset)
    case .word:
      let name = consumeToken()
      if let kind = Aggregation.Kind(rawValue: name.spelling),
        ["(", "by", "without"].contains(token.spelling)
      {
        return try parseAggregation(kind, at: offset)
      }
      return token.text == "("
        ? try parseCall(name) : try parseVectorSelector(name: name, at: offset)
    case .sign, .end, .invalid:
      if token.text == "{" { return try parseVectorSelector(name: nil, at: offset) }
      try expect("(")
      var inner = try parseExpression()
      try expect(")")
      (inner.offset, inner.isInParentheses) = (offset, true)
      return inner
    }
  }

  /// Creates a node, and throws if the tree is too deep. A chain of operators increases the depth
  /// even without parentheses.
  func makeNode(_ expression: QueryExpression, at offset: Int, over children: [Node])
    throws(ParseError) -> Node
  {
    let depth = 1 + (children.map(\.depth).max() ?? 0)
    try check(depth: depth)
    return Node(expression: expression, offset: offset, depth: depth)
  }

  private func check(depth: Int) throws(ParseError) {
    guard depth > QueryLimits.depthMax else { return }
    throw makeError(
      "expression is nested more than \(QueryLimits.depthMax) levels deep", at: token.offset)
  }

  // MARK: - Tokens

  @discardableResult mutating func consumeToken() -> QueryToken {
    defer { token = lexer.next() }
    return token
  }

  mutating func consume(_ spelling: String) -> Bool {
    guard token.spelling == spelling else { return false }
    consumeToken()
    return true
  }

  mutating func expect(_ sign: String, in context: String? = nil) throws(ParseError) {
    guard !consume(sign) else { return }
    throw unexpectedTokenError(
      in: context, expected: context == nil ? nil : GoStringFormatting.quoted(sign))
  }

  func unexpectedTokenError(in context: String? = nil, expected: String? = nil) -> ParseError {
    if case .invalid(let reason) = token.kind { return makeError(reason, at: token.offset) }
    var message = "unexpected \(token)"
    if let context { message += " in \(context)" }
    if let expected { message += ", expected \(expected)" }
    return makeError(message, at: token.offset)
  }

  func makeError(_ message: String, at offset: Int) -> ParseError {
    ParseError(message, at: offset, in: lexer.text)
  }
}
