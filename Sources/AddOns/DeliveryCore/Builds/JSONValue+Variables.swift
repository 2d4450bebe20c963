import Base
public import JSON

extension JSONValue {
  /// Creates a container's `env`, with values escaped so that the program receives them unchanged.
  public init(variables: [String: String]) {
    self = .array(
      variables.sorted(by: <).map { ["name": .string($0), "value": .escapingVariables($1)] })
  }

  /// Escapes a string, because the node expands `$(NAME)` and `$$` in commands and variables.
  static func escapingVariables(_ text: String) -> JSONValue {
    .string(text.unicodeScalars.map { $0 == "$" ? "$$" : String($0) }.joined())
  }
}
