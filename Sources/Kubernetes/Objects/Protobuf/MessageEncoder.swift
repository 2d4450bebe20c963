import Base
import JSON
import Protobuf

/// Encodes JSON of a given type as its protobuf message.
struct MessageEncoder {
  /// The number of enclosing messages.
  let depth: Int

  func encodeMessage(
    _ value: JSONValue, _ type: TypeSchema, at path: String
  ) throws(ProtobufObjectError) -> Bytes {
    // Use the same depth limit as for JSON, because every stored object must have a protobuf form.
    guard depth <= JSONOptions().depthMax else { throw .tooDeep }
    guard type.jsonForm == .fields else {
      guard let bytes = try CustomJSONTypeCodec.encode(value, type.jsonForm, inside: self) else {
        throw .badValue(field: path)
      }
      return bytes
    }
    guard let object = value.object else { throw .badValue(field: path) }
    return try encodeMessage(object, type.fieldTable, at: path)
  }

  /// Encodes the fields in field number order, as Kubernetes does.
  private func encodeMessage(
    _ object: JSONObject, _ table: MessageFieldTable, at path: String
  ) throws(ProtobufObjectError) -> Bytes {
    var buffer = ByteBuffer()
    for (number, slot) in table.entries {
      switch slot {
      case .inlined(let inner):
        let bytes = try encodeMessage(object, inner, at: path)
        if !bytes.isEmpty { buffer.write(bytes: bytes, field: number) }
      case .field(let field, _):
        guard let value = object[field.name], !value.isNull else { continue }
        try writeField(value, field, number, at: "\(path).\(field.name)", into: &buffer)
      }
    }
    return buffer.take()
  }

  func writeField(
    _ value: JSONValue, _ field: FieldSchema, _ number: UInt32, at path: String,
    into buffer: inout ByteBuffer
  ) throws(ProtobufObjectError) {
    switch field.type {
    case .list(let element):
      guard let elements = value.array else { throw .badValue(field: path) }
      if field.wireType != nil {
        buffer.write(bytes: try encodeStringList(value, at: path), field: number)
        return
      }
      for element in elements.enumerated().map({ ($0, $1, element) }) {
        try writeValue(element.1, element.2, number, at: "\(path)[\(element.0)]", into: &buffer)
      }
    case .map(let element):
      guard let entries = value.object else { throw .badValue(field: path) }
      for entry in entries.members.sorted(by: { $0.name < $1.name }) {
        var inner = ByteBuffer()
        inner.write(string: entry.name, field: 1)
        if field.wireType != nil {
          inner.write(bytes: try encodeStringList(entry.value, at: path), field: 2)
        } else if !entry.value.isNull {
          try writeValue(
            entry.value, element, 2, at: "\(path)[\(entry.name.truncated(bytesMax: 64))]",
            into: &inner)
        }
        buffer.write(bytes: inner.take(), field: number)
      }
    case .string, .bytes, .int32, .int64, .double, .boolean, .any, .object:
      try writeValue(value, field.type, number, at: path, into: &buffer)
    }
  }

  private func encodeStringList(_ value: JSONValue, at path: String) throws(ProtobufObjectError)
    -> Bytes
  {
    var buffer = ByteBuffer()
    for element in value.array ?? [] {
      guard let text = element.string else { throw .badValue(field: path) }
      buffer.write(string: text, field: 1)
    }
    return buffer.take()
  }

  func writeValue(
    _ value: JSONValue, _ type: FieldType, _ number: UInt32, at path: String,
    into buffer: inout ByteBuffer
  ) throws(ProtobufObjectError) {
    switch (type, value) {
    case (.string, .string(let text)): buffer.write(string: text, field: number)
    case (.bytes, .string(let text)):
      guard let bytes = Base64.decode(text) else { throw .badValue(field: path) }
      buffer.write(bytes: bytes, field: number)
    case (.int32, .number(let jsonNumber)):
      guard let integer = jsonNumber.int64.flatMap({ Int32(exactly: $0) }) else {
        throw .badValue(field: path)
      }
      buffer.write(varint: protobufVarint(integer), field: number)
    case (.int64, .number(let jsonNumber)):
      guard let integer = jsonNumber.int64 else { throw .badValue(field: path) }
      buffer.write(varint: UInt64(bitPattern: integer), field: number)
    case (.double, .number(let jsonNumber)):
      guard let real = jsonNumber.double else { throw .badValue(field: path) }
      buffer.write(fixed64: real.bitPattern, field: number)
    case (.boolean, .bool(let flag)): buffer.write(varint: flag ? 1 : 0, field: number)
    case (.any, _): buffer.write(bytes: Bytes(value.text()), field: number)
    case (.object(let name), _):
      guard let type = Schema.kubernetes.type(name) else { throw .badValue(field: path) }
      buffer.write(
        bytes: try MessageEncoder(depth: depth + 1).encodeMessage(value, type, at: path),
        field: number)
    default: throw .badValue(field: path)
    }
  }
}
