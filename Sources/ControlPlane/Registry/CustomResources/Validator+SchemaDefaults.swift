import Base
import JSON
import Objects

/// The defaults of a custom resource's schema: each must be a value that its own schema takes, with
/// no fields that would be dropped (apiextensions pkg/apiserver/schema/defaulting
/// ValidateDefaults).
extension Validator {
  private static let depthMax = 64

  /// Of the schema at the present place, which is the one of whole objects.
  mutating func rootDefaults(of schema: JSONObject) {
    if let value = schema["default"], !value.isNull {
      within("default") { validator in
        for field in ["apiVersion", "kind"] where (value[field]?.string ?? "").isEmpty {
          validator.required(field, "must not be empty")
        }
      }
    }
    defaults(below: schema, depth: 0, isRoot: true)
  }

  private mutating func defaults(below schema: JSONObject, depth: Int, isRoot: Bool) {
    guard depth < Self.depthMax else { return }
    ifObject("items", of: schema) { $0.defaults(of: $1, depth: depth + 1) }
    ifObject("properties", of: schema) { validator, properties in
      for member in properties.members {
        guard let property = member.value.object else { continue }
        validator.within(key: member.name) { validator in
          if isRoot, member.name == "metadata" {
            validator.noDefaults(in: property, depth: depth + 1)
          } else {
            validator.defaults(of: property, depth: depth + 1)
          }
        }
      }
    }
  }

  private mutating func defaults(of schema: JSONObject, depth: Int) {
    if let value = schema["default"], !value.isNull {
      if Self.pruned(value, schema, depth: 0) != value {
        report(
          .invalid, "default", value: GoText.value(value), "must not have unknown fields")
      }
      for error in SchemaValue.errors(in: value, schema, steps: &patternSteps) {
        let field = error.path.isEmpty ? "default" : "default.\(error.path)"
        report(error.type, field, value: error.value, error.detail)
      }
    }
    defaults(below: schema, depth: depth, isRoot: false)
  }

  /// What every object has is not the schema's to fill.
  private mutating func noDefaults(in schema: JSONObject, depth: Int) {
    if let value = schema["default"], !value.isNull {
      forbidden("default", "must not be set in top-level metadata")
    }
    guard depth < Self.depthMax, let properties = schema["properties"]?.object else { return }
    within("properties") { validator in
      for member in properties.members {
        guard let property = member.value.object else { continue }
        validator.within(key: member.name) { $0.noDefaults(in: property, depth: depth + 1) }
      }
    }
  }

  /// The value without the fields that the schema does not know.
  private static func pruned(_ value: JSONValue, _ schema: JSONObject, depth: Int) -> JSONValue {
    guard depth < depthMax else { return value }
    switch value {
    case .null, .bool, .number, .string: return value
    case .array(let elements):
      guard let items = schema["items"]?.object else { return value }
      return .array(elements.map { pruned($0, items, depth: depth + 1) })
    case .object(let object):
      let keepsAll =
        schema["x-kubernetes-preserve-unknown-fields"]?.bool == true
        || schema["additionalProperties"]?.bool == true
      let others = schema["additionalProperties"]?.object
      let isWhole = schema["x-kubernetes-embedded-resource"]?.bool == true
      return .object(
        JSONObject(
          object.members.compactMap { member in
            if isWhole, ["apiVersion", "kind", "metadata"].contains(member.name) { return member }
            guard let known = schema["properties"]?[member.name]?.object ?? others else {
              return keepsAll ? member : nil
            }
            return .init(name: member.name, value: pruned(member.value, known, depth: depth + 1))
          }))
    }
  }
}
