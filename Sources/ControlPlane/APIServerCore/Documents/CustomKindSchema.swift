import Base
import JSON
import Objects

/// Converts the schema of a CustomResourceDefinition to the schema in the OpenAPI documents.
struct CustomKindSchema {
  let schemas: OpenAPISchemas

  /// Returns a kind's schema name, such as `example.e.v1.Sub` for the kind `Sub` in `e.example/v1`.
  static func schemaName(_ name: String, in kind: Kind) -> String {
    (kind.group.split(byte: ".").reversed() + ["\(kind.version).\(name)"])
      .joined(separator: ".")
  }

  func objectSchema(_ kind: Kind, schema: JSONObject, selectableFields: [String]) -> JSONValue {
    // As in Kubernetes, OpenAPI v2 omits the schema of a kind that accepts any field.
    let preservesUnknownFields =
      schemas.version == .v2 && schema["x-kubernetes-preserve-unknown-fields"] == true
    var object = preservesUnknownFields ? JSONObject() : publishedSchema(schema, isRoot: true)
    object["type"] = "object"
    object["x-kubernetes-group-version-kind"] = [
      OpenAPISchemas.groupVersionKind(kind.group, kind.version, kind.name)
    ]
    if !selectableFields.isEmpty {
      object["x-kubernetes-selectable-fields"] = .array(
        selectableFields.map { ["fieldPath": .string($0)] })
    }
    return .object(object)
  }

  func listSchema(_ name: String, of kind: Kind) -> JSONValue {
    var properties = resourceFields(metadata: "meta.v1.ListMeta")
    properties["items"] = [
      "description": .string("List of \(kind.plural)."), "type": "array",
      "items": schemas.reference(named: Self.schemaName(kind.name, in: kind)),
    ]
    return [
      "description": .string("\(name) is a list of \(kind.name)"), "type": "object",
      "required": ["items"], "properties": .object(properties),
      "x-kubernetes-group-version-kind": [
        OpenAPISchemas.groupVersionKind(kind.group, kind.version, name)
      ],
    ]
  }

  /// Returns the standard fields of every resource, with the descriptions of a built-in kind.
  private func resourceFields(metadata type: String) -> JSONObject {
    let model = type == "meta.v1.ListMeta" ? "core.v1.ConfigMapList" : "core.v1.ConfigMap"
    var fields = JSONObject()
    for name in ["apiVersion", "kind", "metadata"] {
      let reference = schemas.reference(type)
      let value: JSONValue =
        name != "metadata"
        ? ["type": "string"] : schemas.version == .v3 ? ["allOf": [reference]] : reference
      var field = value.object ?? JSONObject()
      field["description"] = SchemaDescriptions.kubernetes.fieldDescription(name, of: model).map(
        JSONValue.string)
      fields[name] = .object(field)
    }
    return fields
  }

  /// Keywords that stored CRDs may have although validation rejects them. Any of them would make
  /// kubectl reject the entire document.
  private static let unsupported: Set = [
    "id", "$schema", "$ref", "additionalItems", "patternProperties", "definitions", "dependencies",
  ]
  private static let types: [JSONValue] = [
    "array", "boolean", "integer", "number", "object", "string",
  ]
  private static let onlyInVersion3: Set = [
    "allOf", "anyOf", "oneOf", "not", "nullable", "default",
  ]

  private func publishedSchema(_ schema: JSONObject, isRoot: Bool = false) -> JSONObject {
    func publishedChildSchema(_ value: JSONValue) -> JSONValue {
      .object(publishedSchema(value.object ?? JSONObject()))
    }
    var object = JSONObject()
    for member in schema.members where !Self.unsupported.contains(member.name) {
      if schemas.version == .v2, Self.onlyInVersion3.contains(member.name) { continue }
      switch (member.name, member.value) {
      case ("type", let type) where !Self.types.contains(type): break
      case ("items", let value), ("not", let value):
        object[member.name] = publishedChildSchema(value)
      case ("additionalProperties", .object):
        object[member.name] = publishedChildSchema(member.value)
      case ("allOf", .array(let all)), ("anyOf", .array(let all)), ("oneOf", .array(let all)):
        object[member.name] = .array(all.map(publishedChildSchema))
      case ("properties", .object(let all)):
        let members = all.members.map {
          JSONObject.Member(name: $0.name, value: publishedChildSchema($0.value))
        }
        object[member.name] = .object(JSONObject(distinct: members))
      default: object[member.name] = member.value
      }
    }
    if isRoot || schema["x-kubernetes-embedded-resource"] == true {
      var properties = object["properties"]?.object ?? JSONObject()
      for field in resourceFields(metadata: "meta.v1.ObjectMeta").members {
        properties[field.name] = field.value
      }
      object["properties"] = .object(properties)
    }
    if schemas.version == .v2 {
      removeTypesUnsupportedByV2(&object, schema)
    } else if schema["x-kubernetes-int-or-string"] == true, object["anyOf"] == nil {
      object["anyOf"] = [["type": "integer"], ["type": "string"]]
    }
    return object
  }

  /// kubectl validates with OpenAPI v2, which cannot express null or unknown fields. Such values
  /// are published without a type, so that kubectl leaves their validation to the server.
  private func removeTypesUnsupportedByV2(_ object: inout JSONObject, _ schema: JSONObject) {
    if schema["nullable"] == true || schema["x-kubernetes-preserve-unknown-fields"] == true {
      for keyword in ["items", "properties"] { object[keyword] = nil }
      if schema["nullable"] == true || object["type"] == "object" { object["type"] = nil }
    }
    if object["type"] == "array", object["items"] == nil { object["type"] = nil }
    let required = (schema["required"]?.array ?? []).filter { name in
      let field = schema["properties"]?[name.string ?? ""] ?? schema["additionalProperties"]
      return field?["nullable"] != true
    }
    object["required"] = required.isEmpty ? .none : .array(required)
  }
}
