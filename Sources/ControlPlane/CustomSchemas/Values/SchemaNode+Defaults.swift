import JSON

extension SchemaNode {
  /// Returns the value with its defaults, or nil where it lacks none. A null that is not nullable
  /// counts as absent.
  func withDefaults(_ value: JSONValue) -> JSONValue? {
    guard contents.contains(.defaults) else { return nil }
    switch value {
    case .bool, .number, .string: return nil
    case .null: return isNullable ? nil : defaultValue.map { withDefaults($0) ?? $0 }
    case .array(let elements):
      var result: [JSONValue]?
      for (index, element) in elements.enumerated() {
        guard let filled = items?.withDefaults(element) else { continue }
        if result == nil { result = elements }
        result?[index] = filled
      }
      return result.map(JSONValue.array)
    case .object(let object):
      var result: JSONObject?
      func set(_ name: String, _ value: JSONValue) {
        if result == nil { result = object }
        result?[name] = value
      }
      for field in object.members {
        let node = properties[field.name] ?? entries
        if let filled = node?.withDefaults(field.value) { set(field.name, filled) }
      }
      for (name, value) in defaults where object[name] == nil {
        set(name, properties[name]?.withDefaults(value) ?? value)
      }
      return result.map(JSONValue.object)
    }
  }
}
