public import Base

/// What a request is about, read from its target in any of the forms of RFC 9112 §3.2.
public struct HTTPRequestTarget: Hashable, Sendable {
  /// `/path?query`; `*` where the request is about the server as a whole (`OPTIONS *`); of CONNECT
  /// what the client wrote.
  public let path: Bytes
  /// Host and port of an absolute-form target, `http://host:port/path`: they count, and `Host` does
  /// not. Nil in the other forms.
  public let authority: Bytes?

  /// Nil where `text` is no target for `method`: the answer is 400.
  public init?(_ text: Bytes, method: Bytes) {
    if text.count > 0 && text[0] == Self.slash || method == "CONNECT" {
      path = text
      authority = nil
      return
    }
    if text == Self.asterisk {
      guard method == Self.options else { return nil }
      path = text
      authority = nil
      return
    }
    guard let start = Self.authorityOffset(text) else { return nil }
    let rest = text.dropFirst(start)
    let end = rest.firstOffset { $0 == Self.slash || $0 == UInt8(ascii: "?") } ?? rest.count
    // What stands before an "@" is for clients only (RFC 9110 §4.2.4).
    let rawAuthority = rest.prefix(end)
    var host = 0
    for offset in 0..<rawAuthority.count where rawAuthority[offset] == UInt8(ascii: "@") {
      host = offset + 1
    }
    guard host < rawAuthority.count, rawAuthority[host] != UInt8(ascii: ":") else { return nil }
    authority = rawAuthority.dropFirst(host)
    let target = rest.dropFirst(end)
    if target.isEmpty {
      // RFC 9112 §3.2.4: without a path, OPTIONS is about the server.
      path = method == Self.options ? Self.asterisk : Self.root
    } else if target[0] == Self.slash {
      path = target
    } else {
      var rootedPath = ByteBuffer(capacity: target.count + 1)
      rootedPath.write(Self.slash)
      rootedPath.write(target)
      path = rootedPath.take()
    }
  }

  private static let slash = UInt8(ascii: "/")
  private static let root = Bytes("/")
  private static let asterisk = Bytes("*")
  private static let options = Bytes("OPTIONS")

  /// Behind `scheme://` (RFC 3986 §3.1); nil where the text does not begin so.
  private static func authorityOffset(_ text: Bytes) -> Int? {
    guard let colon = text.firstOffset(where: { $0 == UInt8(ascii: ":") }), colon > 0,
      colon + 2 < text.count, text[colon + 1] == slash, text[colon + 2] == slash
    else { return nil }
    for offset in 0..<colon {
      switch text[offset] {
      case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"): continue
      case UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "+"), UInt8(ascii: "-"),
        UInt8(ascii: "."):
        if offset == 0 { return nil }
      default: return nil
      }
    }
    return colon + 3
  }
}
