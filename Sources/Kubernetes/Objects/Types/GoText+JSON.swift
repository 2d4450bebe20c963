public import Base
public import JSON

extension GoStringFormatting {
  /// Writes a value as Go's `%#v` does in Kubernetes' messages: `map[string]interface {}{"a":1}`.
  public static func goSyntax(_ value: JSONValue) -> String {
    switch value {
    case .null: return "interface {}(nil)"
    case .bool(let flag): return "\(flag)"
    case .number(let number): return number.text
    case .string(let text): return quoted(text)
    case .array(let elements):
      return "[]interface {}{\(elements.map(Self.goSyntax).joined(separator: ", "))}"
    case .object(let object):
      let members = object.members
        .sorted { $0.name.utf8.lexicographicallyPrecedes($1.name.utf8) }
        .map { "\(quoted($0.name)):\(Self.goSyntax($0.value))" }
      return "map[string]interface {}{\(members.joined(separator: ", "))}"
    }
  }
}
