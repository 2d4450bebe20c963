import Base
import JSON

/// Handles nulls as Kubernetes' typed decoders do. Every path that accepts an object from a user
/// applies this through `roundTripped`: the API server's bodies and patches, server-side apply, and
/// `keelson apply`.
extension TypeSchema {
  /// Returns the object without nulls. A null field is treated as unset, and a null in a map or a
  /// list becomes the zero value of its type, as in Go: `{disk: null}` becomes `{disk: ""}`.
  ///
  /// Unknown fields and untyped values are unchanged. With `dropsEntries`, null map entries are
  /// removed, as kubectl does before it sends an object.
  func withoutNulls(_ object: JSONObject, dropsEntries: Bool = false) -> JSONObject {
    guard object.containsNull else { return object }
    return NullRemover(dropsEntries: dropsEntries).applied(to: object, self) ?? object
  }
}

/// Removes the nulls of an object, guided by its type. The methods return nil if nothing changes,
/// so that unchanged parts stay shared with other objects and are still held as text.
private struct NullRemover {
  let dropsEntries: Bool

  func applied(to object: JSONObject, _ type: TypeSchema) -> JSONObject? {
    guard !object.isTextWithoutNulls else { return nil }
    var result: JSONObject?
    for member in object.members {
      switch member.value {
      case .bool, .number, .string: continue
      case .null:
        guard type.field(member.name) != nil else { continue }
        result = result ?? object
        result?[member.name] = Optional.none
      case .array, .object:
        guard let field = type.field(member.name),
          let value = applied(to: member.value, field.type, in: field)
        else { continue }
        result = result ?? object
        result?[member.name] = value
      }
    }
    return result
  }

  private func applied(to value: JSONValue, _ type: FieldType, in field: FieldSchema) -> JSONValue?
  {
    switch (type, value) {
    case (.object(let name), .object(let object)):
      guard let type = field.nestedType(name)?.membersType else { return .none }
      return applied(to: object, type).map(JSONValue.object)
    case (.map(let element), .object(var entries))
    where dropsEntries && entries.members.contains(where: \.value.isNull):
      entries.removeAll(where: \.value.isNull)
      return entriesWithoutNulls(.object(entries), element, in: field) ?? .object(entries)
    case (.list(let element), .array), (.map(let element), .object):
      return entriesWithoutNulls(value, element, in: field)
    default: return .none
    }
  }

  private func entriesWithoutNulls(
    _ collection: JSONValue, _ type: FieldType, in field: FieldSchema
  ) -> JSONValue? {
    collection.replacingChildren { entry in
      entry.isNull ? .some(zeroValue(of: type)) : applied(to: entry, type, in: field)
    }
  }

  private func zeroValue(of type: FieldType) -> JSONValue {
    switch type {
    case .string, .bytes: ""
    case .int32, .int64, .double: 0
    case .boolean: false
    case .any, .list, .map: .null
    case .object(let name):
      switch Schema.kubernetes.type(name)?.jsonForm {
      case .fields: [:]
      case .quantity: "0"
      case .intOrString: 0
      case .time, .microTime, .duration, .any, .anyObject, .schemaOrSchemas, .schemaOrBoolean,
        .schemaOrStrings, nil:
        .null
      }
    }
  }
}

extension JSONObject {
  /// Whether the object is held as a text that has no nulls. The check does not parse the text.
  fileprivate var isTextWithoutNulls: Bool {
    if hasPassed(check: UntypedCheck.withoutNulls.rawValue) { return true }
    guard isHeldAsText(without: "null") else { return false }
    recordPassed(check: UntypedCheck.withoutNulls.rawValue)
    return true
  }

  fileprivate var containsNull: Bool {
    guard !isTextWithoutNulls else { return false }
    let members = members
    return members.indices.contains { members.withElement(at: $0) { $0.value.containsNull } }
  }
}

extension JSONValue {
  fileprivate var containsNull: Bool {
    switch self {
    case .null: true
    case .bool, .number, .string: false
    case .array(let elements): elements.contains(where: \.containsNull)
    case .object(let object): object.containsNull
    }
  }
}

extension TypeSchema {
  /// The type that defines an object's members, or nil if any member is allowed. For a union of a
  /// schema with a list or a boolean, that is the type of the schema.
  fileprivate var membersType: TypeSchema? {
    switch jsonForm {
    case .fields: return self
    case .schemaOrSchemas, .schemaOrBoolean, .schemaOrStrings:
      return Schema.kubernetes.type(SchemaValidator.schemaProperties)
    case .quantity, .intOrString, .time, .microTime, .duration, .any, .anyObject: return nil
    }
  }
}
