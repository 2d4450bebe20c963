import JSON

/// What a null means to Kubernetes' typed decoders. Every lane that takes an object from a user
/// goes through this, by `decoded`: the API server's bodies and patches, server-side apply,
/// `keelson apply`.
extension TypeSchema {
  /// The object without its nulls: a field that is null counts as one that nobody wrote, and a null
  /// in a map or a list is the zero of its type, as in Go: `{disk: null}` is `{disk: ""}`.
  ///
  /// Fields that the type does not have, and values that may be anything, stay as they are.
  /// `dropsEntries`: entries of maps go too, as kubectl leaves them out of what it sends.
  func withoutNulls(
    _ object: JSONObject, dropsEntries: Bool = false, schema: Schema = .kubernetes
  ) -> JSONObject {
    guard JSONValue.object(object).containsNull else { return object }
    return NullRule(schema: schema, dropsEntries: dropsEntries).applied(to: object, self)
  }
}

private struct NullRule {
  let schema: Schema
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
      guard let type = schema.membersType(of: name) else { return value }
      return .object(applied(to: object, type))
    case (.list(let element), .array(let elements)):
      return .array(elements.map { entry($0, element) })
    case (.map(let element), .object(let entries)):
      return .object(
        JSONObject(
          distinct: entries.members.compactMap { member in
            if dropsEntries, member.value.isNull { return nil }
            return .init(name: member.name, value: entry(member.value, element))
          }))
    case (.string, _), (.bytes, _), (.int32, _), (.int64, _), (.double, _), (.boolean, _),
      (.any, _), (.list, _), (.map, _), (.object, _):
      return value
    }
  }

  private func entry(_ value: JSONValue, _ type: FieldType) -> JSONValue {
    value.isNull ? zero(of: type) : applied(to: value, type)
  }

  private func zero(of type: FieldType) -> JSONValue {
    switch type {
    case .string, .bytes: ""
    case .int32, .int64, .double: 0
    case .boolean: false
    case .any, .list, .map: .null
    case .object(let name):
      switch schema.type(name)?.form {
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
    case .null: true
    case .bool, .number, .string: false
    case .array(let elements): elements.contains(where: \.containsNull)
    case .object(let object): object.members.contains { $0.value.containsNull }
    }
  }
}

extension Schema {
  /// What an object of the type has for members: a schema within a schema may stand where a list or
  /// a boolean may. Nil where it may have any.
  fileprivate func membersType(of name: String) -> TypeSchema? {
    guard let type = type(name) else { return nil }
    switch type.form {
    case .fields: return type
    case .schemaOrSchemas, .schemaOrBoolean, .schemaOrStrings:
      return self.type(SchemaCheck.schemaProperties)
    case .quantity, .intOrString, .time, .microTime, .duration, .any, .anyObject: return nil
    }
  }
}
