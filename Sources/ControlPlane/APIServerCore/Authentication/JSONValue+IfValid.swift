import Base
import JSON

extension JSONValue {
  /// Fails for a text that is no JSON. It is for what other servers and tokens say.
  init?(ifValid text: Bytes) {
    do throws(JSONError) {
      self = try JSONValue(parsing: text, options: JSONOptions(limitsCombiningMarks: true))
    } catch { return nil }
  }
}
