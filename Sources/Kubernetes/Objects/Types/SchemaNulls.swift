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
    guard JSONValue.object(object).containsNull else { return object }
    return NullRemover(dropsEntries: dropsEntries).applied(to: object, self)
  }
}

private struct NullRemover {
  let dropsEntries: Bool

  func applied(to object: JSONObject, _ type: TypeSchema) -> JSONObject {
    JSONObject(
      distinct: object.members.compactMap { member in
        guard let field = type.field(member.name) else { return member }
        guard !member.value.isNull else { return nil }
        return .init(name: member.name, value: applied(to: member.value, field.type))
      })
  }

  private func applied(to value: JSONValue, _ type: FieldType) -> JSONValue {
    switch (type, value) {
    case (.object(let name), .object(let object)):
      guard let type = Schema.kubernetes.membersType(of: name) else { return value }
      return .object(applied(to: object, type))
    case (.list(let element), .array(let elements)):
      return .array(elements.map { entryWithoutNulls($0, element) })
    case (.map(let element), .object(let entries)):
      return .object(
        JSONObject(
          distinct: entries.members.compactMap { member in
            if dropsEntries, member.value.isNull { return nil }
            return .init(name: member.name, value: entryWithoutNulls(member.value, element))
          }))
    case (.string, _), (.bytes, _), (.int32, _), (.int64, _), (.double, _), (.boolean, _),
      (.any, _), (.list, _), (.map, _), (.object, _):
      return value
    }
  }

  private func entryWithoutNulls(_ value: JSONValue, _ type: FieldType) -> JSONValue {
    value.isNull ? zeroValue(of: type) : applied(to: value, type)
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

extension JSONValue {
  fileprivate var containsNull: Bool {
    switch self {
    case .null: return true
    case .bool, .number, .string: return false
    case .array(let elements): return elements.contains(where: \.containsNull)
    case .object(let object):
      if object.hasPassed(check: UntypedCheck.withoutNulls.rawValue) { return false }
      let members = object.members
      let hasNull = members.indices.contains { index in
        members.withElement(at: index) { $0.value.containsNull }
      }
      if !hasNull { object.recordPassed(check: UntypedCheck.withoutNulls.rawValue) }
      return hasNull
    }
  }
}

extension Schema {
  /// Returns the type that defines an object's members, or nil if any member is allowed. For a
  /// union of a schema with a list or a boolean, that is the type of the schema.
  fileprivate func membersType(of name: String) -> TypeSchema? {
    guard let type = type(name) else { return nil }
    switch type.jsonForm {
    case .fields: return type
    case .schemaOrSchemas, .schemaOrBoolean, .schemaOrStrings:
      return self.type(SchemaValidator.schemaProperties)
    case .quantity, .intOrString, .time, .microTime, .duration, .any, .anyObject: return nil
    }
  }
}
