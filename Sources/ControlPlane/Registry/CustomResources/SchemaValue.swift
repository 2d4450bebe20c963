import Base
import JSON
import Objects

/// Holds a value against a structural schema of OpenAPI, with the words of Kubernetes
/// (kube-openapi pkg/validation/validate).
struct SchemaValue {
  /// What is wrong, all at once; paths are the value's own, such as `a.b[0]`, and empty for itself.
  private(set) var errors: [FieldError] = []
  private static let errorsMax = 100
  /// What patterns may still take, see `Pattern`.
  private var steps: Int

  private init(steps: Int) {
    self.steps = steps
  }

  static func errors(
    in value: JSONValue, _ schema: JSONObject, steps: inout Int
  ) -> [FieldError] {
    var check = SchemaValue(steps: steps)
    check.check(value, schema, "")
    steps = check.steps
    return check.errors
  }

  private mutating func report(
    _ path: String, _ type: FieldError.ErrorType, _ value: String? = nil, _ detail: String = ""
  ) {
    guard errors.count < Self.errorsMax else { return }
    errors.append(FieldError(path: path, type: type, value: value, detail: detail))
  }

  private mutating func invalid(_ path: String, _ value: String, _ rule: String) {
    report(path, .invalid, value, "\(path) in body \(rule)")
  }

  // MARK: - Values

  private mutating func check(_ value: JSONValue, _ schema: JSONObject, _ path: String) {
    checkType(of: value, schema, path)
    checkBranches(of: value, schema, path)
    switch value {
    case .string(let text): checkText(text, schema, path)
    case .number(let number): checkNumber(number, schema, path)
    case .array(let elements): checkElements(elements, schema, path)
    case .null, .bool, .object: break
    }
    if let allowed = schema["enum"]?.array, !value.isNull,
      !allowed.contains(where: { Self.isSame($0, value) })
    {
      report(
        path, .unsupported, GoText.value(value),
        Validator.supported(allowed.map { $0.string ?? $0.text() }))
    }
    if case .object(let object) = value { checkMembers(object, schema, path) }
  }

  /// Numbers are the same whatever their text.
  private static func isSame(_ left: JSONValue, _ right: JSONValue) -> Bool {
    guard case .number(let left) = left, case .number(let right) = right else {
      return left == right
    }
    return left.double == right.double
  }

  private mutating func checkType(of value: JSONValue, _ schema: JSONObject, _ path: String) {
    let isIntOrString = schema["x-kubernetes-int-or-string"]?.bool == true
    let type = schema["type"]?.string ?? ""
    let types = isIntOrString ? ["integer", "string"] : [type].filter { !$0.isEmpty }
    guard !types.isEmpty else { return }
    let found: String
    switch value {
    case .null:
      if schema["nullable"]?.bool == true { return }
      found = "null"
    case .bool: found = "boolean"
    case .string: found = "string"
    case .array: found = "array"
    case .object: found = "object"
    case .number(let number):
      let isWhole = number.int64 != nil || number.double.map { $0 == $0.rounded() } ?? false
      if types.contains("number") || isWhole && types.contains("integer") { return }
      found = number.int64 == nil ? "number" : "integer"
    }
    if types.contains(found) { return }
    report(
      path, .typeInvalid, "\"\(found)\"",
      "\(path) in body must be of type \(types.joined(separator: ",")): \"\(found)\"")
  }

  // MARK: - Bounds

  private mutating func checkText(_ text: String, _ schema: JSONObject, _ path: String) {
    let length = Int64(text.unicodeScalars.count)
    let value = GoText.quoted(text)
    if let most = schema["maxLength"]?.int64, length > most {
      report(path, .tooLong, nil, "may not be more than \(most) bytes")
    }
    if let least = schema["minLength"]?.int64, length < least {
      invalid(path, value, "should be at least \(least) chars long")
    }
    if let pattern = schema["pattern"]?.string, !pattern.isEmpty, steps > 0,
      Pattern(pattern)?.matches(text, steps: &steps) == false
    {
      invalid(path, value, "should match '\(pattern)'")
    }
  }

  private mutating func checkNumber(
    _ number: JSONNumber, _ schema: JSONObject, _ path: String
  ) {
    guard let found = number.double else { return }
    func bound(_ name: String) -> (text: String, value: Double)? {
      guard case .number(let bound)? = schema[name], let value = bound.double else { return nil }
      return (bound.text, value)
    }
    if let factor = bound("multipleOf"), factor.value != 0 {
      let quotient = found / factor.value
      if quotient != quotient.rounded() {
        invalid(path, number.text, "should be a multiple of \(factor.text)")
      }
    }
    if let most = bound("maximum") {
      if schema["exclusiveMaximum"]?.bool == true {
        if found >= most.value { invalid(path, number.text, "should be less than \(most.text)") }
      } else if found > most.value {
        invalid(path, number.text, "should be less than or equal to \(most.text)")
      }
    }
    if let least = bound("minimum") {
      if schema["exclusiveMinimum"]?.bool == true {
        if found <= least.value {
          invalid(path, number.text, "should be greater than \(least.text)")
        }
      } else if found < least.value {
        invalid(path, number.text, "should be greater than or equal to \(least.text)")
      }
    }
  }

  private mutating func checkElements(
    _ elements: [JSONValue], _ schema: JSONObject, _ path: String
  ) {
    if let items = schema["items"]?.object {
      for (place, element) in elements.enumerated() { check(element, items, "\(path)[\(place)]") }
    }
    let count = Int64(elements.count)
    if let least = schema["minItems"]?.int64, count < least {
      invalid(path, "\(count)", "should have at least \(least) items")
    }
    if let most = schema["maxItems"]?.int64, count > most {
      report(path, .tooMany, "\(count)", "must have at most \(most) items")
    }
  }

  private mutating func checkMembers(
    _ object: JSONObject, _ schema: JSONObject, _ path: String
  ) {
    func place(of name: String) -> String { path.isEmpty ? name : "\(path).\(name)" }
    let count = Int64(object.count)
    if let least = schema["minProperties"]?.int64, count < least {
      invalid(path, "\(count)", "should have at least \(least) properties")
    }
    if let most = schema["maxProperties"]?.int64, count > most {
      report(path, .tooMany, "\(count)", "must have at most \(most) items")
    }
    for name in (schema["required"]?.array ?? []).compactMap(\.string) where object[name] == nil {
      report(place(of: name), .required)
    }
    for member in object.members {
      let own = schema["properties"]?[member.name]?.object
      if let own = own ?? schema["additionalProperties"]?.object {
        check(member.value, own, place(of: member.name))
      }
    }
  }

  // MARK: - Branches

  private mutating func checkBranches(
    of value: JSONValue, _ schema: JSONObject, _ path: String
  ) {
    func fits(_ schema: JSONValue) -> Bool {
      Self.errors(in: value, schema.object ?? JSONObject(), steps: &steps).isEmpty
    }
    if let schemas = schema["anyOf"]?.array, !schemas.isEmpty, !schemas.contains(where: fits) {
      report(
        path, .invalid, "\"\"", "\"\(path)\" must validate at least one schema (anyOf)")
    }
    if let schemas = schema["oneOf"]?.array, !schemas.isEmpty {
      let count = schemas.count(where: fits)
      if count != 1 {
        report(
          path, .invalid, "\"\"",
          "\"\(path)\" must validate one and only one schema (oneOf). "
            + (count == 0 ? "Found none valid" : "Found \(count) valid alternatives"))
      }
    }
    for branch in schema["allOf"]?.array ?? [] { check(value, branch.object ?? JSONObject(), path) }
    if let branch = schema["not"], branch.object != nil, fits(branch) {
      report(path, .invalid, "\"\"", "\"\(path)\" must not validate the schema (not)")
    }
  }
}
