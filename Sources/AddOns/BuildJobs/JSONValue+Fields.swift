public import JSON

extension JSONValue {
  /// Makes a string, or null of nil.
  public init(orNull text: String?) { self = text.map(JSONValue.string) ?? .null }

  public init(integer: Int64) { self = .number(JSONNumber(integer)) }

  /// Makes a container's `env`, whose values reach the program as they are.
  public init(variables: [String: String]) {
    self = .array(variables.sorted(by: <).map { ["name": .string($0), "value": .verbatim($1)] })
  }

  /// Protects a text from the node, which expands `$(NAME)` and `$$` in commands and variables.
  static func verbatim(_ text: String) -> JSONValue {
    .string(text.unicodeScalars.map { $0 == "$" ? "$$" : String($0) }.joined())
  }

  /// Returns the value at a path of field names, or null if there is none.
  public func at(_ path: String...) -> JSONValue { path.reduce(self) { $0[$1] ?? .null } }

  /// The elements of an array. Any other value has none.
  public var elements: [JSONValue] { array ?? [] }

  /// Returns this object with the fields merged in. Those that are null are left out.
  public func merging(_ fields: JSONValue) -> JSONValue { JSONMergePatch.apply(fields, to: self) }

  /// Returns an object's condition of this type, or null if it has none.
  func condition(_ type: JSONValue) -> JSONValue {
    at("status", "conditions").elements.first { $0["type"] == type } ?? .null
  }
}
