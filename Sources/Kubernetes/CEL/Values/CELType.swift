/// The static type of a CEL value.
public indirect enum CELType: Equatable, Sendable, CustomStringConvertible {
  /// Any type. The value is checked at run time.
  case dyn
  case null, bool, int, uint, double, string, bytes, duration, timestamp, type
  case list(CELType)
  case map(CELType, CELType)
  case optional(CELType)
  /// A map with a fixed set of keys, each with its own type.
  case object(name: String, fields: [String: CELType])
  /// A type that a library defines, such as `kubernetes.Quantity`.
  case opaque(String)
  /// A type parameter in a function's signature. Equal names denote the same type.
  case parameter(String)

  public var description: String {
    switch self {
    case .dyn: "dyn"
    case .null: "null"
    case .bool: "bool"
    case .int: "int"
    case .uint: "uint"
    case .double: "double"
    case .string: "string"
    case .bytes: "bytes"
    case .duration: "duration"
    case .timestamp: "timestamp"
    case .type: "type"
    case .list(let item): "list(\(item))"
    case .map(let key, let value): "map(\(key), \(value))"
    case .optional(let wrapped): "optional_type(\(wrapped))"
    case .object(let name, _), .opaque(let name), .parameter(let name): name
    }
  }

  func commonType(with other: CELType) -> CELType? {
    switch (self, other) {
    case (.dyn, _), (_, .dyn): return .dyn
    case (.list(let left), .list(let right)): return left.commonType(with: right).map(CELType.list)
    case (.optional(let left), .optional(let right)):
      return left.commonType(with: right).map(CELType.optional)
    case (.map(let leftKey, let leftValue), .map(let rightKey, let rightValue)):
      guard let key = leftKey.commonType(with: rightKey) else { return nil }
      return leftValue.commonType(with: rightValue).map { .map(key, $0) }
    case (.object(let left, _), .object(let right, _)): return left == right ? self : nil
    case (.null, _) where other.mayBeNull: return other
    case (_, .null) where mayBeNull: return self
    default: return self == other ? self : nil
    }
  }

  private var mayBeNull: Bool {
    switch self {
    case .object, .opaque, .optional, .duration, .timestamp: true
    default: false
    }
  }

  /// Returns whether an argument of the given type matches this parameter, and records the type
  /// parameter bindings.
  func accepts(_ argument: CELType, _ bindings: inout [String: CELType]) -> Bool {
    switch (self, argument) {
    case (.parameter(let name), _):
      bindings[name] = (bindings[name] ?? argument).commonType(with: argument)
      return bindings[name] != nil
    case (.list(let inner), .list(let argumentType)),
      (.optional(let inner), .optional(let argumentType)):
      return inner.accepts(argumentType, &bindings)
    case (.list(let inner), .dyn), (.optional(let inner), .dyn):
      return inner.accepts(.dyn, &bindings)
    case (.map(let key, let value), .map(let givenKey, let givenValue)):
      return key.accepts(givenKey, &bindings) && value.accepts(givenValue, &bindings)
    case (.map, .dyn): return accepts(.map(.dyn, .dyn), &bindings)
    default: return self == .dyn || argument == .dyn || self == argument
    }
  }

  func substituting(_ bindings: [String: CELType]) -> CELType {
    switch self {
    case .parameter(let name): bindings[name] ?? .dyn
    case .list(let item): .list(item.substituting(bindings))
    case .optional(let wrapped): .optional(wrapped.substituting(bindings))
    case .map(let key, let value): .map(key.substituting(bindings), value.substituting(bindings))
    default: self
    }
  }

  /// Returns whether a value matches this parameter. Only the first item of a list is checked.
  func matchesValue(_ value: Value) -> Bool {
    switch self {
    case .dyn, .parameter: true
    case .list(let item):
      if case .list(let list) = value {
        list.items.first.map(item.matchesValue) ?? true
      } else {
        false
      }
    case .map, .object: value.shallowType == .map(.dyn, .dyn)
    case .optional: value.shallowType == .optional(.dyn)
    default: value.shallowType == self
    }
  }

  /// Returns the number of component types, up to a limit. An object's fields do not count.
  func nestedTypeCount(upTo limit: Int) -> Int {
    guard limit > 0 else { return 0 }
    switch self {
    case .list(let inner), .optional(let inner): return 1 + inner.nestedTypeCount(upTo: limit - 1)
    case .map(let key, let value):
      let first = 1 + key.nestedTypeCount(upTo: limit - 1)
      return first + value.nestedTypeCount(upTo: limit - first)
    default: return 1
    }
  }
}
