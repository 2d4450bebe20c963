import Base
import JSON

/// Validates an apply configuration against its type, with structured-merge-diff's messages (typed
/// validation).
struct ApplyConfigurationValidator {
  private let walker: FieldWalker
  private var path: [PathElement] = []
  private var problems: [String] = []
  private static let problemsMax = 32

  /// Returns the error message, or nil if the configuration is valid. Several errors are listed on
  /// separate lines.
  static func validationError(
    in object: JSONObject, _ shape: MergeSchema, _ walker: FieldWalker
  ) -> String? {
    var check = ApplyConfigurationValidator(walker: walker)
    check.check(.object(object), shape)
    guard let first = check.problems.first else { return nil }
    guard check.problems.count > 1 else { return first }
    return "errors:" + check.problems.map { "\n  \($0)" }.joined()
  }

  private init(walker: FieldWalker) { self.walker = walker }

  /// Whether the object is of a custom kind, whose values Kubernetes formats differently in errors.
  private var isCustom: Bool { walker.mergeSchemas.root != nil }

  private mutating func check(_ value: JSONValue, _ shape: MergeSchema) {
    guard !value.isNull, problems.count < Self.problemsMax else { return }
    switch shape {
    case .leaf(let leaf): checkLeaf(value, leaf)
    case .fields(let index): checkFields(value, walker.mergeSchemas[index])
    case .map(let element): checkMap(value, element)
    case .set: checkElements(value, keys: nil, .leaf(.scalar))
    case .list(let keys, let element): checkElements(value, keys: keys, element)
    case .unknown: return
    }
  }

  private mutating func checkLeaf(_ value: JSONValue, _ leaf: MergeSchema.Leaf) {
    switch leaf {
    case .string: if value.string == nil { reportProblem("expected string, got \(value.goValue)") }
    case .boolean: if value.bool == nil { reportProblem("expected boolean, got \(value.goValue)") }
    case .number:
      if case .number = value { return }
      reportProblem(
        "expected numeric (int or float), got \(isCustom ? value.goType : value.goValue)")
    case .scalar:
      switch value {
      case .object, .array: reportProblem("expected scalar, got \(value.goValue)")
      case .null, .bool, .number, .string: return
      }
    case .atomicObject(let index): checkFields(value, walker.mergeSchemas[index])
    case .atomicMap(let element): checkMap(value, element)
    case .atomicList(let element):
      guard let elements = value.array else { return reportExpectedList(value) }
      for (index, value) in elements.enumerated() { checkChild(.index(index), value, element) }
    }
  }

  private mutating func checkFields(_ value: JSONValue, _ fields: MergeSchemaTable.StructFields) {
    guard let object = value.object else { return reportExpectedMap(value) }
    for member in object.members {
      if let shape = fields.mergeSchema(of: member.name) {
        checkChild(.field(member.name), member.value, shape)
      } else if !fields.preservesUnknownFields {
        path.append(.field(member.name))
        reportProblem("field not declared in schema")
        path.removeLast()
      }
    }
  }

  private mutating func checkMap(_ value: JSONValue, _ element: MergeSchema) {
    guard let object = value.object else { return reportExpectedMap(value) }
    for member in object.members { checkChild(.field(member.name), member.value, element) }
  }

  private mutating func checkElements(
    _ value: JSONValue, keys: [MergeSchema.ListMapKey]?, _ shape: MergeSchema
  ) {
    guard let elements = value.array else { return reportExpectedList(value) }
    var seen: Set<PathElement> = []
    for (index, value) in elements.enumerated() {
      guard let element = FieldWalker.pathElement(of: value, keys: keys) else {
        reportProblem("element \(index): \(Self.invalidElementMessage(value, keys))")
        continue
      }
      if !seen.insert(element).inserted {
        reportProblem("duplicate entries for key \(element.pathText)")
      }
      checkChild(element, value, shape)
    }
  }

  private static func invalidElementMessage(_ value: JSONValue, _ keys: [MergeSchema.ListMapKey]?)
    -> String
  {
    let list = "associative list"
    guard let keys else {
      switch value {
      case .object: return "\(list) without keys has an element that's a map type"
      case .array: return "not supported: \(list) with lists as elements"
      case .null: return "\(list) without keys has an element that's an explicit null"
      case .string, .number, .bool: preconditionFailure("a scalar is an element of a set")
      }
    }
    guard let object = value.object else {
      return value.isNull
        ? "\(list) with keys may not have a null element"
        : "\(list) with keys may not have non-map elements"
    }
    let missing = keys.first { object[$0.name] == nil && $0.defaultValue == nil }?.name ?? ""
    return
      "\(list) with keys has an element that omits key field \(GoStringFormatting.quoted(missing)) "
      + "(and doesn't have default value)"
  }

  private mutating func checkChild(_ element: PathElement, _ value: JSONValue, _ shape: MergeSchema)
  {
    path.append(element)
    check(value, shape)
    path.removeLast()
  }

  private mutating func reportExpectedMap(_ value: JSONValue) {
    reportProblem(
      "expected map, got \(isCustom ? "&{\(value.string ?? value.text())}" : value.goValue)")
  }

  private mutating func reportExpectedList(_ value: JSONValue) {
    reportProblem("expected list, got \(value.goValue)")
  }

  private mutating func reportProblem(_ text: String) {
    guard problems.count < Self.problemsMax else { return }
    problems.append(path.isEmpty ? text : "\(FieldSet.text(of: path)): \(text)")
  }
}

extension JSONValue {
  fileprivate var goType: String {
    switch self {
    case .string: "string"
    case .bool: "bool"
    case .array: "[]interface {}"
    case .object, .null, .number: "map[string]interface {}"
    }
  }

  /// The value as structured-merge-diff prints it in a type error.
  fileprivate var goValue: String {
    let inner =
      switch self {
      case .string(let text): GoStringFormatting.quoted(text)
      case .null: "interface {}(nil)"
      case .bool, .number, .array, .object: text()
      }
    return "&value.valueUnstructured{Value:\(inner)}"
  }
}
