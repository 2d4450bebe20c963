import Base

extension URL {
  /// Resolves the `Location` field of a response from this URL (RFC 3986 §5.2).
  public func following(_ location: String) throws(URLError) -> URL {
    if location.hasPrefix(bytes: "//") { return try URL("\(scheme):\(location)") }
    if location.hasPrefix(bytes: "/") { return try URL("\(scheme)://\(authority)\(location)") }
    if location.prefix(while: { !"/?#".contains($0) }).contains(":") { return try URL(location) }
    if location.hasPrefix(bytes: "?") {
      return try URL("\(scheme)://\(authority)\(path)\(location)")
    }
    let relative = location.prefix { !"?#".contains($0) }
    var segments = Array(path.components.dropFirst().dropLast())
    for segment in relative.components {
      if segment == ".." {
        _ = segments.popLast()
      } else if segment != "." {
        segments.append(segment)
      }
    }
    if [".", ".."].contains(relative.components.last) { segments.append("") }
    let target = segments.joined(separator: "/") + location[relative.endIndex...]
    return try URL("\(scheme)://\(authority)/\(target)")
  }
}

extension StringProtocol {
  fileprivate var components: [SubSequence] {
    split(separator: "/", omittingEmptySubsequences: false)
  }
}
