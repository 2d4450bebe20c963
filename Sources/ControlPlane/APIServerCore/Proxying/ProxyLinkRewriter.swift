/// Rewrites a pod's links to its own paths so that they point through the proxy.
struct ProxyLinkRewriter: Equatable, Sendable {
  /// The API server path that maps to the pod's root, without a trailing slash.
  let prefix: String
  /// The origins that the pod may use for itself, such as `http://10.244.0.7:80`.
  let origins: [String]

  /// These attributes hold one URL (HTML, Index of attributes).
  private static let attributes: Set<String> = [
    "action", "background", "cite", "data", "formaction", "href", "longdesc", "manifest", "poster",
    "src",
  ]
  /// The content of these elements is not markup (HTML §13.1.2).
  private static let textElements: Set<String> = ["script", "style", "textarea", "title"]

  /// Relative links and links to other hosts are unchanged.
  func rewrittenLink(_ link: ArraySlice<UInt8>) -> [UInt8] {
    let origin = origins.first { link.starts(with: "\($0)/".utf8) } ?? ""
    let path = link.dropFirst(origin.utf8.count)
    guard path.starts(with: "/".utf8), !path.starts(with: "//".utf8) else { return Array(link) }
    return path.starts(with: prefix.utf8) ? Array(path) : Array(prefix.utf8) + path
  }

  /// Returns a page of HTML with its links rewritten, and every other byte as it was. The page is
  /// returned unchanged if it would grow too much, because the client chooses the prefix.
  func rewrittenPage(_ page: [UInt8]) -> [UInt8] {
    var rewritten: [UInt8] = []
    var copied = 0
    var markup = HTMLScanner(rest: page[...])
    while let element = markup.nextElement() {
      while let (name, value) = markup.nextAttribute() {
        guard Self.attributes.contains(name) else { continue }
        rewritten += page[copied..<value.startIndex] + rewrittenLink(value)
        copied = value.endIndex
        guard rewritten.count <= 4 * ProxiedResponse.pageBytesMax else { return page }
      }
      if Self.textElements.contains(element) { markup.skip(past: "</\(element)") }
    }
    return rewritten + page[copied...]
  }
}

/// Finds the start tags of HTML and their attributes, in one pass over its bytes (HTML §13.2.5).
private struct HTMLScanner {
  var rest: ArraySlice<UInt8>

  /// Advances past the name of the next start tag, and returns the name in lowercase.
  mutating func nextElement() -> String? {
    while !rest.isEmpty {
      skip(past: "<")
      if rest.starts(with: "!--".utf8) {
        skip(past: "-->")
      } else if let first = rest.first, (0x61...0x7A).contains(first | 0x20) {
        return Self.lowercased(consumeToken(until: "/>"))
      }
    }
    return nil
  }

  /// Returns nil at the tag's end. The value is a slice of the page, without its quotes.
  mutating func nextAttribute() -> (name: String, value: ArraySlice<UInt8>)? {
    rest = rest.drop { Self.isSpace($0) || $0 == UInt8(ascii: "/") }
    guard let first = rest.first, first != UInt8(ascii: ">") else { return nil }
    let name = Self.lowercased(consumeToken(until: "/>="))
    rest = rest.drop(while: Self.isSpace)
    guard rest.first == UInt8(ascii: "=") else { return (name, rest.prefix(0)) }
    rest = rest.dropFirst().drop(while: Self.isSpace)
    guard let quote = rest.first, "\"'".utf8.contains(quote) else {
      return (name, consumeToken(until: ">"))
    }
    let value = rest.dropFirst().prefix { $0 != quote }
    rest = rest[value.endIndex...].dropFirst()
    return (name, value)
  }

  /// Advances past the next `mark`, ignoring case, or to the end of the page.
  mutating func skip(past mark: String) {
    while !rest.isEmpty, !rest.starts(with: mark.utf8, by: { Self.lowercased($0) == $1 }) {
      rest = rest.dropFirst()
    }
    rest = rest.dropFirst(mark.utf8.count)
  }

  /// Consumes the bytes up to the next space or byte in `ends`.
  private mutating func consumeToken(until ends: String) -> ArraySlice<UInt8> {
    let word = rest.prefix { !Self.isSpace($0) && !ends.utf8.contains($0) }
    rest = rest[word.endIndex...]
    return word
  }

  private static func isSpace(_ byte: UInt8) -> Bool { byte <= 0x20 }

  private static func lowercased(_ byte: UInt8) -> UInt8 {
    (0x41...0x5A).contains(byte) ? byte | 0x20 : byte
  }

  private static func lowercased(_ word: ArraySlice<UInt8>) -> String {
    String(decoding: word.map(lowercased), as: UTF8.self)
  }
}
