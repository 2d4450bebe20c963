/// Where a value of the schema holds objects with fields of their own, by their places among the
/// schema's types: what is asked of every object that is written looks up no names.
indirect enum TypeShape: Sendable {
  case object(Int)
  case list(TypeShape)
  case map(TypeShape)

  /// Nil for a value without such objects. `typeIndices`: by the names of types.
  init?(_ type: FieldType, _ typeIndices: [String: Int]) {
    switch type {
    case .object(let name):
      guard let typeIndex = typeIndices[name] else { return nil }
      self = .object(typeIndex)
    case .list(let element):
      guard let shape = TypeShape(element, typeIndices) else { return nil }
      self = .list(shape)
    case .map(let element):
      guard let shape = TypeShape(element, typeIndices) else { return nil }
      self = .map(shape)
    case .string, .bytes, .int32, .int64, .double, .boolean, .any: return nil
    }
  }

  /// The type whose objects it holds.
  var typeIndex: Int {
    switch self {
    case .object(let typeIndex): typeIndex
    case .list(let element), .map(let element): element.typeIndex
    }
  }
}
