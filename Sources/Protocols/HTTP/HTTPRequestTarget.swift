public import Base

/// The target of an HTTP request, parsed from any form of RFC 9112 §3.2.
public struct HTTPRequestTarget: Hashable, Sendable {
  /// `/path?query`, `*` for a server-wide request (`OPTIONS *`), or the unmodified target of
  /// CONNECT.
  public let path: Bytes
  /// The host and port of an absolute-form target (`http://host:port/path`), which override `Host`.
  /// Nil for the other forms.
  public let authority: Bytes?

  /// Returns nil if `text` is not a valid target for `method`. The server should respond with 400.
  public init?(_ text: Bytes, method: Bytes) {
    if text.count > 0 && text[0] == Self.slash || method == "CONNECT"
      || text == Self.asterisk && method == Self.options
    {
      path = text
      authority = nil
      return
    }
    guard let start = Self.authorityOffset(text) else { return nil }
    let rest = text.dropFirst(start)
    let end = rest.firstOffset { $0 == Self.slash || $0 == UInt8(ascii: "?") } ?? rest.count
    // The user information before "@" is for clients only (RFC 9110 §4.2.4).
    let rawAuthority = rest.prefix(end)
    var host = 0
    for offset in 0..<rawAuthority.count where rawAuthority[offset] == UInt8(ascii: "@") {
      host = offset + 1
    }
    guard host < rawAuthority.count, rawAuthority[host] != UInt8(ascii: ":") else { return nil }
    authority = rawAuthority.dropFirst(host)
    let target = rest.dropFirst(end)
    if target.isEmpty {
      // RFC 9112 §3.2.4: OPTIONS without a path refers to the whole server.
      path = method == Self.options ? Self.asterisk : Self.root
    } else if target[0] == Self.slash {
      path = target
    } else {
      path = Bytes(joining: [Self.root, target])
    }
  }

  private static let slash = UInt8(ascii: "/")
  private static let root = Bytes("/")
  private static let asterisk = Bytes("*")
  private static let options = Bytes("OPTIONS")

  /// Returns the offset after `scheme://` (RFC 3986 §3.1), or nil if the text has no such prefix.
  private static func authorityOffset(_ text: Bytes) -> Int? {
    guard let colon = text.firstOffset(where: { $0 == UInt8(ascii: ":") }), colon > 0,
      colon + 2 < text.count, text[colon + 1] == slash, text[colon + 2] == slash
    else { return nil }
    let invalid = text.prefix(colon).firstOffset { !$0.isLetterOrDigit && !"+-.".utf8.contains($0) }
    return text[0].isLetter && invalid == nil ? colon + 3 : nil
  }
}
