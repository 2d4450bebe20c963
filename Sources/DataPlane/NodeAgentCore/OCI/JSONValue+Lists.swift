import JSON

/// Short ways to write the documents that an OCI runtime reads.
extension JSONValue {
  static func integer(_ value: some BinaryInteger) -> JSONValue {
    .number(JSONNumber(Int64(clamping: value)))
  }

  static func strings(_ texts: [String]) -> JSONValue { .array(texts.map { .string($0) }) }

  /// An object of those members that have a value, in their order.
  static func compactObject(_ members: KeyValuePairs<String, JSONValue?>) -> JSONValue {
    var object = JSONObject()
    for (name, value) in members { object[name] = value }
    return .object(object)
  }

  /// The texts in a list; nothing for any other value.
  var stringElements: [String] { (array ?? []).compactMap(\.string) }
}
