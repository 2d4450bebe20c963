import JSON
import KubeClientCore

/// Building blocks for the OpenAPI schemas of an add-on's kinds.
protocol OpenAPISchemaBuilding {}

extension OpenAPISchemaBuilding {
  static var text: JSONValue { ["type": "string"] }
  static var boolean: JSONValue { ["type": "boolean"] }
  static var integer: JSONValue { ["type": "integer"] }

  static var ageColumn: JSONValue {
    ["name": "Age", "type": "date", "jsonPath": ".metadata.creationTimestamp"]
  }

  /// Returns the schema of an object in which kubectl rejects fields other than `properties`.
  static func objectSchema(_ properties: JSONValue, required: JSONValue = []) -> JSONValue {
    ["type": "object", "properties": properties, "required": required]
  }

  static func openObjectSchema(_ properties: JSONValue = [:], required: JSONValue = []) -> JSONValue
  {
    objectSchema(properties, required: required)
      .merging(["x-kubernetes-preserve-unknown-fields": true])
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
