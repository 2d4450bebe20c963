import JSON

/// The location of nested objects within a value, with their types as indices into the schema, so
/// that per-write traversals need no name lookups.
indirect enum NestedObjectLayout: Sendable {
  case object(Int)
  case list(NestedObjectLayout)
  case map(NestedObjectLayout)

  /// Returns nil for a value without nested objects. `typeIndices` maps type names to indices.
  init?(_ type: FieldType, _ typeIndices: [String: Int]) {
    switch type {
    case .object(let name):
      guard let typeIndex = typeIndices[name] else { return nil }
      self = .object(typeIndex)
    case .list(let element):
      guard let shape = NestedObjectLayout(element, typeIndices) else { return nil }
      self = .list(shape)
    case .map(let element):
      guard let shape = NestedObjectLayout(element, typeIndices) else { return nil }
      self = .map(shape)
    case .string, .bytes, .int32, .int64, .double, .boolean, .any: return nil
    }
  }

  /// Replaces each nested object for which `replacement`, given the index of its type, returns one.
  /// Returns nil if none is replaced.
  func replacingObjects(in value: JSONValue, _ replacement: (JSONObject, Int) -> JSONObject?)
    -> JSONValue?
  {
    switch self {
    case .object(let type):
      return value.object.flatMap { replacement($0, type) }.map(JSONValue.object)
    case .list(let element):
      guard case .array = value else { return nil }
      return value.replacingChildren { element.replacingObjects(in: $0, replacement) }
    case .map(let element):
      guard case .object = value else { return nil }
      return value.replacingChildren { element.replacingObjects(in: $0, replacement) }
    }
  }

  var typeIndex: Int {
    switch self {
    case .object(let typeIndex): typeIndex
    case .list(let element), .map(let element): element.typeIndex
    }
  }
}
