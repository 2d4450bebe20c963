import Base

extension URL {
  /// The URL that a `Location` field means in the answer to this one (RFC 3986 §5.2). Dot segments
  /// are left to the server.
  public func following(_ location: String) throws(URLError) -> URL {
    if location.hasPrefix(bytes: "//") { return try URL("\(scheme):\(location)") }
    if location.hasPrefix(bytes: "/") { return try URL("\(scheme)://\(authority)\(location)") }
    if location.prefix(while: { !"/?#".contains($0) }).contains(":") { return try URL(location) }
    let folder = path.lastIndex(of: "/").map { path[...$0] } ?? "/"
    return try URL("\(scheme)://\(authority)\(folder)\(location)")
  }
}
