/// Resolves an expression's names, and finds its types. The words of faults are those of
/// Kubernetes.
struct Checker {
  private(set) var faults: [CompileError.Fault] = []
  private(set) var usedVariables: Set<String> = []
  /// The variables of the loops around the present part, the outermost first.
  var locals: [(name: String, type: ValueType)] = []
  /// Lists and maps may hold different types only within the arguments of `format`.
  var allowsMixedElements = false
  let library: Library
  private let variables: [String: ValueType]

  /// A chain of loops can double a type at each step.
  private static let typeSizeMax = 200
  private static let typeNames: Set = [
    "null_type", "bool", "int", "uint", "double", "string", "bytes", "type", "list", "map",
    "optional_type",
    "google.protobuf.Duration", "google.protobuf.Timestamp",
  ]

  init(variables: [String: ValueType], library: Library) {
    self.variables = variables
    self.library = library
  }

  mutating func check(_ syntax: Syntax) -> Term {
    let term: Term =
      switch syntax.form {
      case .literal(let value): Term(.constant(value), value.plainType)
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
    return isTooLarge ? fault("the type of this expression is too large", at: syntax.offset) : term
  }

  mutating func fault(_ message: String, at offset: Int) -> Term {
    faults.append(.init(message, at: offset))
    return .faulty
  }

  mutating func undeclared(_ name: String, at offset: Int) -> Term {
    fault("undeclared reference to '\(name)' (in container '')", at: offset)
  }

  /// Checks a part that has to have one type.
  mutating func check(_ syntax: Syntax, is wanted: ValueType) -> Term {
    let term = check(syntax)
    return wanted.joined(with: term.type) == nil
      ? mismatch(wanted, term.type, at: syntax.offset) : term
  }

  private mutating func mismatch(_ wanted: ValueType, _ found: ValueType, at offset: Int) -> Term {
    fault("expected type '\(wanted)' but found '\(found)'", at: offset)
  }

  // MARK: - Names and fields

  /// Finds a variable or a type whose name has dots.
  private mutating func resolve(_ syntax: Syntax) -> Term? {
    guard let name = syntax.dottedName, !isLocal(name) else { return nil }
    return resolve(name)
  }

  func isLocal(_ dottedName: String) -> Bool {
    locals.contains { $0.name == dottedName.prefix { $0 != "." } }
  }

  private mutating func resolve(_ name: String) -> Term? {
    if let index = locals.lastIndex(where: { $0.name == name }) {
      return Term(.local(index), locals[index].type)
    }
    if let type = variables[name] {
      usedVariables.insert(name)
      return Term(.variable(name), type)
    }
    return Self.typeNames.contains(name) || library.opaqueTypes.contains(name)
      ? Term(.constant(.type(name)), .type) : nil
  }

  /// A field of an optional value is optional too.
  mutating func field(_ name: String, of operand: Term, _ use: Term.FieldUse, at offset: Int)
    -> Term
  {
    var (holder, isOptional) = (operand.type, use == .optional)
    if case .optional(let wrapped) = holder { (holder, isOptional) = (wrapped, true) }
    let type: ValueType
    switch holder {
    case .dyn: type = .dyn
    case .map(_, let value): type = value
    case .object(_, let fields):
      guard let known = fields[name] else { return fault("undefined field '\(name)'", at: offset) }
      type = known
    default: return fault("type '\(holder)' does not support field selection", at: offset)
    }
    return Term(
      .field(operand, Value(name), use),
      use == .presence ? .bool : isOptional ? .optional(type) : type)
  }

  // MARK: - Lists and maps

  private mutating func list(_ items: [Syntax.Element]) -> Term {
    var type: ValueType?
    let elements = items.map { element($0, joining: &type) }
    return Term(.list(elements), .list(type ?? .dyn))
  }

  private mutating func map(_ entries: [(key: Syntax, Syntax.Element)]) -> Term {
    var (keyType, valueType): (ValueType?, ValueType?) = (nil, nil)
    let checked = entries.map { key, value in
      (
        key: element(.init(value: key, isOptional: false), joining: &keyType).value,
        element(value, joining: &valueType)
      )
    }
    return Term(.map(checked), .map(keyType ?? .dyn, valueType ?? .dyn))
  }

  /// A structure is a map at run time. Its fields are checked when the result is used.
  private mutating func structure(
    _ name: String, _ fields: [(key: Syntax, Syntax.Element)], at offset: Int
  ) -> Term {
    guard library.structures.contains(String(name.prefix { $0 != "." })) else {
      return undeclared(name, at: offset)
    }
    let checked = fields.map { key, value in
      var type: ValueType?
      return (key: check(key), element(value, joining: &type))
    }
    return Term(.map(checked), .object(name: name, fields: [:]))
  }

  /// `common` is the type of the elements so far.
  private mutating func element(_ element: Syntax.Element, joining common: inout ValueType?)
    -> Term.Element
  {
    let term = element.isOptional ? check(element.value, is: .optional(.dyn)) : check(element.value)
    var type = term.type
    if element.isOptional { type = if case .optional(let wrapped) = type { wrapped } else { .dyn } }
    if let known = common, known.joined(with: type) == nil, !allowsMixedElements {
      _ = mismatch(known, type, at: element.value.offset)
    }
    common = (common ?? type).joined(with: type) ?? .dyn
    return Term.Element(value: term, isOptional: element.isOptional)
  }
}
