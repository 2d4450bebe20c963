public import Base
import JSON
import Objects

/// Formats values like Go's `%#v`, as Kubernetes' messages do.
extension GoStringFormatting {
  /// Formats a map as `map[string]string{"a":"b"}`, sorted by key.
  static func formatMap(_ value: JSONValue?) -> String {
    guard let members = value?.object?.members else { return "map[string]string(nil)" }
    let entries = members.compactMap { member in
      member.value.string.map { (member.name, $0) }
    }
    let texts = entries.sorted { $0.0 < $1.0 }.map { "\(quoted($0.0)):\(quoted($0.1))" }
    return "map[string]string{\(texts.joined(separator: ", "))}"
  }

  static func formatIntOrString(_ value: IntOrString) -> String {
    switch value {
    case .int(let number): "intstr.IntOrString{Type:0, IntVal:\(number), StrVal:\"\"}"
    case .string(let text): "intstr.IntOrString{Type:1, IntVal:0, StrVal:\(quoted(text))}"
    }
  }

  /// Formats a quantity. Go also prints its numeric fields, but clients must not rely on them.
  static func formatQuantity(_ quantity: Quantity) -> String {
    "resource.Quantity{s:\(quoted(quantity.description))}"
  }

  /// Formats a struct as its name and JSON. Go prints the fields instead, but clients must not rely
  /// on either form.
  static func formatStruct(_ name: String, _ value: JSONValue?) -> String {
    name + JSONValue.object(value?.object ?? JSONObject()).text()
  }

  /// Writes texts as `[]string{"a", "b"}`.
  public static func formatList(_ texts: [String]) -> String {
    "[]string{\(texts.map(quoted).joined(separator: ", "))}"
  }
}
