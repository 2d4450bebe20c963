/// A node of an expression's syntax tree, before name resolution. Operators are calls: `a + b`
/// calls `_+_`.
final class SyntaxNode {
  let expressionKind: ExpressionKind
  /// The position at which errors are reported: the operator, a call's bracket, or the first
  /// character.
  let offset: Int
  /// The number of tree levels, including this node.
  let height: Int

  enum ExpressionKind {
    case literal(Value)
    case name(String)
    /// `a.b`, or `a.?b` if it is optional.
    case field(SyntaxNode, String, isOptional: Bool)
    case call(String, target: SyntaxNode?, [SyntaxNode])
    case list([Element])
    case map([(key: SyntaxNode, Element)])
    /// `Type{field: value}`. The keys are string literals.
    case structure(String, [(key: SyntaxNode, Element)])
  }

  /// A list item or a map value. An optional element is omitted if it has no value.
  struct Element {
    let value: SyntaxNode
    let isOptional: Bool
  }

  init(_ form: ExpressionKind, at offset: Int) {
    self.expressionKind = form
    self.offset = offset
    let parts: [SyntaxNode] =
      switch form {
      case .literal, .name: []
      case .field(let operand, _, _): [operand]
      case .call(_, let target, let arguments): arguments + [target].compactMap(\.self)
      case .list(let items): items.map(\.value)
      case .map(let entries), .structure(_, let entries): entries.flatMap { [$0, $1.value] }
      }
    height = 1 + (parts.map(\.height).max() ?? 0)
  }

  /// The qualified name, or nil if the node is not a name or a dot-separated sequence of names.
  var dottedName: String? {
    switch expressionKind {
    case .name(let name): name
    case .field(let operand, let field, isOptional: false):
      operand.dottedName.map { $0 + "." + field }
    default: nil
    }
  }
}
