import JSON

/// The parts of which the schemas of an add-on's kinds are put together.
protocol SchemaParts {}

extension SchemaParts {
  static var text: JSONValue { ["type": "string"] }
  static var boolean: JSONValue { ["type": "boolean"] }
  static var integer: JSONValue { ["type": "integer"] }

  /// kubectl refuses a field that this object does not name.
  static func object(_ properties: JSONValue, required: JSONValue = []) -> JSONValue {
    ["type": "object", "properties": properties, "required": required]
  }

  /// This object keeps the fields that it does not name.
  static func openObject(_ properties: JSONValue = [:], required: JSONValue = []) -> JSONValue {
    JSONMergePatch.apply(
      ["x-kubernetes-preserve-unknown-fields": true], to: object(properties, required: required))
  }

  /// Describes a column of `kubectl get` that shows the text at this JSONPath.
  static func column(_ name: JSONValue, _ path: JSONValue) -> JSONValue {
    ["name": name, "type": "string", "jsonPath": path]
  }

  static func list(of item: JSONValue) -> JSONValue { ["type": "array", "items": item] }

  static func map(of value: JSONValue) -> JSONValue {
    ["type": "object", "additionalProperties": value]
  }
}
