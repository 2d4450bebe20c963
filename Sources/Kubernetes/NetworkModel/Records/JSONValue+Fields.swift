import Base
import JSON

/// Accessors that treat a missing or invalid field as nil or empty.
extension JSONValue {
  var address: IPAddress? { string.flatMap { IPAddress($0) } }

  func arrayMember(_ name: String) -> [JSONValue] { self[name]?.array ?? [] }
}

extension String {
  var nonEmpty: String? { isEmpty ? nil : self }

  /// The CIDRs in a string that separates them with commas or spaces. Invalid ones are skipped.
  var ranges: [IPRange] {
    split { $0 == "," || $0.isWhitespace }.compactMap { IPRange(String($0)) }
  }
}

extension Int64 {
  var portNumber: UInt16? { self == 0 ? nil : UInt16(exactly: self) }
}
