import Base
public import JSON

/// Validates a value against its schema type. It accepts any input and reports mismatches; it never
/// traps.
public struct SchemaValidator {
  private let schema = Schema.kubernetes
  private let requiresFields: Bool
  private let onlyDecodes: Bool
  private let problemsMax: Int
  private var problems: [SchemaProblem] = []
  private var path: [PathPart] = []

  private enum PathPart {
    case field(String)
    case index(Int)
    case key(String)
  }

  /// The struct and field that contain a value, for Go-style error messages.
  private struct FieldLocation {
    let type: TypeSchema
    let field: FieldSchema
  }

  /// Returns at most `problemsMax` problems, in document order. Missing required fields follow the
  /// other problems of their object. Null is treated as missing, as in Go. In Kubernetes, required
  /// fields are checked by validation, not by decoding.
  public static func problems(
    in object: JSONObject, type: TypeSchema, requiresFields: Bool = true, problemsMax: Int = 32
  ) -> [SchemaProblem] {
    var check = SchemaValidator(requiresFields: requiresFields, problemsMax: problemsMax)
    check.check(object, type)
    return check.problems
  }

  /// Returns the first value that cannot be decoded, because it has the wrong type or format.
  /// Unknown fields, missing fields and strings that only validation rejects are not reported.
  public static func firstDecodingProblem(in object: JSONObject, type: TypeSchema) -> SchemaProblem?
  {
    var check = SchemaValidator(requiresFields: false, onlyDecodes: true, problemsMax: 1)
    check.check(object, type)
    return check.problems.first
  }

  private init(requiresFields: Bool, onlyDecodes: Bool = false, problemsMax: Int) {
    self.requiresFields = requiresFields
    self.onlyDecodes = onlyDecodes
    self.problemsMax = max(1, problemsMax)
    path.reserveCapacity(12)
  }

  private mutating func check(_ object: JSONObject, _ type: TypeSchema) {
    guard !requiresFields else { return checkMembers(of: object, type) }
    let number = type.cacheKey(of: onlyDecodes ? .decodable : .valid)
    if object.hasPassed(check: number) { return }
    checkMembers(of: object, type)
    if problems.isEmpty { object.recordPassed(check: number) }
  }

  private mutating func checkMembers(of object: JSONObject, _ type: TypeSchema) {
    let members = object.members
    for index in members.indices {
      members.withElement(at: index) { check($0, of: type) }
      if problems.count >= problemsMax { return }
    }
    guard requiresFields else { return }
    for field in type.fields where field.isRequired && object[field.name]?.isNull ?? true {
      path.append(.field(field.name))
      report(.missing(expected: expectedTypeDescription(field.type)))
      path.removeLast()
    }
  }

  private mutating func check(_ member: JSONObject.Member, of type: TypeSchema) {
    let field = type.field(member.name)
    if let field, isPlainScalar(member.value, field.type, of: field) { return }
    path.append(.field(member.name))
    if let field {
      check(member.value, field.type, FieldLocation(type: type, field: field))
    } else if !onlyDecodes {
      report(.unknownField(strictPath: strictPath))
    }
    path.removeLast()
  }

  /// Returns whether the value is valid because of its JSON type alone. Most values are, and need
  /// no path.
  private func isPlainScalar(_ value: JSONValue, _ type: FieldType, of field: FieldSchema) -> Bool {
    switch type {
    case .string: if case .string = value { onlyDecodes || field.allowed.isEmpty } else { false }
    case .boolean: value.bool != nil
    case .int32, .int64: value.int64.flatMap { Int32(exactly: $0) } != nil
    case .bytes, .double, .any, .object, .list, .map: false
    }
  }

  private mutating func check(_ value: JSONValue, _ type: FieldType, _ location: FieldLocation) {
    guard !value.isNull else { return }
    switch (type, value) {
    case (.any, _), (.boolean, .bool): return
    case (.double, .number(let number)) where number.double != nil: return
    case (.string, .string(let text)): checkAllowedValue(text, location.field)
    case (.bytes, .string(let text)): checkBase64(text)
    case (.int32, .number(let number))
    where number.int64.map { Int32(exactly: $0) != nil } ?? false,
      (.int64, .number(let number)) where number.int64 != nil:
      return
    case (.object(let name), _):
      guard let type = location.field.nestedType(name) else { return }
      checkJSONForm(value, type, location)
    case (.list(let element), .array(let elements)):
      for (index, value) in elements.enumerated() {
        path.append(.index(index))
        check(value, element, location)
        path.removeLast()
        if problems.count >= problemsMax { return }
      }
    case (.map(let element), .object(let entries)):
      for member in entries.members where !isPlainScalar(member.value, element, of: location.field)
      {
        path.append(.key(member.name))
        check(member.value, element, location)
        path.removeLast()
        if problems.count >= problemsMax { return }
      }
    case (.string, _), (.bytes, _), (.int32, _), (.int64, _), (.double, _), (.boolean, _),
      (.list, _), (.map, _):
      reportTypeMismatch(value, type, location)
    }
  }

  private mutating func checkJSONForm(
    _ value: JSONValue, _ type: TypeSchema, _ location: FieldLocation
  ) {
    switch (type.jsonForm, value) {
    case (.fields, .object(let object)): check(object, type)
    case (.any, _), (.anyObject, .object), (.schemaOrBoolean, .bool): return
    case (.quantity, _): checkQuantity(value)
    case (.intOrString, _): checkIntOrString(value)
    case (.time, .string(let text)): checkTime(text, GoTimeParser.seconds)
    case (.microTime, .string(let text)): checkTime(text, GoTimeParser.micro)
    case (.duration, .string): return
    case (.time, _), (.microTime, _), (.duration, _):
      reportMalformed(
        value, expectedTypeDescription(.object(type.name)),
        "json: cannot unmarshal \(value.goKind) into Go value of type string")
    case (.schemaOrSchemas, .array(let elements)), (.schemaOrStrings, .array(let elements)):
      let inner: FieldType =
        type.jsonForm == .schemaOrStrings ? .string : .object(Self.schemaProperties)
      for (index, element) in elements.enumerated() where problems.count < problemsMax {
        path.append(.index(index))
        check(element, inner, location)
        path.removeLast()
      }
    case (.schemaOrSchemas, .object(let object)), (.schemaOrBoolean, .object(let object)),
      (.schemaOrStrings, .object(let object)):
      if let properties = schema.type(Self.schemaProperties) { check(object, properties) }
    case (.fields, _), (.anyObject, _), (.schemaOrSchemas, _), (.schemaOrBoolean, _),
      (.schemaOrStrings, _):
      reportTypeMismatch(value, .object(type.name), location)
    }
  }

  static let schemaProperties = "apiextensions.v1.JSONSchemaProps"

  // MARK: - Strings

  private mutating func checkAllowedValue(_ text: String, _ field: FieldSchema) {
    guard !onlyDecodes, !field.allowed.isEmpty, !text.isEmpty,
      !field.allowed.contains(where: { $0.hasSameBytes(of: text) })
    else { return }
    report(.unsupported(found: text, allowed: field.allowed))
  }

  private mutating func checkBase64(_ text: String) {
    guard let offset = GoBase64.invalidByteOffset(in: text) else { return }
    report(
      .malformed(
        expected: expectedTypeDescription(.bytes), found: "\"\(text)\"",
        text: "illegal base64 data at input byte \(offset)"))
  }

  private mutating func checkQuantity(_ value: JSONValue) {
    guard Quantity(json: value) == nil else { return }
    let text = value.string ?? value.goText
    reportMalformed(
      value, "a quantity such as 500m or 64Mi",
      Quantity.matchesPattern(text)
        ? "unable to parse quantity's suffix"
        : "quantities must match the regular expression "
          + "'^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'")
  }

  private mutating func checkIntOrString(_ value: JSONValue) {
    guard IntOrString(json: value) == nil else { return }
    reportMalformed(
      value, "a 32-bit integer or a string",
      "json: cannot unmarshal \(value.goFound) into Go value of type int32")
  }

  private mutating func checkTime(_ text: String, _ layout: GoTimeParser) {
    guard let error = layout.parseError(in: text) else { return }
    report(
      .malformed(
        expected: "a timestamp such as \(layout.example)", found: "\"\(text)\"", text: error))
  }

  // MARK: - Reports

  private mutating func reportMalformed(_ value: JSONValue, _ expected: String, _ text: String) {
    report(.malformed(expected: expected, found: value.goFound, text: text))
  }

  private mutating func reportTypeMismatch(
    _ value: JSONValue, _ type: FieldType, _ location: FieldLocation
  ) {
    let isNumeric = type == .int32 || type == .int64
    let goPath = path.compactMap { part in
      if case .field(let name) = part { name } else { nil }
    }
    report(
      .wrongType(
        expected: expectedTypeDescription(type), found: isNumeric ? value.goFound : value.goKind,
        field: ([location.type.shortName] + goPath).joined(separator: "."), goType: goType(type)))
  }

  private mutating func report(_ reason: SchemaProblem.Reason) {
    guard problems.count < problemsMax else { return }
    problems.append(SchemaProblem(path: pathText { "[\($0)]" }, reason: reason))
  }

  private var strictPath: String { pathText { ".\($0)" } }

  private func pathText(key: (String) -> String) -> String {
    path.reduce(into: "") { text, part in
      switch part {
      case .field(let name): text += text.isEmpty ? name : ".\(name)"
      case .index(let index): text += "[\(index)]"
      case .key(let name): text += key(name.truncated())
      }
    }
  }

  private func expectedTypeDescription(_ type: FieldType) -> String {
    switch type {
    case .string: "a string"
    case .bytes: "a base64 string"
    case .int32: "a 32-bit integer"
    case .int64: "a 64-bit integer"
    case .double: "a number"
    case .boolean: "true or false"
    case .any: "any value"
    case .list: "a list"
    case .map: "an object"
    case .object(let name):
      switch schema.type(name)?.jsonForm {
      case .quantity: "a quantity such as 500m or 64Mi"
      case .intOrString: "a 32-bit integer or a string"
      case .time, .microTime: "a timestamp such as \(GoTimeParser.seconds.example)"
      case .duration: "a duration such as 1m30s"
      case .any: "any value"
      case .schemaOrSchemas: "an object or a list of objects"
      case .schemaOrBoolean: "an object, true or false"
      case .schemaOrStrings: "an object or a list of strings"
      case .fields, .anyObject, nil: "an object"
      }
    }
  }

  /// Returns the Go name of a type, such as `[]v1.Container`.
  private func goType(_ type: FieldType) -> String {
    switch type {
    case .string: "string"
    case .bytes: "[]uint8"
    case .int32: "int32"
    case .int64: "int64"
    case .double: "float64"
    case .boolean: "bool"
    case .any: "interface {}"
    case .list(let element): "[]\(goType(element))"
    case .map(let element): "map[string]\(goType(element))"
    case .object(let name): name.split(byte: ".").suffix(2).joined(separator: ".")
    }
  }
}

// MARK: - Pruning

extension SchemaValidator {
  /// Returns the object without unknown fields. Values of the wrong type are kept.
  public static func pruned(_ object: JSONObject, type: TypeSchema) -> JSONObject {
    JSONObject(
      distinct: object.members.compactMap { member in
        type.field(member.name).map {
          JSONObject.Member(name: member.name, value: pruned(member.value, $0.type))
        }
      })
  }

  private static func pruned(_ value: JSONValue, _ type: FieldType) -> JSONValue {
    switch (type, value) {
    case (.object(let name), _): Schema.kubernetes.type(name).map { pruned(value, $0) } ?? value
    case (.list(let element), .array), (.map(let element), .object):
      value.replacingChildren { pruned($0, element) as JSONValue } ?? value
    default: value
    }
  }

  private static func pruned(_ value: JSONValue, _ type: TypeSchema) -> JSONValue {
    switch (type.jsonForm, value) {
    case (.fields, .object(let object)): .object(pruned(object, type: type))
    case (.schemaOrSchemas, .object), (.schemaOrBoolean, .object), (.schemaOrStrings, .object):
      pruned(value, .object(schemaProperties))
    case (.schemaOrSchemas, .array): pruned(value, .list(.object(schemaProperties)))
    default: value
    }
  }
}

extension JSONValue {
  /// Go's name for the kind of a JSON value.
  public var goKind: String {
    switch self {
    case .null: "null"
    case .bool: "bool"
    case .number: "number"
    case .string: "string"
    case .array: "array"
    case .object: "object"
    }
  }

  /// Like `goKind`, but includes the text of a number.
  var goFound: String {
    if case .number(let number) = self { "number \(number.text)" } else { goKind }
  }
}
