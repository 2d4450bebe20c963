/// Resolves the names in an expression and infers its types. Error messages match those of
/// Kubernetes.
struct TypeChecker {
  private(set) var issues: [CompileError.Issue] = []
  private(set) var usedVariables: Set<String> = []
  /// The variables of the enclosing loops, outermost first.
  var locals: [(name: String, type: CELType)] = []
  /// Lists and maps may hold different types only within the arguments of `format`.
  var allowsMixedElements = false
  let library: FunctionLibrary
  private let variables: [String: CELType]

  /// The maximum number of component types in a type. It is needed because a chain of loops can
  /// double a type's size at each step.
  private static let typeSizeMax = 200
  private static let typeNames: Set = [
    "null_type", "bool", "int", "uint", "double", "string", "bytes", "type", "list", "map",
    "optional_type", "google.protobuf.Duration", "google.protobuf.Timestamp",
  ]

  init(variables: [String: CELType], library: FunctionLibrary) {
    self.variables = variables
    self.library = library
  }

  mutating func check(_ syntax: SyntaxNode) -> TypedNode {
    let term: TypedNode =
      switch syntax.expressionKind {
      case .literal(let value): TypedNode(.constant(value), value.shallowType)
      case .name(let name): resolveName(name) ?? reportUndeclared(name, at: syntax.offset)
      case .field(let operand, let name, let isOptional):
        resolveQualifiedName(syntax)
          ?? checkFieldSelection(
            name, of: check(operand), isOptional ? .optional : .plain, at: syntax.offset)
      case .call(let name, let target, let arguments):
        checkCall(name, on: target, arguments, at: syntax.offset)
      case .list(let items): checkList(items)
      case .map(let entries): checkMap(entries)
      case .structure(let name, let fields): checkStructure(name, fields, at: syntax.offset)
      }
    let isTooLarge = term.type.nestedTypeCount(upTo: Self.typeSizeMax) == Self.typeSizeMax
    return isTooLarge
      ? reportError("the type of this expression is too large", at: syntax.offset) : term
  }

  mutating func reportError(_ message: String, at offset: Int) -> TypedNode {
    issues.append(.init(message, at: offset))
    return .invalid
  }

  mutating func reportUndeclared(_ name: String, at offset: Int) -> TypedNode {
    reportError("undeclared reference to '\(name)' (in container '')", at: offset)
  }

  mutating func check(_ syntax: SyntaxNode, is expected: CELType) -> TypedNode {
    let term = check(syntax)
    return expected.commonType(with: term.type) == nil
      ? reportTypeMismatch(expected, term.type, at: syntax.offset) : term
  }

  private mutating func reportTypeMismatch(_ expected: CELType, _ found: CELType, at offset: Int)
    -> TypedNode
  {
    reportError("expected type '\(expected)' but found '\(found)'", at: offset)
  }

  // MARK: - Names and fields

  private mutating func resolveQualifiedName(_ syntax: SyntaxNode) -> TypedNode? {
    guard let name = syntax.dottedName, !isLocal(name) else { return nil }
    return resolveName(name)
  }

  func isLocal(_ dottedName: String) -> Bool {
    locals.contains { $0.name == dottedName.prefix { $0 != "." } }
  }

  private mutating func resolveName(_ name: String) -> TypedNode? {
    if let index = locals.lastIndex(where: { $0.name == name }) {
      return TypedNode(.local(index), locals[index].type)
    }
    if let type = variables[name] {
      usedVariables.insert(name)
      return TypedNode(.variable(name), type)
    }
    return Self.typeNames.contains(name) || library.opaqueTypes.contains(name)
      ? TypedNode(.constant(.type(name)), .type) : nil
  }

  /// Checks `operand.name`. A field of an optional value is optional too.
  mutating func checkFieldSelection(
    _ name: String, of operand: TypedNode, _ use: TypedNode.FieldAccessKind, at offset: Int
  ) -> TypedNode {
    var (containerType, isOptional) = (operand.type, use == .optional)
    if case .optional(let wrapped) = containerType { (containerType, isOptional) = (wrapped, true) }
    let type: CELType
    switch containerType {
    case .dyn: type = .dyn
    case .map(_, let value): type = value
    case .object(_, let fields):
      guard let known = fields[name] else {
        return reportError("undefined field '\(name)'", at: offset)
      }
      type = known
    default:
      return reportError("type '\(containerType)' does not support field selection", at: offset)
    }
    return TypedNode(
      .field(operand, Value(name), use),
      use == .presence ? .bool : isOptional ? .optional(type) : type)
  }

  // MARK: - Lists and maps

  private mutating func checkList(_ items: [SyntaxNode.Element]) -> TypedNode {
    var type: CELType?
    let elements = items.map { checkElement($0, joining: &type) }
    return TypedNode(.list(elements), .list(type ?? .dyn))
  }

  private mutating func checkMap(_ entries: [(key: SyntaxNode, SyntaxNode.Element)]) -> TypedNode {
    var (keyType, valueType): (CELType?, CELType?) = (nil, nil)
    let checked = entries.map { key, value in
      (
        key: checkElement(.init(value: key, isOptional: false), joining: &keyType).value,
        checkElement(value, joining: &valueType)
      )
    }
    return TypedNode(.map(checked), .map(keyType ?? .dyn, valueType ?? .dyn))
  }

  /// Checks `Name{field: value}`, which is a map at run time. Its fields are checked when the
  /// result is used.
  private mutating func checkStructure(
    _ name: String, _ fields: [(key: SyntaxNode, SyntaxNode.Element)], at offset: Int
  ) -> TypedNode {
    guard library.structures.contains(String(name.prefix { $0 != "." })) else {
      return reportUndeclared(name, at: offset)
    }
    let checked = fields.map { key, value in
      var type: CELType?
      return (key: check(key), checkElement(value, joining: &type))
    }
    return TypedNode(.map(checked), .object(name: name, fields: [:]))
  }

  /// Checks an element of a list or map, and updates `common`, the type of the elements so far.
  private mutating func checkElement(_ element: SyntaxNode.Element, joining common: inout CELType?)
    -> TypedNode.Element
  {
    let term = element.isOptional ? check(element.value, is: .optional(.dyn)) : check(element.value)
    var type = term.type
    if element.isOptional { type = if case .optional(let wrapped) = type { wrapped } else { .dyn } }
    if let known = common, known.commonType(with: type) == nil, !allowsMixedElements {
      _ = reportTypeMismatch(known, type, at: element.value.offset)
    }
    common = (common ?? type).commonType(with: type) ?? .dyn
    return TypedNode.Element(value: term, isOptional: element.isOptional)
  }
}
