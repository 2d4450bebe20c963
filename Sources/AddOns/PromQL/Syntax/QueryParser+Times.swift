import Base

/// Reads what may follow an operand: a range, a subquery, `offset` and `@`.
extension QueryParser {
  /// The step of a subquery that specifies none, which is the default rule interval of Prometheus.
  private static let subqueryStepMilliseconds: Int64 = 60_000

  mutating func parsePostfixModifiers(_ operand: Node) throws(ParseError) -> Node {
    var node = operand
    while true {
      switch token.spelling {
      case "[": node = try parseRangeOrSubquery(after: node)
      case "offset", "@": node.expression = try applyTimeModifier(node)
      default: return node
      }
    }
  }

  /// Reads a positive duration, or a number of seconds, as milliseconds.
  mutating func parseDuration(in context: String) throws(ParseError) -> Int64 {
    let milliseconds: Int64?
    if case .number(let seconds) = token.kind {
      milliseconds = MillisecondParser.fromSeconds(seconds)
    } else {
      guard token.kind == .duration else {
        throw unexpectedTokenError(in: context, expected: "duration")
      }
      milliseconds = MillisecondParser.parseDuration(token.text)
    }
    guard let milliseconds else {
      throw makeError(
        "not a valid duration string: \(GoStringFormatting.quoted(token.text))", at: token.offset)
    }
    guard milliseconds > 0 else {
      throw makeError("duration must be greater than 0", at: token.offset)
    }
    consumeToken()
    return milliseconds
  }

  private mutating func parseRangeOrSubquery(after inner: Node) throws(ParseError) -> Node {
    let bracket = consumeToken()
    let milliseconds = try parseDuration(in: "subquery or range")
    let origin =
      consume(":") ? try parseSubquery(of: inner) : try parseRange(of: inner, at: bracket.offset)
    let range = RangeVector(sampleSource: origin, milliseconds: milliseconds)
    return try makeNode(.window(range), at: inner.offset, over: [inner])
  }

  private mutating func parseSubquery(of inner: Node) throws(ParseError) -> RangeVector.SampleSource
  {
    let context = "subquery selector"
    let step = token.text == "]" ? Self.subqueryStepMilliseconds : try parseDuration(in: context)
    try expect("]", in: context)
    let type = inner.expression.type
    guard type == .vector else {
      throw makeError(
        "subquery is only allowed on instant vector, got \(type) instead", at: inner.offset)
    }
    return .subquery(inner.expression, stepMilliseconds: step)
  }

  private mutating func parseRange(of inner: Node, at offset: Int) throws(ParseError)
    -> RangeVector.SampleSource
  {
    guard consume("]") else {
      throw unexpectedTokenError(in: "subquery or range", expected: #"":" or "]""#)
    }
    guard case .selector(let matchers, let timing) = inner.expression, !inner.isInParentheses else {
      throw makeError("ranges only allowed for vector selectors", at: offset)
    }
    guard timing.offsetMilliseconds == 0, timing.anchor == nil else {
      let modifier = timing.offsetMilliseconds == 0 ? "@" : "offset"
      throw makeError("no \(modifier) modifiers allowed before range", at: offset)
    }
    return .stored(matchers)
  }

  private mutating func applyTimeModifier(_ node: Node) throws(ParseError) -> QueryExpression {
    if !node.isInParentheses, case .selector(let matchers, var timing) = node.expression {
      try readModifier(into: &timing, at: node.offset)
      return .selector(matchers, timing)
    }
    guard !node.isInParentheses, case .window(var range) = node.expression else {
      throw makeError(
        "\(token.spelling) modifier must be preceded by an instant vector selector "
          + "or range vector selector or a subquery", at: node.offset)
    }
    try readModifier(into: &range.timing, at: node.offset)
    return .window(range)
  }

  private mutating func readModifier(into timing: inout TimeModifiers, at offset: Int)
    throws(ParseError)
  {
    if consumeToken().text == "@" {
      guard timing.anchor == nil else {
        throw makeError("@ <timestamp> may not be set multiple times", at: offset)
      }
      timing.anchor = try parseAtModifier(at: offset)
    } else {
      guard timing.offsetMilliseconds == 0 else {
        throw makeError("offset may not be set multiple times", at: offset)
      }
      timing.offsetMilliseconds = try parseSign() * parseDuration(in: "offset")
    }
  }

  private mutating func parseAtModifier(at offset: Int) throws(ParseError)
    -> TimeModifiers.AtModifier
  {
    for (name, anchor) in [("start", TimeModifiers.AtModifier.start), ("end", .end)]
    where consume(name) {
      guard consume("("), consume(")") else {
        throw unexpectedTokenError(in: "@", expected: "timestamp")
      }
      return anchor
    }
    let sign = parseSign()
    guard case .number(let seconds) = token.kind else {
      throw unexpectedTokenError(in: "@", expected: "timestamp")
    }
    guard let time = MillisecondParser.fromSeconds(seconds) else {
      throw makeError(
        "timestamp out of bounds for @ modifier: \(GoFloat.formatFixed(seconds))", at: offset)
    }
    consumeToken()
    return .time(sign * time)
  }

  private mutating func parseSign() -> Int64 { !consume("+") && consume("-") ? -1 : 1 }
}
