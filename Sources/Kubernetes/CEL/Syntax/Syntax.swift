/// An expression as a tree, before its names have a meaning. Operators are calls: `a + b` calls
/// `_+_`.
final class Syntax {
  let form: Form
  /// A fault of it is shown there: at an operator, at a call's bracket, or at its first character.
  let offset: Int
  /// The number of levels, this one among them.
  let height: Int

  enum Form {
    case literal(Value)
    case name(String)
    /// `a.b`, or `a.?b` if it is optional.
    case field(Syntax, String, isOptional: Bool)
    case call(String, target: Syntax?, [Syntax])
    case list([Element])
    case map([(key: Syntax, Element)])
    /// `Type{field: value}`. The keys are string literals.
    case structure(String, [(key: Syntax, Element)])
  }

  /// An item of a list or a value of a map. An optional one is left out where it has no value.
  struct Element {
    let value: Syntax
    let isOptional: Bool
  }

  init(_ form: Form, at offset: Int) {
    self.form = form
    self.offset = offset
    let parts: [Syntax] =
      switch form {
      case .literal, .name: []
      case .field(let operand, _, _): [operand]
      case .call(_, let target, let arguments): arguments + [target].compactMap(\.self)
      case .list(let items): items.map(\.value)
      case .map(let entries), .structure(_, let entries): entries.flatMap { [$0, $1.value] }
      }
    height = 1 + (parts.map(\.height).max() ?? 0)
  }

  /// Nil unless it is a name, or names with dots between them.
  var dottedName: String? {
    switch form {
    case .name(let name): name
    case .field(let operand, let field, isOptional: false):
      operand.dottedName.map { $0 + "." + field }
    default: nil
    }
  }
}
