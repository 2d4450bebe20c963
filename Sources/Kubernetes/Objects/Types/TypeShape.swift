/// Where a value of the schema holds objects with fields of their own, by their places among the
/// schema's types: what is asked of every object that is written looks up no names.
indirect enum TypeShape: Sendable {
  case object(Int)
  case list(TypeShape)
  case map(TypeShape)

  /// Nil for a value without such objects. `places`: by the names of types.
  init?(_ type: ValueType, _ places: [String: Int]) {
    switch type {
    case .object(let name):
      guard let place = places[name] else { return nil }
      self = .object(place)
    case .list(let element):
      guard let shape = TypeShape(element, places) else { return nil }
      self = .list(shape)
    case .map(let element):
      guard let shape = TypeShape(element, places) else { return nil }
      self = .map(shape)
    case .string, .bytes, .int32, .int64, .double, .boolean, .any: return nil
    }
  }

  /// The type whose objects it holds.
  var place: Int {
    switch self {
    case .object(let place): place
    case .list(let element), .map(let element): element.place
    }
  }
}
