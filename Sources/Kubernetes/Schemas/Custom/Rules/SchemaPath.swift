public import JSON

/// Resolves a path to a field that a schema declares, such as `.spec.labels['app']`. The
/// `fieldPath` of a rule and the `jsonPath` of a selectable field are such paths.
public enum SchemaPath {
  public enum ResolveError: String, Error {
    case unknownField = "does not refer to a valid field"
    case brackets = "array notation is not allowed"
    case syntax = "expected .name or ['name']"
  }

  /// Returns the path as errors print it, and the schema of the field.
  public static func resolve(_ text: String, in schema: JSONObject, allowsBrackets: Bool = true)
    -> Result<(path: String, schema: JSONObject), ResolveError>
  {
    var (path, schema, rest) = (FieldPath(), schema, text[...])
    while let character = rest.popFirst() {
      guard character != "[" || allowsBrackets else { return .failure(.brackets) }
      let name =
        character == "."
        ? parseUnquotedName(&rest) : character == "[" ? parseQuotedName(&rest) : nil
      guard let name else { return .failure(.syntax) }
      let properties = schema["properties"]?.object
      let found = properties == nil ? schema["additionalProperties"] : properties?[name]
      guard let found = found?.object else { return .failure(.unknownField) }
      path.push(properties == nil ? .key(name) : .field(name))
      schema = found
    }
    return .success((path.text, schema))
  }

  private static func parseUnquotedName(_ rest: inout Substring) -> String? {
    let name = rest.prefix { !".[]".contains($0) }
    rest = rest[name.endIndex...]
    return name.isEmpty ? nil : String(name)
  }

  private static func parseQuotedName(_ rest: inout Substring) -> String? {
    guard rest.popFirst() == "'" else { return nil }
    var name = ""
    while let character = rest.popFirst() {
      if character == "'" { return rest.popFirst() == "]" ? name : nil }
      guard let unescaped = character == "\\" ? rest.popFirst().flatMap({ escapes[$0] }) : character
      else { return nil }
      name.append(unescaped)
    }
    return nil
  }

  private static let escapes: [Character: Character] = [
    "'": "'", "\\": "\\", "a": "\u{7}", "b": "\u{8}", "f": "\u{C}", "n": "\n", "r": "\r", "t": "\t",
    "v": "\u{B}",
  ]
}
