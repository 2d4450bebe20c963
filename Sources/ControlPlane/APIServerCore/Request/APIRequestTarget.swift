import HTTP
import JSON

/// A request's path and query, percent-decoded (RFC 3986 §2.1; in the query also `+` for a space,
/// as Go's url.ParseQuery has it).
public struct APIRequestTarget: Equatable, Sendable {
  /// Decoded, from the first slash on.
  public let path: String
  /// The path's parts, decoded each by itself: no part is empty.
  public let parts: [String]
  private let query: URLQuery

  /// Nil for a target that is no path, or that no percent-decoding makes UTF-8 of.
  public init?(_ target: String) {
    // By bytes in one array: going through characters or slices of text costs more than all the
    // rest.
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

  /// The first place of the byte, or `end`.
  private static func offset(
    of byte: UInt8, in bytes: [UInt8], from start: Int, to end: Int
  ) -> Int {
    var offset = start
    while offset < end, bytes[offset] != byte { offset += 1 }
    return offset
  }

  /// The first value of a parameter; nil where the query does not have it.
  public subscript(name: String) -> String? { query[name] }

  /// A boolean parameter; nil where the query does not have it. Clients of many languages write
  /// `True` and `1`, so only `false` and `0` say no, in any letter case, and a name without a value
  /// says yes (apimachinery Convert_Slice_string_To_bool).
  func flag(_ name: String) -> Bool? {
    self[name].map { $0 != "0" && $0.lowercased() != "false" }
  }

  /// Every value of a parameter, in order.
  public func values(of name: String) -> [String] { query.values(of: name) }
}
