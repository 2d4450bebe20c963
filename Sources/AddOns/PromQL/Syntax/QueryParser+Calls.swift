import Base

extension QueryParser {
  mutating func call(_ name: QueryToken) throws(ParseError) -> Node {
    let quoted = GoText.quoted(name.text)
    let arguments = try arguments()
    guard let function = Function.named[name.text] else {
      throw failure("unknown function with name \(quoted)", at: name.offset)
    }
    let counts = function.argumentCounts
    guard counts.contains(arguments.count) else {
      let (least, most) = (counts.lowerBound, counts.upperBound)
      let expected =
        least == most
        ? "\(least)" : arguments.count < least ? "at least \(least)" : "at most \(most)"
      throw failure(
        "expected \(expected) argument(s) in call to \(quoted), got \(arguments.count)",
        at: name.offset)
    }
    for (index, argument) in arguments.enumerated() {
      let type = function.parameters[min(index, function.parameters.count - 1)]
      try check(argument, is: type, in: "call to function \(quoted)")
    }
    return try node(.call(function, arguments.map(\.expression)), at: name.offset, over: arguments)
  }

  mutating func aggregation(_ kind: Aggregation.Kind, at offset: Int) throws(ParseError) -> Node {
    var grouping = try grouping(only: "by", allBut: "without")
    let arguments = try arguments(in: "aggregation")
    if grouping == nil { grouping = try self.grouping(only: "by", allBut: "without") }
    guard let vector = arguments.last else {
      throw failure("no arguments for aggregate expression provided", at: offset)
    }
    let expected = kind.parameter == nil ? 1 : 2
    guard arguments.count == expected else {
      throw failure(
        "wrong number of arguments for aggregate expression provided, "
          + "expected \(expected), got \(arguments.count)", at: offset)
    }
    try check(vector, is: .vector, in: "aggregation expression")
    if let type = kind.parameter { try check(arguments[0], is: type, in: "aggregation parameter") }
    let aggregation = Aggregation(
      kind: kind, grouping: grouping ?? .only([]), arguments: arguments.map(\.expression))
    return try node(.aggregation(aggregation), at: offset, over: arguments)
  }

  private mutating func arguments(in context: String? = nil) throws(ParseError) -> [Node] {
    guard consume("(") else { throw unexpected(in: context) }
    if consume(")") { return [] }
    var arguments = [try expression()]
    while token.text == "," {
      let comma = advance()
      guard token.text != ")" else {
        throw failure("trailing commas not allowed in function call args", at: comma.offset)
      }
      arguments.append(try expression())
    }
    guard consume(")") else { throw unexpected(in: context) }
    return arguments
  }

  private func check(_ node: Node, is expected: QueryValueType, in context: String)
    throws(ParseError)
  {
    let type = node.expression.type
    guard type != expected else { return }
    throw failure(
      "expected type \(expected.rawValue) in \(context), got \(type.rawValue)", at: node.offset)
  }
}
