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

  var typeIndex: Int {
    switch self {
    case .object(let typeIndex): typeIndex
    case .list(let element), .map(let element): element.typeIndex
    }
  }
}
