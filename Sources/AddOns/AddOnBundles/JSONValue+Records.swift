import Base
import JSON

extension JSONValue {
  /// Parses an add-on's stored state and checks its `format` field. The error names `location`.
  init(record text: Bytes, format: JSONValue, at location: String) throws(AddOnError) {
    guard let fields = try? JSONValue(parsing: text), fields["format"] == format else {
      throw .unreadableRecord(location: location)
    }
    self = fields
  }

  init(stringMap texts: [String: String]) {
    self = .object(JSONObject(texts.sorted(by: <).map { .init(name: $0, value: .string($1)) }))
  }

}
