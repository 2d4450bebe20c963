import Base
public import JSON

/// Removes the empty fields that Kubernetes types omit when serialized (Go's `omitempty`), so that
/// a client that reads an object and writes it back causes no change.
///
/// A Go pointer distinguishes empty from missing, as in `emptyDir: {}`, so both are preserved, as
/// are map entries. The table is built once from the schema.
public struct EmptyFieldRemover: Sendable {
  static let kubernetes = EmptyFieldRemover(.kubernetes)

  private struct FieldRule: Sendable {
    let omitted: OmittedValue
    let layout: NestedObjectLayout?
  }

  /// The empty value that is omitted, in addition to null.
  fileprivate enum OmittedValue: Sendable {
    /// No value is omitted, not even null.
    case nothing
    case null
    case text
    case number
    case flag
    case list
    case map
  }

  private let schema: Schema
  /// The fields of each type of the schema, in the schema's order.
  private let fields: [[FieldRule]]

  private init(_ schema: Schema) {
    self.schema = schema
    var typeIndices: [String: Int] = [:]
    for (position, type) in schema.types.enumerated() {
      switch type.jsonForm {
      case .fields: typeIndices[type.name] = position
      // These types are unions that can contain a nested schema, so treat them as a schema.
      case .schemaOrSchemas, .schemaOrBoolean, .schemaOrStrings:
        typeIndices[type.name] = schema.typeIndex(SchemaValidator.schemaProperties)
      case .quantity, .intOrString, .time, .microTime, .duration, .any, .anyObject: break
      }
    }
    fields = schema.types.map { type in
      type.fields.map {
        FieldRule(omitted: OmittedValue($0), layout: NestedObjectLayout($0.type, typeIndices))
      }
    }
  }

  /// Returns the object without its empty fields. Unknown fields are kept.
  public static func removingEmptyFields(from object: JSONObject, of kind: Kind) -> JSONObject {
    let position = kubernetes.schema.typeIndex(of: kind)
    return position.flatMap { kubernetes.withoutEmptyFields(object, $0) } ?? object
  }

  /// Returns a nested object, given its type's name, without its empty fields.
  public static func removingEmptyFields(from object: JSONObject, type name: String) -> JSONObject {
    kubernetes.schema.typeIndex(name).flatMap { kubernetes.withoutEmptyFields(object, $0) }
      ?? object
  }

  // MARK: - Traversal, which returns nil if nothing is removed

  private func withoutEmptyFields(_ object: JSONObject, _ type: Int) -> JSONObject? {
    let typeSchema = schema.types[type]
    let check = typeSchema.cacheKey(of: .withoutEmptyFields)
    if object.hasPassed(check: check) { return nil }
    let (members, rules) = (object.members, fields[type])
    var result: [JSONObject.Member]?
    for position in members.indices {
      let action = members.withElement(at: position) { self.action(for: $0, typeSchema, rules) }
      if case .keep = action {
        result?.append(members[position])
        continue
      }
      if result == nil { result = Array(members[..<position]) }
      if case .replace(let value) = action {
        result?.append(JSONObject.Member(name: members[position].name, value: value))
      }
    }
    if result == nil { object.recordPassed(check: check) }
    return result.map(JSONObject.init(distinct:))
  }

  private enum Action {
    case keep, remove
    case replace(JSONValue)
  }

  private func action(for member: JSONObject.Member, _ type: TypeSchema, _ rules: [FieldRule])
    -> Action
  {
    guard member.value.mayHoldEmptyFields, let index = type.index(ofField: member.name) else {
      return .keep
    }
    if rules[index].omitted.omits(member.value) { return .remove }
    let value = rules[index].layout?.replacingObjects(in: member.value, withoutEmptyFields)
    return value.map(Action.replace) ?? .keep
  }
}

extension EmptyFieldRemover.OmittedValue {
  fileprivate init(_ field: FieldSchema) {
    switch field.type {
    case _ where !field.omitsEmpty: self = .nothing
    case .object: self = field.isPointer || field.omitsZero ? .null : .nothing
    case _ where field.isPointer: self = .null
    case .string, .bytes: self = .text
    case .int32, .int64, .double: self = .number
    case .boolean: self = .flag
    case .list: self = .list
    case .map: self = .map
    case .any: self = .null
    }
  }

  fileprivate func omits(_ value: JSONValue) -> Bool {
    switch value {
    case .null: self != .nothing
    case .string(let text): self == .text && text.utf8.isEmpty
    case .number(let number): self == .number && number.int64 == 0
    case .bool(let flag): self == .flag && !flag
    case .array(let elements): self == .list && elements.isEmpty
    case .object(let entries): self == .map && entries.isEmpty
    }
  }
}

extension JSONValue {
  /// Whether the value is empty, an array or an object. Other values need no schema lookup.
  fileprivate var mayHoldEmptyFields: Bool {
    switch self {
    case .null, .array, .object: true
    case .bool(let flag): !flag
    case .number(let number): number.int64 == 0
    case .string(let text): text.utf8.isEmpty
    }
  }
}
