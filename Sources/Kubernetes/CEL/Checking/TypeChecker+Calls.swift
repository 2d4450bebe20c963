extension TypeChecker {
  mutating func checkCall(
    _ name: String, on target: SyntaxNode?, _ arguments: [SyntaxNode], at offset: Int
  ) -> TypedNode {
    if let target, let loop = checkComprehension(name, over: target, arguments) { return loop }
    if let term = checkExpandedMacro(of: name, on: target, arguments, at: offset) { return term }
    // Treat a call such as `sets.contains` as one function name, unless `sets` is a loop variable.
    if let namespace = target?.dottedName, !isLocal(namespace),
      library["\(namespace).\(name)"] != nil
    {
      return checkCall("\(namespace).\(name)", on: nil, arguments, at: offset)
    }
    switch (name, target, arguments.count) {
    case ("has", nil, 1):
      guard case .field(let operand, let field, isOptional: false) = arguments[0].expressionKind
      else {
        return reportError("invalid argument to has() macro", at: arguments[0].offset)
      }
      return self.checkFieldSelection(field, of: check(operand), .presence, at: offset)
    case ("_||_", nil, _), ("_&&_", nil, _):
      return TypedNode(
        .logic(shortCircuit: name == "_||_", arguments.map { check($0, is: .bool) }), .bool)
    default: break
    }
    let outer = allowsMixedElements
    allowsMixedElements = outer || name == "format"
    let syntaxNodes = [target].compactMap(\.self) + arguments
    let operands = syntaxNodes.map { check($0) }
    allowsMixedElements = outer
    let term = resolveOverload(name, isMember: target != nil, operands, at: offset)
    if name == "format", case .call = term.expressionKind {
      checkFormat(operands, syntaxNodes, at: offset)
    }
    return specializeConstantArgument(term, syntaxNodes)
  }

  /// Checks a macro such as `cel.bind` by expanding it to other calls. Returns nil for other calls.
  private mutating func checkExpandedMacro(
    of name: String, on target: SyntaxNode?, _ arguments: [SyntaxNode], at offset: Int
  ) -> TypedNode? {
    guard let target else { return nil }
    func makeMapCall(_ list: SyntaxNode, _ variable: SyntaxNode, to body: SyntaxNode) -> SyntaxNode
    {
      SyntaxNode(.call("map", target: list, [variable, body]), at: offset)
    }
    if name == "bind", target.dottedName == "cel", library.hasBindings, arguments.count == 3 {
      let list = SyntaxNode(.list([.init(value: arguments[1], isOptional: false)]), at: offset)
      let first = SyntaxNode(.literal(.int(0)), at: offset)
      return checkCall(
        "_[_]", on: nil, [makeMapCall(list, arguments[0], to: arguments[2]), first], at: offset)
    }
    guard name == "sortBy", arguments.count == 2 else { return nil }
    // The expansion contains the target only once, or checking a chain of these macros would take
    // exponential time.
    let pair = [arguments[0], arguments[1]].map {
      SyntaxNode(.call("dyn", target: nil, [$0]), at: offset)
    }
    let pairs = SyntaxNode(.list(pair.map { .init(value: $0, isOptional: false) }), at: offset)
    return checkCall(
      "@sortPairs", on: nil, [makeMapCall(target, arguments[0], to: pairs)], at: offset)
  }

  /// Operators that have signatures like functions, but do not evaluate all their operands.
  private static let lazyOverloads: [String: Overload] = [
    "_?_:_": .signatureOnly([.bool, .first, .first], .first),
    "or": .signatureOnly(
      [.optional(.first), .optional(.first)], .optional(.first), isMember: true),
    "orValue": .signatureOnly([.optional(.first), .first], .first, isMember: true),
  ]

  private mutating func resolveOverload(
    _ name: String, isMember: Bool, _ operands: [TypedNode], at offset: Int
  ) -> TypedNode {
    guard let declared = Self.lazyOverloads[name].map({ [$0] }) ?? library[name] else {
      return reportUndeclared(name, at: offset)
    }
    let types = operands.map(\.type)
    let matching = declared.filter { $0.isMember == isMember }.compactMap { overload in
      overload.resultType(for: types).map { (overload: overload, result: $0) }
    }
    guard let first = matching.first else {
      let list =
        "(" + types.dropFirst(isMember ? 1 : 0).map(\.description).joined(separator: ", ") + ")"
      return reportError(
        "found no matching overload for '\(name)' applied to '\(isMember ? "\(types[0])." : "")\(list)'",
        at: offset)
    }
    let result = matching.allSatisfy { $0.result == first.result } ? first.result : .dyn
    return switch name {
    case "_?_:_": TypedNode(.condition(operands[0], operands[1], operands[2]), result)
    case "or", "orValue":
      TypedNode(.fallback(operands[0], operands[1], unwraps: name == "orValue"), result)
    default: TypedNode(.call(matching.map(\.overload), operands), result)
    }
  }

  /// Preprocesses a function's constant argument at compile time, so that an invalid one is a
  /// compile error.
  private mutating func specializeConstantArgument(_ term: TypedNode, _ syntaxNodes: [SyntaxNode])
    -> TypedNode
  {
    guard case .call(let overloads, let operands) = term.expressionKind, overloads.count == 1,
      let preparation = overloads[0].constantArgumentOptimizer,
      let constant = operands[preparation.argument].constant
    else { return term }
    do {
      var prepared = overloads[0]
      prepared.body = try preparation.make(constant)
      return TypedNode(.call([prepared], operands), term.type)
    } catch {
      return reportError(
        preparation.errorMessage ?? error.description, at: syntaxNodes[preparation.argument].offset)
    }
  }

  /// Checks a constant format string against a list literal of arguments.
  private mutating func checkFormat(
    _ operands: [TypedNode], _ syntaxNodes: [SyntaxNode], at offset: Int
  ) {
    guard case .string(let text)? = operands[0].constant,
      case .list(let items) = operands[1].expressionKind,
      case .list(let itemSyntax) = syntaxNodes[1].expressionKind,
      !items.contains(where: \.isOptional)
    else { return }
    do {
      for (index, clause) in try FormatString(text, argumentCount: items.count).clauses.enumerated()
      {
        guard let message = clause.typeError(to: items[index].value.type) else { continue }
        _ = reportError(message, at: itemSyntax[index].value.offset)
      }
    } catch {
      _ = reportError(error.description, at: offset)
    }
  }
}
