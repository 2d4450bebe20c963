import Base
import JSON
import Protobuf

/// Decodes a protobuf message into the JSON that Kubernetes writes for it.
struct MessageDecoder {
  /// The number of enclosing messages.
  let depth: Int
  let budget: DecodedValueBudget

  private var inner: MessageDecoder { MessageDecoder(depth: depth + 1, budget: budget) }

  private typealias Failure = ProtobufObjectError

  func decodeObject(_ bytes: Bytes, _ type: TypeSchema) throws(ProtobufObjectError) -> JSONObject {
    guard depth < ProtobufReader.depthMax else { throw .tooDeep }
    guard budget.consume(type.fields.count + 1) else { throw .tooManyValues }
    var found = [JSONValue?](repeating: .none, count: type.fields.count)
    do throws(ProtobufError) { try decodeFields(bytes, type.fieldTable, into: &found) } catch {
      throw .malformed(error)
    }
    var members: [JSONObject.Member] = []
    members.reserveCapacity(min(found.count, 8))
    for (index, field) in type.fields.enumerated() {
      if let value = found[index].take() {
        if field.isPointer || !field.omitsEmpty || !isEmpty(value, field) {
          members.append(.init(name: field.name, value: value))
        }
      } else if let value = try valueForMissingField(field) {
        members.append(.init(name: field.name, value: value))
      }
    }
    return JSONObject(distinct: members)
  }

  // MARK: - Fields

  /// Reads the fields of a message into `found`, which has an element for each field of the type.
  /// Values that JSON cannot represent become null, and invalid input throws a protobuf error.
  private func decodeFields(
    _ bytes: Bytes, _ table: MessageFieldTable, into found: inout [JSONValue?]
  ) throws(ProtobufError) {
    var reader = ProtobufReader(bytes)
    while let tag = try reader.nextField() {
      switch table[tag.number] {
      case nil: try reader.skip(tag)
      case .inlined(let inner)?: try decodeFields(try reader.readBytes(tag), inner, into: &found)
      case .field(let field, let index)?:
        switch field.type {
        case .list(let element) where field.wireType == nil:
          let value = try decodeValue(element, in: field, tag, &reader)
          var elements = found[index].take()?.array ?? []
          elements.append(value)
          found[index] = .array(elements)
        case .list:
          found[index] = .array(try decodeStringList(try reader.readBytes(tag)))
        case .map(let element):
          let entry = try decodeMapEntry(
            try reader.readBytes(tag), element, in: field)
          var entries = found[index].take()?.object ?? JSONObject()
          entries[entry.name] = entry.value
          found[index] = .object(entries)
        case .string, .bytes, .int32, .int64, .double, .boolean, .any, .object:
          found[index] = try decodeValue(field.type, in: field, tag, &reader)
        }
      }
    }
  }

  private func decodeMapEntry(
    _ bytes: Bytes, _ type: FieldType, in field: FieldSchema
  ) throws(ProtobufError) -> JSONObject.Member {
    let isWrapped = field.wireType != nil
    var reader = ProtobufReader(bytes)
    var name = ""
    var found: JSONValue?
    while let tag = try reader.nextField() {
      switch tag.number {
      case 1: name = try reader.readString(tag)
      case 2 where isWrapped: found = .array(try decodeStringList(try reader.readBytes(tag)))
      case 2: found = try decodeValue(type, in: field, tag, &reader)
      default: try reader.skip(tag)
      }
    }
    return .init(name: name, value: found ?? (isWrapped ? .array([]) : zeroValue(type)))
  }

  /// Decodes a message that wraps a list of strings, such as ExtraValue or Verbs.
  private func decodeStringList(_ bytes: Bytes) throws(ProtobufError) -> [JSONValue] {
    var reader = ProtobufReader(bytes)
    var strings: [JSONValue] = []
    while let tag = try reader.nextField() {
      if tag.number == 1 {
        strings.append(.string(try reader.readString(tag)))
      } else {
        try reader.skip(tag)
      }
    }
    return strings
  }

  private func decodeValue(
    _ type: FieldType, in field: FieldSchema, _ tag: ProtobufField, _ reader: inout ProtobufReader
  ) throws(ProtobufError) -> JSONValue {
    switch type {
    case .string: return .string(try reader.readString(tag))
    case .bytes: return .string(Base64.encode(try reader.readBytes(tag)))
    case .int32: return .number(JSONNumber(Int64(try reader.readInt32(tag))))
    case .int64: return .number(JSONNumber(try reader.readInt64(tag)))
    case .double:
      let number = Double(bitPattern: try reader.readFixed64(tag))
      return JSONNumber(number).map(JSONValue.number) ?? .null
    case .boolean: return .bool(try reader.readBool(tag))
    case .any:
      return try CustomJSONTypeCodec.decodeEmbeddedValue(try reader.readBytes(tag), inside: self)
    case .object(let name):
      let bytes = try reader.readBytes(tag)
      guard let type = field.nestedType(name) else { return .null }
      return try decodeMessage(bytes, type, tag)
    // Lists and maps are never nested directly, only within messages.
    case .list, .map:
      try reader.skip(tag)
      return .null
    }
  }

  private func decodeMessage(
    _ bytes: Bytes, _ type: TypeSchema, _ tag: ProtobufField
  ) throws(ProtobufError) -> JSONValue {
    guard type.jsonForm == .fields else {
      return try CustomJSONTypeCodec.decode(bytes, type.jsonForm, inside: self)
    }
    do throws(ProtobufObjectError) { return .object(try inner.decodeObject(bytes, type)) } catch {
      switch error {
      case .malformed(let inner): throw inner
      case .notEnveloped, .unknownKind, .badValue, .tooDeep, .tooManyValues:
        throw .tooDeep(offset: 0)
      }
    }
  }

  // MARK: - Zero values

  /// Implements Go's `omitempty`: null, zero or no elements. It does not apply to a non-pointer
  /// struct.
  private func isEmpty(_ value: JSONValue, _ field: FieldSchema) -> Bool {
    switch value {
    case .null: !isStruct(field.type)
    case .bool(let flag): !flag
    case .number(let number): !isStruct(field.type) && number.double == 0
    case .string(let text): !isStruct(field.type) && text.isEmpty
    case .array(let elements): elements.isEmpty
    case .object(let object):
      if case .map = field.type { object.isEmpty } else { false }
    }
  }

  private func isStruct(_ type: FieldType) -> Bool {
    if case .object = type { true } else { false }
  }

  /// Returns the JSON value for a field that is missing from the message, or nil if JSON omits it.
  private func valueForMissingField(_ field: FieldSchema) throws(ProtobufObjectError) -> JSONValue?
  {
    switch field.protobufLocation {
    case .envelope, .none, .nested: return .none
    case .number: break
    }
    let isIncluded = !field.omitsEmpty
    if field.isPointer { return isIncluded ? JSONValue.null : Optional.none }
    guard case .object(let name) = field.type else {
      return isIncluded ? zeroValue(field.type) : Optional.none
    }
    guard let type = field.nestedType(name) else { return .none }
    switch type.jsonForm {
    case .fields: return .object(try inner.decodeObject(Bytes(), type))
    case .quantity: return isIncluded ? "0" : Optional.none
    case .intOrString: return isIncluded ? 0 : Optional.none
    case .duration: return "0s"
    case .time, .microTime, .any, .anyObject: return JSONValue.null
    case .schemaOrSchemas, .schemaOrBoolean, .schemaOrStrings: return .none
    }
  }

  private func zeroValue(_ type: FieldType) -> JSONValue {
    switch type {
    case .string, .bytes: ""
    case .int32, .int64, .double: 0
    case .boolean: false
    case .any, .object, .list, .map: .null
    }
  }
}

/// Limits the number of values decoded from one body, because two bytes can expand to an object
/// with many empty fields.
final class DecodedValueBudget {
  /// The limit on message fields, including empty ones. It is several times what a real 3 MiB body
  /// has.
  static let valuesMax = 2_000_000

  private var remaining = valuesMax
  var isExhausted: Bool { remaining < 0 }

  func consume(_ count: Int) -> Bool {
    remaining -= count
    return remaining >= 0
  }
}
