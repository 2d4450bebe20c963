import Base
import JSON
import Objects

/// Generates random values of the schema's types, and mutates them.
struct SchemaValueGenerator {
  let schema: Schema
  var random: PRNG

  /// Returns an object with its required fields, and with some optional ones while `depth` is
  /// positive.
  mutating func object(_ type: TypeSchema, depth: Int) -> JSONObject {
    var object = JSONObject()
    for field in type.fields {
      let isIncluded = field.isRequired || depth > 0 && random.randomBelow(100) < 35
      guard isIncluded else { continue }
      object[field.name] = value(field.type, field, depth: depth - 1)
    }
    return object
  }

  private mutating func value(_ type: FieldType, _ field: FieldSchema, depth: Int) -> JSONValue {
    switch type {
    case .string:
      .string(
        field.allowed.isEmpty ? word() : field.allowed[random.randomBelow(field.allowed.count)])
    case .bytes: .string(Base64.encode(Bytes(word())))
    case .int32: .number(JSONNumber(Int64(random.randomBelow(1_000))))
    case .int64: .number(JSONNumber(Int64(truncatingIfNeeded: random.next())))
    case .double: .number(JSONNumber(Double(random.randomBelow(100)) / 4) ?? JSONNumber(Int64(0)))
    case .boolean: .bool(random.randomBelow(2) == 0)
    case .any: arbitraryValue(depth: 2)
    case .list(let element):
      .array(
        depth < 0
          ? [] : (0..<random.randomBelow(3)).map { _ in value(element, field, depth: depth) })
    case .map(let element):
      .object(
        JSONObject(
          (0..<(depth < 0 ? 0 : random.randomBelow(3))).map {
            JSONObject.Member(name: "k\($0)", value: value(element, field, depth: depth))
          }))
    case .object(let name): namedValue(name, field, depth: depth)
    }
  }

  private mutating func namedValue(_ name: String, _ field: FieldSchema, depth: Int) -> JSONValue {
    guard let type = schema.type(name) else { return .null }
    switch type.jsonForm {
    case .fields: return .object(object(type, depth: depth))
    case .quantity: return .string(["1", "500m", "64Mi", "1e3", "-2.5G"][random.randomBelow(5)])
    case .intOrString: return random.randomBelow(2) == 0 ? 80 : "http"
    case .time: return "2026-11-22T21:00:00Z"
    case .microTime: return "2026-11-22T21:00:00.000001Z"
    case .duration: return "1m30s"
    case .any: return arbitraryValue(depth: 2)
    case .anyObject: return .object(arbitraryObject(depth: 2))
    case .schemaOrBoolean where random.randomBelow(2) == 0: return true
    case .schemaOrStrings where random.randomBelow(2) == 0: return ["a"]
    case .schemaOrSchemas, .schemaOrBoolean, .schemaOrStrings: return [:]
    }
  }

  mutating func arbitraryValue(depth: Int) -> JSONValue {
    switch random.randomBelow(depth > 0 ? 7 : 5) {
    case 0: .null
    case 1: .bool(true)
    case 2: .number(JSONNumber(Int64(truncatingIfNeeded: random.next())))
    case 3: .string(word())
    case 4: .number(JSONNumber(1.5) ?? JSONNumber(Int64(0)))
    case 5: .array((0..<random.randomBelow(3)).map { _ in arbitraryValue(depth: depth - 1) })
    default: .object(arbitraryObject(depth: depth - 1))
    }
  }

  private mutating func arbitraryObject(depth: Int) -> JSONObject {
    JSONObject(
      (0..<random.randomBelow(3)).map {
        JSONObject.Member(name: "f\($0)", value: arbitraryValue(depth: depth))
      })
  }

  private mutating func word() -> String {
    ["", "a", "web", "Always", "10.0.0.1", "ümläut", "x\u{0}y", "\u{212A}ind"][
      random.randomBelow(8)]
  }

  /// Returns the object with some values replaced, and some members renamed or removed.
  mutating func mutated(_ object: JSONObject) -> JSONObject {
    var result = JSONObject()
    for member in object.members {
      switch random.randomBelow(12) {
      case 0: result["\(member.name)x"] = member.value
      case 1: result[member.name] = arbitraryValue(depth: 3)
      case 2: continue
      default: result[member.name] = mutated(member.value)
      }
    }
    return result
  }

  private mutating func mutated(_ value: JSONValue) -> JSONValue {
    if random.randomBelow(12) == 0 { return arbitraryValue(depth: 3) }
    return switch value {
    case .object(let object): .object(mutated(object))
    case .array(let elements): .array(elements.map { mutated($0) })
    case .null, .bool, .number, .string: value
    }
  }
}
