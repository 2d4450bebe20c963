import Base
import JSON
import Protobuf

/// Encodes OpenAPI 2 documents in protobuf for kubectl, with the field numbers of gnostic's
/// OpenAPIv2.proto. The input comes from `OpenAPIPaths`, `OpenAPISchemas` and `CustomKindSchema`.
struct GnosticEncoding {
  private var buffer = ByteBuffer()

  // MARK: - Document

  /// Returns the start of a document. Any number of `encode(paths:definitions:)` may follow it,
  /// because protobuf merges the messages of a field that occurs more than once.
  static func documentHeader(_ title: String, _ version: String) -> Bytes {
    var encoding = GnosticEncoding()
    encoding.writeString("2.0", 1)
    encoding.writeNested(2) { encoding in
      encoding.writeString(.string(title), 1)
      encoding.writeString(.string(version), 2)
    }
    return encoding.buffer.take()
  }

  static func encode(paths: JSONObject, definitions: JSONObject) -> Bytes {
    var encoding = GnosticEncoding()
    encoding.writeNested(8) { encoding in
      for path in paths.members {
        encoding.writeNamed(path.name, 2) { $0.writePathItem(path.value) }
      }
    }
    encoding.writeNested(9) { encoding in
      for definition in definitions.members {
        encoding.writeNamed(definition.name, 1) { $0.writeSchema(definition.value) }
      }
    }
    return encoding.buffer.take()
  }

  private mutating func writePathItem(_ item: JSONValue) {
    let methods: [(name: String, number: UInt32)] = [
      ("get", 2), ("put", 3), ("post", 4), ("delete", 5), ("patch", 8),
    ]
    for method in methods {
      guard let operation = item[method.name] else { continue }
      writeNested(method.number) { $0.writeOperation(operation) }
    }
    for parameter in item["parameters"]?.array ?? [] {
      writeNested(9) { $0.writeParametersItem(parameter) }
    }
  }

  private mutating func writeOperation(_ operation: JSONValue) {
    writeStrings(operation["tags"], 1)
    writeString(operation["description"], 3)
    writeString(operation["operationId"], 5)
    writeStrings(operation["produces"], 6)
    writeStrings(operation["consumes"], 7)
    for parameter in operation["parameters"]?.array ?? [] {
      writeNested(8) { $0.writeParametersItem(parameter) }
    }
    writeNested(9) { encoding in
      for response in operation["responses"]?.object?.members ?? [] {
        // Field 1 of ResponseValue is a Response.
        encoding.writeNamed(response.name, 1) {
          $0.writeNested(1) { $0.writeResponse(response.value) }
        }
      }
    }
    writeExtensions(of: operation, 13)
  }

  private mutating func writeResponse(_ response: JSONValue) {
    writeString(response["description"], 1)
    // Field 1 of SchemaItem is a Schema.
    if let schema = response["schema"] {
      writeNested(2) { $0.writeNested(1) { $0.writeSchema(schema) } }
    }
  }

  // MARK: - Parameters

  /// Writes a ParametersItem, whose field 1 is a Parameter. In a Parameter, field 1 is a body
  /// parameter and field 2 any other, with field 3 for a query and field 4 for a path.
  private mutating func writeParametersItem(_ parameter: JSONValue) {
    writeNested(1) { encoding in
      switch parameter["in"]?.string {
      case "body"?: encoding.writeNested(1) { $0.writeBodyParameter(parameter) }
      case "path"?:
        encoding.writeNested(2) { $0.writeNested(4) { $0.writeParameter(parameter, type: 5) } }
      default:
        encoding.writeNested(2) { $0.writeNested(3) { $0.writeParameter(parameter, type: 6) } }
      }
    }
  }

  private mutating func writeBodyParameter(_ parameter: JSONValue) {
    writeString(parameter["description"], 1)
    writeString(parameter["name"], 2)
    writeString(parameter["in"], 3)
    writeBool(parameter["required"], 4)
    if let schema = parameter["schema"] { writeNested(5) { $0.writeSchema(schema) } }
  }

  private mutating func writeParameter(_ parameter: JSONValue, type: UInt32) {
    writeBool(parameter["required"], 1)
    writeString(parameter["in"], 2)
    writeString(parameter["description"], 3)
    writeString(parameter["name"], 4)
    writeString(parameter["type"], type)
    // uniqueItems is field 20 for a query parameter and 19 for a path parameter.
    writeBool(parameter["uniqueItems"], type + 14)
  }

  // MARK: - Schemas

  private mutating func writeSchema(_ schema: JSONValue) {
    writeString(schema["$ref"], 1)
    writeString(schema["format"], 2)
    writeString(schema["title"], 3)
    writeString(schema["description"], 4)
    if let value = schema["default"] { writeAny(value, 5) }
    writeLimits(of: schema)
    writeStrings(schema["required"], 19)
    for value in schema["enum"]?.array ?? [] { writeAny(value, 20) }
    if let inner = schema["additionalProperties"] {
      writeNested(21) { encoding in
        guard let flag = inner.bool else {
          return encoding.writeNested(1) { $0.writeSchema(inner) }
        }
        encoding.buffer.write(varint: flag ? 1 : 0, field: 2)
      }
    }
    if schema["type"] != nil { writeNested(22) { $0.writeString(schema["type"], 1) } }
    if let items = schema["items"] {
      writeNested(23) { $0.writeNested(1) { $0.writeSchema(items) } }
    }
    if let properties = schema["properties"]?.object {
      writeNested(25) { encoding in
        for property in properties.members {
          encoding.writeNamed(property.name, 1) { $0.writeSchema(property.value) }
        }
      }
    }
    writeExtensions(of: schema, 31)
  }

  private mutating func writeLimits(of schema: JSONValue) {
    for (keyword, number) in [("multipleOf", 6 as UInt32), ("maximum", 7), ("minimum", 9)] {
      guard case .number(let bound)? = schema[keyword], let bound = bound.double else { continue }
      buffer.write(fixed64: bound.bitPattern, field: number)
    }
    writeBool(schema["exclusiveMaximum"], 8)
    writeBool(schema["exclusiveMinimum"], 10)
    writeString(schema["pattern"], 13)
    for (keyword, number) in [
      ("maxLength", 11 as UInt32), ("minLength", 12), ("maxItems", 14), ("minItems", 15),
      ("maxProperties", 17), ("minProperties", 18),
    ] {
      guard let count = schema[keyword]?.int64 else { continue }
      buffer.write(varint: UInt64(bitPattern: count), field: number)
    }
  }

  /// Writes the members whose names start with `x-` as NamedAny.
  private mutating func writeExtensions(of value: JSONValue, _ number: UInt32) {
    for member in value.object?.members ?? [] where member.name.hasPrefix("x-") {
      writeNamed(member.name, number) { $0.buffer.write(string: member.value.text(), field: 2) }
    }
  }

  // MARK: - Fields

  private mutating func writeNested(_ number: UInt32, _ body: (inout GnosticEncoding) -> Void) {
    buffer.write(varint: UInt64(number << 3 | 2))
    let position = buffer.beginLengthPrefixed()
    body(&self)
    buffer.endLengthPrefixed(position)
  }

  /// Writes a message with a name in field 1 and its value in field 2.
  private mutating func writeNamed(
    _ name: String, _ number: UInt32, _ body: (inout GnosticEncoding) -> Void
  ) {
    writeNested(number) { encoding in
      encoding.buffer.write(string: name, field: 1)
      encoding.writeNested(2, body)
    }
  }

  /// gnostic's Any holds YAML, and JSON is valid YAML.
  private mutating func writeAny(_ value: JSONValue, _ number: UInt32) {
    writeNested(number) { $0.buffer.write(string: value.text(), field: 2) }
  }

  private mutating func writeString(_ value: JSONValue?, _ number: UInt32) {
    if let text = value?.string, !text.isEmpty { buffer.write(string: text, field: number) }
  }

  private mutating func writeStrings(_ value: JSONValue?, _ number: UInt32) {
    for text in value?.array ?? [] {
      if let text = text.string { buffer.write(string: text, field: number) }
    }
  }

  private mutating func writeBool(_ value: JSONValue?, _ number: UInt32) {
    if value == true { buffer.write(varint: 1, field: number) }
  }
}
