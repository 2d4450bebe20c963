import Base

extension QueryParser {
  mutating func parseBinaryOperation(_ kind: BinaryOperation.Kind, left: Node) throws(ParseError)
    -> Node
  {
    let offset = consumeToken().offset
    let modifiers = try parseModifiers()
    // Only the power operator is right-associative.
    let right = try parseExpression(
      precedence: min(kind.precedence + 1, BinaryOperation.Kind.powerPrecedence))
    let operation = BinaryOperation(
      kind: kind, modifiers: modifiers, left: left.expression, right: right.expression)
    if let message = operation.modifierError { throw makeError(message, at: offset) }
    for side in [left, right] where ![.scalar, .vector].contains(side.expression.type) {
      throw makeError(
        "binary expression must contain only scalar and instant vector types", at: side.offset)
    }
    if let message = operation.matchingError { throw makeError(message, at: left.offset) }
    return try makeNode(.binary(operation), at: left.offset, over: [left, right])
  }

  private mutating func parseModifiers() throws(ParseError) -> BinaryOperation.Modifiers {
    var modifiers = BinaryOperation.Modifiers(returnsBool: consume("bool"))
    guard let matching = try parseGrouping(only: "on", allBut: "ignoring") else { return modifiers }
    modifiers.matching = matching
    modifiers.cardinality =
      consume("group_left") ? .manyToOne : consume("group_right") ? .oneToMany : .oneToOne
    if modifiers.cardinality != .oneToOne, token.text == "(" {
      modifiers.copiedLabels = try parseLabelNames()
    }
    return modifiers
  }

  /// If the next token is the keyword `only` or `allBut`, reads it and the list of label names
  /// after it. Otherwise returns nil.
  mutating func parseGrouping(only: String, allBut: String) throws(ParseError) -> Grouping? {
    if consume(only) { return .only(Set(try parseLabelNames())) }
    return consume(allBut) ? .allBut(Set(try parseLabelNames())) : nil
  }

  private mutating func parseLabelNames() throws(ParseError) -> [String] {
    let context = "grouping opts"
    try expect("(", in: context)
    var names: [String] = []
    while !consume(")") {
      guard let name = parseLabelName() else {
        throw unexpectedTokenError(in: context, expected: "label")
      }
      names.append(name)
      guard consume(",") || token.text == ")" else {
        throw unexpectedTokenError(in: context, expected: #""," or ")""#)
      }
    }
    return names
  }
}

extension BinaryOperation {
  fileprivate var modifierError: String? {
    if case .comparison = kind {
      if !modifiers.returnsBool, left.type == .scalar, right.type == .scalar {
        return "comparisons between scalars must use BOOL modifier"
      }
    } else if modifiers.returnsBool {
      return "bool modifier can only be used on comparison operators"
    }
    guard case .only(let names) = modifiers.matching,
      let name = modifiers.copiedLabels.first(where: names.contains)
    else { return nil }
    return "label \(GoStringFormatting.quoted(name)) must not occur in ON and GROUP clause at once"
  }

  fileprivate var matchingError: String? {
    let hasScalar = left.type == .scalar || right.type == .scalar
    switch modifiers.matching {
    case .only(let names), .allBut(let names):
      if hasScalar, !names.isEmpty { return "vector matching only allowed between instant vectors" }
    }
    guard case .set(let set) = kind else { return nil }
    let name = GoStringFormatting.quoted(set.rawValue)
    if hasScalar { return "set operator \(name) not allowed in binary scalar expression" }
    return modifiers.cardinality == .oneToOne ? nil : "no grouping allowed for \(name) operation"
  }
}
