import Base

extension QueryParser {
  mutating func parseCall(_ name: QueryToken) throws(ParseError) -> Node {
    let quoted = GoStringFormatting.quoted(name.text)
    let arguments = try parseArguments()
    guard let function = Function.named[name.text] else {
      throw makeError("unknown function with name \(quoted)", at: name.offset)
    }
    let counts = function.argumentCounts
    guard counts.contains(arguments.count) else {
      let (least, most) = (counts.lowerBound, counts.upperBound)
      let expected =
        least == most
        ? "\(least)" : arguments.count < least ? "at least \(least)" : "at most \(most)"
      throw makeError(
        "expected \(expected) argument(s) in call to \(quoted), got \(arguments.count)",
        at: name.offset)
    }
    for (index, argument) in arguments.enumerated() {
      let type = function.parameters[min(index, function.parameters.count - 1)]
      try checkType(argument, is: type, in: "call to function \(quoted)")
    }
    return try makeNode(
      .call(function, arguments.map(\.expression)), at: name.offset, over: arguments)
  }

  mutating func parseAggregation(_ kind: Aggregation.Kind, at offset: Int) throws(ParseError)
    -> Node
  {
    var grouping = try parseGrouping(only: "by", allBut: "without")
    let arguments = try parseArguments(in: "aggregation")
    if grouping == nil { grouping = try self.parseGrouping(only: "by", allBut: "without") }
    guard let vector = arguments.last else {
      throw makeError("no arguments for aggregate expression provided", at: offset)
    }
    let expected = kind.parameter == nil ? 1 : 2
    guard arguments.count == expected else {
      throw makeError(
        "wrong number of arguments for aggregate expression provided, "
          + "expected \(expected), got \(arguments.count)", at: offset)
    }
    try checkType(vector, is: .vector, in: "aggregation expression")
    if let type = kind.parameter {
      try checkType(arguments[0], is: type, in: "aggregation parameter")
    }
    let aggregation = Aggregation(
      kind: kind, grouping: grouping ?? .only([]), arguments: arguments.map(\.expression))
    return try makeNode(.aggregation(aggregation), at: offset, over: arguments)
  }

  private mutating func parseArguments(in context: String? = nil) throws(ParseError) -> [Node] {
    guard consume("(") else { throw unexpectedTokenError(in: context) }
    if consume(")") { return [] }
    var arguments = [try parseExpression()]
    while token.text == "," {
      let comma = consumeToken()
      guard token.text != ")" else {
        throw makeError("trailing commas not allowed in function call args", at: comma.offset)
      }
      arguments.append(try parseExpression())
    }
    guard consume(")") else { throw unexpectedTokenError(in: context) }
    return arguments
  }

  private func checkType(_ node: Node, is expected: QueryValueType, in context: String)
    throws(ParseError)
  {
    let type = node.expression.type
    guard type != expected else { return }
    throw makeError(
      "expected type \(expected.rawValue) in \(context), got \(type.rawValue)", at: node.offset)
  }
}
