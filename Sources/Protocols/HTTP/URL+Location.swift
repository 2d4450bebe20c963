import Base

extension URL {
  /// Resolves the `Location` field of a response from this URL (RFC 3986 §5.2).
  public func resolvingLocation(_ location: String) throws(URLError) -> URL {
    if location.hasPrefix(bytes: "//") { return try URL("\(scheme):\(location)") }
    if location.hasPrefix(bytes: "/") { return try URL("\(scheme)://\(authority)\(location)") }
    if location.prefix(while: { !"/?#".contains($0) }).contains(":") { return try URL(location) }
    if location.hasPrefix(bytes: "?") {
      return try URL("\(scheme)://\(authority)\(path)\(location)")
    }
    let relative = location.prefix { !"?#".contains($0) }
    let added = relative.split(byte: "/", omittingEmptySubsequences: false)
    var segments = path.split(byte: "/", omittingEmptySubsequences: false).dropFirst().dropLast()
    for segment in added {
      if segment == ".." {
        _ = segments.popLast()
      } else if segment != "." {
        segments.append(segment)
      }
    }
    if [".", ".."].contains(added.last) { segments.append("") }
    let target = segments.joined(separator: "/") + location[relative.endIndex...]
    return try URL("\(scheme)://\(authority)/\(target)")
  }
}
