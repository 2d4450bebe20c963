import JSON

/// Building blocks for the OpenAPI schemas of an add-on's kinds.
protocol OpenAPISchemaBuilding {}

extension OpenAPISchemaBuilding {
  static var text: JSONValue { ["type": "string"] }
  static var boolean: JSONValue { ["type": "boolean"] }
  static var integer: JSONValue { ["type": "integer"] }

  /// kubectl rejects fields that the schema does not list.
  static func objectSchema(_ properties: JSONValue, required: JSONValue = []) -> JSONValue {
    ["type": "object", "properties": properties, "required": required]
  }

  static func openObjectSchema(_ properties: JSONValue = [:], required: JSONValue = []) -> JSONValue
  {
    JSONMergePatch.apply(
      ["x-kubernetes-preserve-unknown-fields": true],
      to: objectSchema(properties, required: required))
  }

  /// Returns a `kubectl get` column that shows the string at this JSONPath.
  static func printerColumn(_ name: JSONValue, _ path: JSONValue) -> JSONValue {
    ["name": name, "type": "string", "jsonPath": path]
  }

  static func listSchema(of item: JSONValue) -> JSONValue { ["type": "array", "items": item] }

  static func mapSchema(of value: JSONValue) -> JSONValue {
    ["type": "object", "additionalProperties": value]
  }
}
