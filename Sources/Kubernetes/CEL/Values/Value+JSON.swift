import Objects
import Base
public import JSON

extension Value {
  /// Converts the value to JSON. Throws if JSON cannot represent it.
  public func json() throws(CELRuntimeError) -> JSONValue {
    switch self {
    case .null, .optional(nil): return .null
    case .optional(let value?): return try value.json()
    case .bool(let flag): return .bool(flag)
    case .int(let number): return .number(number)
    case .string(let text): return .string(text.text)
    case .bytes(let bytes): return .string(Base64.encode(bytes))
    case .duration, .timestamp: return .string(plainText)
    case .list(let list):
      return .array(try list.items.map { item throws(CELRuntimeError) in try item.json() })
    case .map(let map):
      let members = try map.entries.map { key, value throws(CELRuntimeError) in
        guard case .string(let name) = key else { throw .failed("a map key must be a string") }
        return JSONObject.Member(name: name.text, value: try value.json())
      }
      return .object(JSONObject(members))
    case .uint(let number): return .number(JSONNumber(number))
    case .double(let number):
      if let json = try? JSONValue(parsing: Bytes("\(number)")) { return json }
    case .type, .opaque: break
    }
    throw .failed("cannot convert this \(typeName) to JSON")
  }
}
