import Base
import JSON
import Protobuf

/// Encodes OpenAPI 2 documents in protobuf for kubectl, with the field numbers of gnostic's
/// OpenAPIv2.proto. The input comes from `OpenAPIPaths`, `OpenAPISchemas` and `CustomKindSchema`.
struct GnosticEncoding {
  private var buffer = ByteBuffer()

  // MARK: - Document

  /// Returns the start of a document. Any number of `bytes(paths:definitions:)` may follow it,
  /// because protobuf merges the messages of a field that comes more than once.
  static func head(_ title: String, _ version: String) -> Bytes {
    var encoding = GnosticEncoding()
    encoding.string("2.0", 1)
    encoding.nested(2) { encoding in
      encoding.string(.string(title), 1)
      encoding.string(.string(version), 2)
    }
    return encoding.buffer.take()
  }

  static func bytes(paths: JSONObject, definitions: JSONObject) -> Bytes {
    var encoding = GnosticEncoding()
    encoding.nested(8) { encoding in
      for path in paths.members { encoding.named(path.name, 2) { $0.pathItem(path.value) } }
    }
    encoding.nested(9) { encoding in
      for definition in definitions.members {
        encoding.named(definition.name, 1) { $0.schema(definition.value) }
      }
    }
    return encoding.buffer.take()
  }

  private mutating func pathItem(_ item: JSONValue) {
    let methods: [(name: String, number: UInt32)] = [
      ("get", 2), ("put", 3), ("post", 4), ("delete", 5), ("patch", 8),
    ]
    for method in methods {
      guard let operation = item[method.name] else { continue }
      nested(method.number) { $0.operation(operation) }
    }
    for parameter in item["parameters"]?.array ?? [] {
      nested(9) { $0.parametersItem(parameter) }
    }
  }

  private mutating func operation(_ operation: JSONValue) {
    strings(operation["tags"], 1)
    string(operation["description"], 3)
    string(operation["operationId"], 5)
    strings(operation["produces"], 6)
    strings(operation["consumes"], 7)
    for parameter in operation["parameters"]?.array ?? [] {
      nested(8) { $0.parametersItem(parameter) }
    }
    nested(9) { encoding in
      for response in operation["responses"]?.object?.members ?? [] {
        // Field 1 of ResponseValue is a Response.
        encoding.named(response.name, 1) { $0.nested(1) { $0.response(response.value) } }
      }
    }
    extensions(of: operation, 13)
  }

  private mutating func response(_ response: JSONValue) {
    string(response["description"], 1)
    // Field 1 of SchemaItem is a Schema.
    if let schema = response["schema"] { nested(2) { $0.nested(1) { $0.schema(schema) } } }
  }

  // MARK: - Parameters

  /// Writes a ParametersItem, whose field 1 is a Parameter. In a Parameter, field 1 is a body
  /// parameter and field 2 any other, with field 3 for a query and field 4 for a path.
  private mutating func parametersItem(_ parameter: JSONValue) {
    nested(1) { encoding in
      switch parameter["in"]?.string {
      case "body"?: encoding.nested(1) { $0.body(parameter) }
      case "path"?: encoding.nested(2) { $0.nested(4) { $0.parameter(parameter, type: 5) } }
      default: encoding.nested(2) { $0.nested(3) { $0.parameter(parameter, type: 6) } }
      }
    }
  }

  private mutating func body(_ parameter: JSONValue) {
    string(parameter["description"], 1)
    string(parameter["name"], 2)
    string(parameter["in"], 3)
    flag(parameter["required"], 4)
    if let schema = parameter["schema"] { nested(5) { $0.schema(schema) } }
  }

  private mutating func parameter(_ parameter: JSONValue, type: UInt32) {
    flag(parameter["required"], 1)
    string(parameter["in"], 2)
    string(parameter["description"], 3)
    string(parameter["name"], 4)
    string(parameter["type"], type)
    // uniqueItems is field 20 for a query parameter and 19 for a path parameter.
    flag(parameter["uniqueItems"], type + 14)
  }

  // MARK: - Schemas

  private mutating func schema(_ schema: JSONValue) {
    string(schema["$ref"], 1)
    string(schema["format"], 2)
    string(schema["title"], 3)
    string(schema["description"], 4)
    if let value = schema["default"] { any(value, 5) }
    limits(of: schema)
    strings(schema["required"], 19)
    for value in schema["enum"]?.array ?? [] { any(value, 20) }
    if let inner = schema["additionalProperties"] {
      nested(21) { encoding in
        guard let flag = inner.bool else { return encoding.nested(1) { $0.schema(inner) } }
        encoding.buffer.write(varint: flag ? 1 : 0, field: 2)
      }
    }
    if schema["type"] != nil { nested(22) { $0.string(schema["type"], 1) } }
    if let items = schema["items"] { nested(23) { $0.nested(1) { $0.schema(items) } } }
    if let properties = schema["properties"]?.object {
      nested(25) { encoding in
        for property in properties.members {
          encoding.named(property.name, 1) { $0.schema(property.value) }
        }
      }
    }
    extensions(of: schema, 31)
  }

  private mutating func limits(of schema: JSONValue) {
    for (keyword, number) in [("multipleOf", 6 as UInt32), ("maximum", 7), ("minimum", 9)] {
      guard case .number(let bound)? = schema[keyword], let bound = bound.double else { continue }
      buffer.write(fixed64: bound.bitPattern, field: number)
    }
    flag(schema["exclusiveMaximum"], 8)
    flag(schema["exclusiveMinimum"], 10)
    string(schema["pattern"], 13)
    for (keyword, number) in [
      ("maxLength", 11 as UInt32), ("minLength", 12), ("maxItems", 14), ("minItems", 15),
      ("maxProperties", 17), ("minProperties", 18),
    ] {
      guard let count = schema[keyword]?.int64 else { continue }
      buffer.write(varint: UInt64(bitPattern: count), field: number)
    }
  }

  /// Writes the members whose names start with `x-` as NamedAny.
  private mutating func extensions(of value: JSONValue, _ number: UInt32) {
    for member in value.object?.members ?? [] where member.name.hasPrefix("x-") {
      named(member.name, number) { $0.buffer.write(string: member.value.text(), field: 2) }
    }
  }

  // MARK: - Fields

  private mutating func nested(
    _ number: UInt32, _ body: (inout GnosticEncoding) -> Void
  ) {
    buffer.write(varint: UInt64(number << 3 | 2))
    let position = buffer.beginNested()
    body(&self)
    buffer.endNested(position)
  }

  /// Writes a message with a name in field 1 and its value in field 2.
  private mutating func named(
    _ name: String, _ number: UInt32, _ body: (inout GnosticEncoding) -> Void
  ) {
    nested(number) { encoding in
      encoding.buffer.write(string: name, field: 1)
      encoding.nested(2, body)
    }
  }

  /// gnostic's Any holds YAML, and JSON is valid YAML.
  private mutating func any(_ value: JSONValue, _ number: UInt32) {
    nested(number) { $0.buffer.write(string: value.text(), field: 2) }
  }

  private mutating func string(_ value: JSONValue?, _ number: UInt32) {
    if let text = value?.string, !text.isEmpty { buffer.write(string: text, field: number) }
  }

  private mutating func strings(_ value: JSONValue?, _ number: UInt32) {
    for text in value?.array ?? [] {
      if let text = text.string { buffer.write(string: text, field: number) }
    }
  }

  private mutating func flag(_ value: JSONValue?, _ number: UInt32) {
    if value == true { buffer.write(varint: 1, field: number) }
  }
}
