/// A part of an expression whose names have been resolved, and whose type is known.
final class TypedNode: Sendable {
  let form: Form
  let type: CELType

  enum Form: Sendable {
    case constant(Value)
    case variable(String)
    /// A variable of a loop, counted from the outermost one.
    case local(Int)
    case field(TypedNode, Value, FieldUse)
    /// The first overload that admits the arguments' values is called.
    case call([Overload], [TypedNode])
    /// `||` is decided by an operand that is true, and `&&` by one that is false.
    case logic(shortCircuit: Bool, [TypedNode])
    case condition(TypedNode, TypedNode, TypedNode)
    /// `or` and `orValue` evaluate their second operand only where the first has no value.
    case fallback(TypedNode, TypedNode, unwraps: Bool)
    case list([Element])
    case map([(key: TypedNode, Element)])
    case loop(Loop)
  }

  enum FieldUse: Sendable { case plain, optional, presence }

  struct Element: Sendable {
    let value: TypedNode
    let isOptional: Bool
  }

  /// A macro such as `all` or `map`.
  struct Loop: Sendable {
    let kind: Kind
    let range: TypedNode
    /// With two, the first is an index or a key, and the second the value there.
    let variableCount: Int
    let filter: TypedNode?
    let body: TypedNode

    enum Kind: Sendable {
      case all, exists, existsOne, filter, toList, toMap, toEntries, mapOptional, flatMapOptional
    }
  }

  init(_ form: Form, _ type: CELType) {
    self.form = form
    self.type = type
  }

  /// It stands for a part with a fault, and fits everywhere, so that no further faults follow from
  /// it.
  static let invalid = TypedNode(.constant(.null), .dyn)

  var constant: Value? {
    if case .constant(let value) = form { value } else { nil }
  }
}
