import Base
import JSON
import Protobuf

/// Converts the types whose JSON form is not an object of their message's fields.
enum CustomJSONTypeCodec {
  static func decode(
    _ bytes: Bytes, _ form: TypeSchema.JSONForm, inside decoding: MessageDecoder
  ) throws(ProtobufError) -> JSONValue {
    switch form {
    case .quantity: return try .string(decodeString(bytes, field: 1))
    case .intOrString: return try decodeIntOrString(bytes)
    case .time, .microTime: return try decodeTime(bytes, isMicro: form == .microTime)
    case .duration: return try .string(Duration.nanoseconds(decodeInteger(bytes, field: 1)).goText)
    case .any, .anyObject:
      var reader = ProtobufReader(bytes)
      var raw = Bytes()
      while let tag = try reader.nextField() {
        if tag.number == 1 { raw = try reader.readBytes(tag) } else { try reader.skip(tag) }
      }
      return try decodeEmbeddedValue(raw, inside: decoding)
    case .schemaOrSchemas, .schemaOrBoolean, .schemaOrStrings:
      return try decodeSchemaUnion(bytes, form, inside: decoding)
    case .fields: preconditionFailure("a message of fields has no special form")
    }
  }

  /// Decodes an embedded value, which is JSON or an enveloped protobuf object. Returns null if it
  /// is neither. An embedded object counts towards the limits of the message around it.
  static func decodeEmbeddedValue(_ raw: Bytes, inside decoding: MessageDecoder)
    throws(ProtobufError) -> JSONValue
  {
    if raw.hasPrefix(ProtobufObject.magic) {
      do throws(ProtobufObjectError) {
        return .object(
          try ProtobufObject.decode(raw, depth: decoding.depth + 1, budget: decoding.budget))
      } catch {
        if error == .tooDeep || error == .tooManyValues { throw .tooDeep(offset: 0) }
        return .null
      }
    }
    // Most of these values are managed fields that a client returns unchanged, so they are only
    // compared. The text is copied, because `raw` can be part of a much larger buffer.
    if let object = JSONObject(compactText: Bytes(raw.array)) { return .object(object) }
    do throws(JSONError) {
      return try JSONValue(parsing: raw, options: JSONOptions(limitsCombiningMarks: true))
    } catch {
      if case .tooDeep = error.reason { throw .tooDeep(offset: 0) }
      if error.reason == .tooManyCombiningMarks { throw .invalidUTF8(field: 1) }
      return .null
    }
  }

  private static func decodeString(_ bytes: Bytes, field: UInt32) throws(ProtobufError) -> String {
    var reader = ProtobufReader(bytes)
    var text = ""
    while let tag = try reader.nextField() {
      if tag.number == field { text = try reader.readString(tag) } else { try reader.skip(tag) }
    }
    return text.isEmpty ? "0" : text
  }

  private static func decodeInteger(_ bytes: Bytes, field: UInt32) throws(ProtobufError) -> Int64 {
    var reader = ProtobufReader(bytes)
    var number: Int64 = 0
    while let tag = try reader.nextField() {
      if tag.number == field { number = try reader.readInt64(tag) } else { try reader.skip(tag) }
    }
    return number
  }

  private static func decodeIntOrString(_ bytes: Bytes) throws(ProtobufError) -> JSONValue {
    var reader = ProtobufReader(bytes)
    var isText = false
    var number: Int32 = 0
    var text = ""
    while let tag = try reader.nextField() {
      switch tag.number {
      case 1: isText = try reader.readInt64(tag) == 1
      case 2: number = try reader.readInt32(tag)
      case 3: text = try reader.readString(tag)
      default: try reader.skip(tag)
      }
    }
    return isText ? .string(text) : .number(JSONNumber(Int64(number)))
  }

  /// An empty message, or a time that RFC 3339 cannot represent, becomes null.
  private static func decodeTime(_ bytes: Bytes, isMicro: Bool) throws(ProtobufError) -> JSONValue {
    guard !bytes.isEmpty else { return .null }
    let seconds = try decodeInteger(bytes, field: 1)
    let nanoseconds = try decodeInteger(bytes, field: 2)
    guard (-62_135_596_800..<253_402_300_800).contains(seconds),
      (0..<1_000_000_000).contains(nanoseconds)
    else { return .null }
    let secondsText = WallTime(milliseconds: seconds * 1000).rfc3339
    guard isMicro else { return .string(secondsText) }
    let digits = String(nanoseconds / 1000)
    let fraction = String(repeating: "0", count: 6 - digits.count) + digits
    return .string("\(secondsText.dropLast()).\(fraction)Z")
  }

  private static func decodeSchemaUnion(
    _ bytes: Bytes, _ form: TypeSchema.JSONForm, inside decoding: MessageDecoder
  ) throws(ProtobufError) -> JSONValue {
    guard let type = Schema.kubernetes.type("apiextensions.v1.JSONSchemaProps") else {
      return .null
    }
    var reader = ProtobufReader(bytes)
    var schema: JSONValue?
    var others: [JSONValue] = []
    var flag = false
    // JSONSchemaPropsOrBool has its flag as the first field; the other unions have their schema
    // first.
    let schemaField: UInt32 = form == .schemaOrBoolean ? 2 : 1
    while let tag = try reader.nextField() {
      switch tag.number {
      case schemaField: schema = try self.decodeSchema(try reader.readBytes(tag), type, decoding)
      case 1: flag = try reader.readBool(tag)
      case 2 where form == .schemaOrStrings: others.append(.string(try reader.readString(tag)))
      case 2: others.append(try self.decodeSchema(try reader.readBytes(tag), type, decoding))
      default: try reader.skip(tag)
      }
    }
    if let schema { return schema }
    return form == .schemaOrBoolean ? .bool(flag) : .array(others)
  }

  private static func decodeSchema(
    _ bytes: Bytes, _ type: TypeSchema, _ decoding: MessageDecoder
  ) throws(ProtobufError) -> JSONValue {
    do throws(ProtobufObjectError) {
      return .object(
        try MessageDecoder(depth: decoding.depth + 1, budget: decoding.budget).decodeObject(
          bytes, type))
    } catch {
      if case .malformed(let inner) = error { throw inner }
      throw .tooDeep(offset: 0)
    }
  }

  // MARK: - Encoding

  /// Returns the message for a value, or nil if the value is invalid for the type.
  static func encode(
    _ value: JSONValue, _ form: TypeSchema.JSONForm, inside encoding: MessageEncoder
  ) throws(ProtobufObjectError) -> Bytes? {
    var buffer = ByteBuffer()
    switch form {
    case .quantity:
      switch value {
      case .string(let text): buffer.write(string: text, field: 1)
      case .number(let number): buffer.write(string: number.text, field: 1)
      case .null, .bool, .array, .object: return nil
      }
    case .intOrString:
      switch value {
      case .string(let text):
        buffer.write(varint: 1, field: 1)
        buffer.write(varint: 0, field: 2)
        buffer.write(string: text, field: 3)
      case .number(let number):
        guard let integer = number.int64, let number = Int32(exactly: integer) else { return nil }
        buffer.write(varint: 0, field: 1)
        buffer.write(varint: protobufVarint(number), field: 2)
        buffer.write(string: "", field: 3)
      case .null, .bool, .array, .object: return nil
      }
    case .time, .microTime:
      guard let text = value.string, let time = WallTime(rfc3339: text) else { return nil }
      buffer.write(varint: UInt64(bitPattern: unixSeconds(time)), field: 1)
      buffer.write(
        varint: form == .microTime ? UInt64(fractionalNanoseconds(of: text)) : 0, field: 2)
    case .duration:
      guard let text = value.string, let nanoseconds = Duration(goText: text)?.nanoseconds else {
        return nil
      }
      buffer.write(varint: UInt64(bitPattern: nanoseconds), field: 1)
    case .any, .anyObject:
      // Escape the JSON as Go does, because clients such as `kubectl rollout undo` compare these
      // bytes with their own encoding.
      buffer.write(bytes: Bytes(value.goEscapedText), field: 1)
    case .schemaOrSchemas, .schemaOrBoolean, .schemaOrStrings:
      return try encodeUnion(value, form, inside: encoding)
    case .fields: preconditionFailure("a message of fields has no special form")
    }
    return buffer.take()
  }

  static func unixSeconds(_ time: WallTime) -> Int64 {
    let (quotient, remainder) = time.milliseconds.quotientAndRemainder(dividingBy: 1000)
    return remainder < 0 ? quotient - 1 : quotient
  }

  private static func fractionalNanoseconds(of text: String) -> Int64 {
    guard let point = text.firstIndex(of: ".") else { return 0 }
    let digits = text[text.index(after: point)...].prefix { $0.isASCII && $0.isNumber }.prefix(9)
    let padded = digits + String(repeating: "0", count: 9 - digits.count)
    return Int64(padded) ?? 0
  }

  private static func encodeUnion(
    _ value: JSONValue, _ form: TypeSchema.JSONForm, inside encoding: MessageEncoder
  ) throws(ProtobufObjectError) -> Bytes? {
    guard let type = Schema.kubernetes.type("apiextensions.v1.JSONSchemaProps") else { return nil }
    // Do not increase the depth, because the union and the schema in it are at the same JSON
    // nesting level.
    let inner = encoding
    var buffer = ByteBuffer()
    let schemaField: UInt32 = form == .schemaOrBoolean ? 2 : 1
    switch value {
    case .object:
      if form == .schemaOrBoolean { buffer.write(varint: 1, field: 1) }
      buffer.write(bytes: try inner.encodeMessage(value, type, at: "schema"), field: schemaField)
    case .bool(let flag) where form == .schemaOrBoolean:
      buffer.write(varint: flag ? 1 : 0, field: 1)
    case .array(let elements) where form != .schemaOrBoolean:
      for element in elements {
        if form == .schemaOrStrings {
          guard let text = element.string else { return nil }
          buffer.write(string: text, field: 2)
        } else {
          buffer.write(bytes: try inner.encodeMessage(element, type, at: "schema"), field: 2)
        }
      }
    case .null, .bool, .number, .string, .array: return nil
    }
    return buffer.take()
  }
}
