extension TypeChecker {
  /// The kind of each macro and its number of variables, by macro name and argument count.
  private static let macros:
    [String: [Int: (kind: TypedNode.Comprehension.Kind, variableCount: Int)]] = [
      "all": [2: (.all, 1), 3: (.all, 2)], "exists": [2: (.exists, 1), 3: (.exists, 2)],
      "exists_one": [2: (.existsOne, 1), 3: (.existsOne, 2)], "existsOne": [3: (.existsOne, 2)],
      "filter": [2: (.filter, 1)], "map": [2: (.toList, 1), 3: (.toList, 1)],
      "transformList": [3: (.toList, 2), 4: (.toList, 2)],
      "transformMap": [3: (.toMap, 2), 4: (.toMap, 2)],
      "transformMapEntry": [3: (.toEntries, 2), 4: (.toEntries, 2)],
      "optMap": [2: (.mapOptional, 1)], "optFlatMap": [2: (.flatMapOptional, 1)],
    ]

  /// Returns nil if the call is not a comprehension macro.
  mutating func checkComprehension(
    _ name: String, over target: SyntaxNode, _ arguments: [SyntaxNode]
  ) -> TypedNode? {
    guard let (kind, count) = Self.macros[name]?[arguments.count] else { return nil }
    let range = check(target)
    guard let types = Self.variableTypes(over: range.type, kind, count: count) else {
      let expected =
        [.mapOptional, .flatMapOptional].contains(kind) ? "optional" : "list, map, or dynamic"
      return reportError(
        "expression of type '\(range.type)' cannot be range of a comprehension (must be \(expected))",
        at: target.offset)
    }
    let outer = locals
    defer { locals = outer }
    for (argument, type) in zip(arguments, types) {
      guard case .name(let variable) = argument.expressionKind else {
        return reportError("argument must be a simple name", at: argument.offset)
      }
      guard !locals.dropFirst(outer.count).contains(where: { $0.name == variable }) else {
        return reportError("duplicate variable name: \(variable)", at: argument.offset)
      }
      locals.append((variable, type))
    }
    let filter = arguments.count > count + 1 ? check(arguments[count], is: .bool) : nil
    let body = check(arguments[arguments.count - 1], is: Self.bodyType(of: kind))
    let type: CELType =
      switch kind {
      case .all, .exists, .existsOne: .bool
      case .filter: .list(types[0])
      case .toList: .list(body.type)
      case .toMap: .map(types[0], body.type)
      case .mapOptional: .optional(body.type)
      case .toEntries, .flatMapOptional: body.type
      }
    return TypedNode(
      .loop(.init(kind: kind, range: range, variableCount: count, filter: filter, body: body)), type
    )
  }

  private static func bodyType(of kind: TypedNode.Comprehension.Kind) -> CELType {
    switch kind {
    case .all, .exists, .existsOne, .filter: .bool
    case .toList, .toMap, .mapOptional: .dyn
    case .toEntries: .map(.dyn, .dyn)
    case .flatMapOptional: .optional(.dyn)
    }
  }

  private static func variableTypes(
    over range: CELType, _ kind: TypedNode.Comprehension.Kind, count: Int
  ) -> [CELType]? {
    let isOptional = kind == .mapOptional || kind == .flatMapOptional
    return switch range {
    case .dyn: Array(repeating: .dyn, count: count)
    case .optional(let wrapped) where isOptional: [wrapped]
    case .list(let item) where !isOptional: count == 1 ? [item] : [.int, item]
    case .map(let key, let value) where !isOptional: count == 1 ? [key] : [key, value]
    default: nil
    }
  }
}
