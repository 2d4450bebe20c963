import Base
import JSON

extension JSONValue {
  /// Parses a record and checks its format. `location` identifies the record in the error.
  init(record text: Bytes, format: JSONValue, at location: String) throws(AddOnError) {
    do {
      try self.init(parsing: text)
    } catch {
      throw .unreadableRecord(location: location)
    }
    guard self["format"] == format else { throw .unreadableRecord(location: location) }
  }

  init(stringMap texts: [String: String]) {
    self = .object(JSONObject(texts.sorted(by: <).map { .init(name: $0, value: .string($1)) }))
  }

  var stringMap: [String: String] {
    (object?.members ?? []).reduce(into: [:]) { $0[$1.name] = $1.value.string }
  }
}
