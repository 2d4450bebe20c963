/// The query parameters of a URL, in order. A `+` is decoded as a space, as in HTML forms and Go's
/// `url.ParseQuery`.
public struct URLQuery: Hashable, Sendable {
  private var parameters: [Parameter] = []

  private struct Parameter: Hashable {
    let name: String
    let value: String
  }

  public init() {}

  /// Returns nil if a name or value is not valid percent-encoded UTF-8.
  public init?(_ bytes: ArraySlice<UInt8>) {
    for pair in bytes.split(separator: UInt8(ascii: "&")) {
      let sign = pair.firstIndex(of: UInt8(ascii: "=")) ?? pair.endIndex
      guard let name = PercentEncoding.decoded(pair[..<sign], plusIsSpace: true),
        let value = PercentEncoding.decoded(pair[sign...].dropFirst(), plusIsSpace: true)
      else { return nil }
      append(name, value)
    }
  }

  public mutating func append(_ name: String, _ value: String) {
    parameters.append(Parameter(name: name, value: value))
  }

  public subscript(name: String) -> String? {
    parameters.first { $0.name == name }?.value
  }

  public func values(of name: String) -> [String] {
    parameters.filter { $0.name == name }.map(\.value)
  }

  /// The encoded query, including the leading "?". Empty if there are no parameters.
  public var encoded: String {
    let pairs = parameters.map {
      PercentEncoding.encoded($0.name) + "=" + PercentEncoding.encoded($0.value)
    }
    return pairs.isEmpty ? "" : "?" + pairs.joined(separator: "&")
  }
}
