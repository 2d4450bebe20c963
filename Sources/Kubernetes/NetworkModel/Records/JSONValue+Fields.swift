import Base
import JSON

/// Field accessors that return nil for an unset field, which the API omits or writes as an empty
/// string or 0.
extension JSONValue {
  var nonEmptyString: String? { string.flatMap { $0.isEmpty ? nil : $0 } }
  var address: IPAddress? { string.flatMap { IPAddress($0) } }
  var portNumber: UInt16? { int64.flatMap { $0 == 0 ? nil : UInt16(exactly: $0) } }

  /// The CIDRs in a string that separates them with commas or spaces. Invalid ones are skipped.
  var ranges: [IPRange] {
    (string ?? "").split { $0 == "," || $0.isWhitespace }.compactMap { IPRange(String($0)) }
  }

  func list(_ name: String) -> [JSONValue] { self[name]?.array ?? [] }
}
