import JSON

extension SchemaNode {
  /// Returns the value with its defaults applied, or nil if none is missing. A null that is not
  /// nullable is treated as missing.
  ///
  /// The added bytes are subtracted from `budget`. The result is incomplete if it is negative.
  func withDefaults(_ value: JSONValue, budget: inout Int) -> JSONValue? {
    guard budget >= 0, features.contains(.defaults) else { return nil }
    switch value {
    case .bool, .number, .string: return nil
    case .null:
      guard !isNullable, let defaultValue else { return .none }
      return withNestedDefaults(defaultValue, budget: &budget)
    case .array(let elements):
      var result: [JSONValue]?
      for (index, element) in elements.enumerated() {
        guard let filled = items?.withDefaults(element, budget: &budget) else { continue }
        if result == nil { result = elements }
        result?[index] = filled
      }
      return result.map(JSONValue.array)
    case .object(let object):
      var result: JSONObject?
      func setMember(_ name: String, _ value: JSONValue) {
        if result == nil { result = object }
        result?[name] = value
      }
      for field in object.members {
        let node = properties[field.name] ?? entries
        if let filled = node?.withDefaults(field.value, budget: &budget) {
          setMember(field.name, filled)
        }
      }
      for (name, value) in defaults where object[name] == nil {
        budget -= name.utf8.count + 4
        setMember(name, properties[name]?.withNestedDefaults(value, budget: &budget) ?? value)
      }
      return result.map(JSONValue.object)
    }
  }

  private func withNestedDefaults(_ value: JSONValue, budget: inout Int) -> JSONValue {
    budget -= JSONSize(of: value).bytes
    return withDefaults(value, budget: &budget) ?? value
  }
}
