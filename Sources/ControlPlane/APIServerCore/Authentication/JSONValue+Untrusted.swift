public import Base
public import JSON

extension JSONValue {
  /// Parses text from another server or from a token.
  public init(untrusted text: Bytes) throws(JSONError) {
    try self.init(parsing: text, options: JSONOptions(limitsCombiningMarks: true))
  }
}
