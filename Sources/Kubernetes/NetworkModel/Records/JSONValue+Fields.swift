import Base
import JSON

/// The API writes a field that is not set as an empty text or as 0, or leaves it out.
extension JSONValue {
  var nonEmptyString: String? { string.flatMap { $0.isEmpty ? nil : $0 } }
  var address: IPAddress? { string.flatMap { IPAddress($0) } }
  var portNumber: UInt16? { int64.flatMap { $0 == 0 ? nil : UInt16(exactly: $0) } }

  /// Reads ranges with commas or blanks between them, and leaves out what is no range.
  var ranges: [IPRange] {
    (string ?? "").split { $0 == "," || $0.isWhitespace }.compactMap { IPRange(String($0)) }
  }

  func list(_ name: String) -> [JSONValue] { self[name]?.array ?? [] }
}
