import Base
public import JSON

extension JSONValue {
  /// Makes a container's `env`, whose values reach the program as they are.
  public init(variables: [String: String]) {
    self = .array(variables.sorted(by: <).map { ["name": .string($0), "value": .verbatim($1)] })
  }

  /// Protects a text from the node, which expands `$(NAME)` and `$$` in commands and variables.
  static func verbatim(_ text: String) -> JSONValue {
    .string(text.unicodeScalars.map { $0 == "$" ? "$$" : String($0) }.joined())
  }
}
