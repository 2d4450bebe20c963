import HTTP
import JSON

/// A request's path and query, percent-decoded (RFC 3986 §2.1). In the query, `+` means a space, as
/// in Go's url.ParseQuery.
public struct APIRequestTarget: Equatable, Sendable {
  /// The decoded path, starting with a slash.
  public let path: String
  /// The non-empty path segments, each decoded separately.
  public let parts: [String]
  private let query: URLQuery

  /// Fails if the target is not a path or does not decode to UTF-8.
  public init?(_ target: String) {
    // Works on one byte array, because iterating over characters or substrings costs more than all
    // the rest.
    let bytes = Array(target.utf8)
    let mark = Self.offset(of: UInt8(ascii: "?"), in: bytes, from: 0, to: bytes.count)
    guard bytes.first == UInt8(ascii: "/"),
      let path = PercentEncoding.decoded(bytes[..<mark], plusIsSpace: false)
    else { return nil }
    if bytes.count > 2 * String.combiningMarksMax,
      PercentEncoding.decoded(bytes[...], plusIsSpace: false)?.hasTooManyCombiningMarks == true
    {
      return nil
    }
    var parts: [String] = []
    parts.reserveCapacity(8)
    var start = 0
    while start < mark {
      let end = Self.offset(of: UInt8(ascii: "/"), in: bytes, from: start, to: mark)
      if start < end {
        guard let part = PercentEncoding.decoded(bytes[start..<end], plusIsSpace: false) else {
          return nil
        }
        parts.append(part)
      }
      start = end + 1
    }
    guard let query = URLQuery(bytes[mark...].dropFirst()) else { return nil }
    self.path = path
    self.parts = parts
    self.query = query
  }

  /// Returns the first offset of the byte, or `end`.
  private static func offset(
    of byte: UInt8, in bytes: [UInt8], from start: Int, to end: Int
  ) -> Int {
    var offset = start
    while offset < end, bytes[offset] != byte { offset += 1 }
    return offset
  }

  public subscript(name: String) -> String? { query[name] }

  /// Returns a Boolean query parameter, or nil if it is absent. Clients write `True` and `1`, so
  /// only `0` and `false` (in any case) are false, and an empty value is true (apimachinery
  /// Convert_Slice_string_To_bool).
  func booleanParameter(_ name: String) -> Bool? {
    self[name].map { $0 != "0" && $0.lowercased() != "false" }
  }

  /// Returns an integer query parameter, or nil if it is absent. Throws 400 if it is invalid.
  func integerParameter(_ name: String) throws(APIStatus) -> Int64? {
    guard let text = self[name] else { return nil }
    if let number = Int64(text) { return number }
    throw .badRequest("strconv.ParseInt: parsing \"\(text)\": invalid syntax")
  }

  public func values(of name: String) -> [String] { query.values(of: name) }
}
