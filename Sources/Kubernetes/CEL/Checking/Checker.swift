/// Resolves the names in an expression and infers its types. Error messages match those of
/// Kubernetes.
struct Checker {
  private(set) var issues: [CompileError.Issue] = []
  private(set) var usedVariables: Set<String> = []
  /// The variables of the enclosing loops, outermost first.
  var locals: [(name: String, type: CELType)] = []
  /// Lists and maps may hold different types only within the arguments of `format`.
  var allowsMixedElements = false
  let library: Library
  private let variables: [String: CELType]

  /// A chain of loops can double a type at each step.
  private static let typeSizeMax = 200
  private static let typeNames: Set = [
    "null_type", "bool", "int", "uint", "double", "string", "bytes", "type", "list", "map",
    "optional_type",
    "google.protobuf.Duration", "google.protobuf.Timestamp",
  ]

  init(variables: [String: CELType], library: Library) {
    self.variables = variables
    self.library = library
  }

  mutating func check(_ syntax: Syntax) -> TypedNode {
    let term: TypedNode =
      switch syntax.form {
      case .literal(let value): TypedNode(.constant(value), value.shallowType)
      case .name(let name): resolve(name) ?? undeclared(name, at: syntax.offset)
      case .field(let operand, let name, let isOptional):
        resolve(syntax)
          ?? field(name, of: check(operand), isOptional ? .optional : .plain, at: syntax.offset)
      case .call(let name, let target, let arguments):
        call(name, on: target, arguments, at: syntax.offset)
      case .list(let items): list(items)
      case .map(let entries): map(entries)
      case .structure(let name, let fields): structure(name, fields, at: syntax.offset)
      }
    let isTooLarge = term.type.size(upTo: Self.typeSizeMax) == Self.typeSizeMax
    return isTooLarge
      ? reportError("the type of this expression is too large", at: syntax.offset) : term
  }

  mutating func reportError(_ message: String, at offset: Int) -> TypedNode {
    issues.append(.init(message, at: offset))
    return .invalid
  }

  mutating func undeclared(_ name: String, at offset: Int) -> TypedNode {
    reportError("undeclared reference to '\(name)' (in container '')", at: offset)
  }

  mutating func check(_ syntax: Syntax, is expected: CELType) -> TypedNode {
    let term = check(syntax)
    return expected.joined(with: term.type) == nil
      ? mismatch(expected, term.type, at: syntax.offset) : term
  }

  private mutating func mismatch(_ expected: CELType, _ found: CELType, at offset: Int) -> TypedNode
  {
    reportError("expected type '\(expected)' but found '\(found)'", at: offset)
  }

  // MARK: - Names and fields

  /// Resolves a variable or a type with a qualified name.
  private mutating func resolve(_ syntax: Syntax) -> TypedNode? {
    guard let name = syntax.dottedName, !isLocal(name) else { return nil }
    return resolve(name)
  }

  func isLocal(_ dottedName: String) -> Bool {
    locals.contains { $0.name == dottedName.prefix { $0 != "." } }
  }

  private mutating func resolve(_ name: String) -> TypedNode? {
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

  /// A field of an optional value is optional too.
  mutating func field(
    _ name: String, of operand: TypedNode, _ use: TypedNode.FieldUse, at offset: Int
  )
    -> TypedNode
  {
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

  private mutating func list(_ items: [Syntax.Element]) -> TypedNode {
    var type: CELType?
    let elements = items.map { element($0, joining: &type) }
    return TypedNode(.list(elements), .list(type ?? .dyn))
  }

  private mutating func map(_ entries: [(key: Syntax, Syntax.Element)]) -> TypedNode {
    var (keyType, valueType): (CELType?, CELType?) = (nil, nil)
    let checked = entries.map { key, value in
      (
        key: element(.init(value: key, isOptional: false), joining: &keyType).value,
        element(value, joining: &valueType)
      )
    }
    return TypedNode(.map(checked), .map(keyType ?? .dyn, valueType ?? .dyn))
  }

  /// A structure is a map at run time. Its fields are checked when the result is used.
  private mutating func structure(
    _ name: String, _ fields: [(key: Syntax, Syntax.Element)], at offset: Int
  ) -> TypedNode {
    guard library.structures.contains(String(name.prefix { $0 != "." })) else {
      return undeclared(name, at: offset)
    }
    let checked = fields.map { key, value in
      var type: CELType?
      return (key: check(key), element(value, joining: &type))
    }
    return TypedNode(.map(checked), .object(name: name, fields: [:]))
  }

  /// `common` is the type of the elements so far.
  private mutating func element(_ element: Syntax.Element, joining common: inout CELType?)
    -> TypedNode.Element
  {
    let term = element.isOptional ? check(element.value, is: .optional(.dyn)) : check(element.value)
    var type = term.type
    if element.isOptional { type = if case .optional(let wrapped) = type { wrapped } else { .dyn } }
    if let known = common, known.joined(with: type) == nil, !allowsMixedElements {
      _ = mismatch(known, type, at: element.value.offset)
    }
    common = (common ?? type).joined(with: type) ?? .dyn
    return TypedNode.Element(value: term, isOptional: element.isOptional)
  }
}
