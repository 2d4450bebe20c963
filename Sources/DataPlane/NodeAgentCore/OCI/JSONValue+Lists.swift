import Base
import JSON

/// Shorthands for parsing and building JSON documents.
extension JSONValue {
  /// `makeError` receives the description of a syntax error.
  init<Failure>(parsing bytes: Bytes, orThrow makeError: (String) -> Failure) throws(Failure) {
    do { try self.init(parsing: bytes) } catch { throw makeError("\(error)") }
  }

  static func integer(_ value: some BinaryInteger) -> JSONValue {
    .number(JSONNumber(Int64(clamping: value)))
  }

  static func strings(_ texts: [String]) -> JSONValue { .array(texts.map { .string($0) }) }

  static func objectOmittingNils(_ members: KeyValuePairs<String, JSONValue?>) -> JSONValue {
    var object = JSONObject()
    for (name, value) in members { object[name] = value }
    return .object(object)
  }

  /// The strings in an array; empty for any other value.
  var stringElements: [String] { (array ?? []).compactMap(\.string) }
}
