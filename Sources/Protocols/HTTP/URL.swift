import Base

/// An error in parsing a URL.
public enum URLError: Error, Equatable, Sendable {
  case missingScheme
  case missingHost
  case badHost
  case badPort
  /// User names and passwords in URLs are rejected, because they would end up in logs.
  case hasUserInformation
  /// A space, a control character or a non-ASCII character.
  case badCharacter(offset: Int)
}

/// An absolute URL with an authority (RFC 3986 §3): `scheme://host:port/path?query`.
///
/// Fragments are dropped. The scheme and host are lowercased; nothing else is normalized or
/// percent-decoded.
public struct URL: Hashable, Sendable {
  /// The scheme, in lower case.
  public let scheme: String
  /// The host, in lower case. An IPv6 address has no brackets.
  public let host: String
  public let port: UInt16?
  /// The path. It is empty or starts with "/".
  public let path: String
  /// The query, without the leading "?".
  public let query: String?

  public init(_ text: String) throws(URLError) {
    let bytes = Array(text.utf8)
    if let offset = bytes.firstIndex(where: { !(0x21...0x7E).contains($0) }) {
      throw .badCharacter(offset: offset)
    }
    guard let (scheme, rest) = Self.splitScheme(text[...]) else { throw .missingScheme }
    let end = rest.firstIndex { "/?#".contains($0) } ?? rest.endIndex
    let authority = rest[..<end]
    guard !authority.contains("@") else { throw .hasUserInformation }
    self.scheme = scheme.lowercased()
    (host, port) = try Self.splitAuthority(authority)
    let target = rest[end...].prefix { $0 != "#" }
    let parts = target.split(atFirst: "?")
    path = String(parts?.before ?? target)
    query = parts.map { String($0.after) }
  }

  /// The port, or the scheme's default: 80 for http, 443 for https, and nil for other schemes.
  public var effectivePort: UInt16? {
    port ?? (scheme == "http" ? 80 : scheme == "https" ? 443 : nil)
  }

  /// The host and port, as used in `:authority` and `Host`.
  public var authority: String {
    let name = host.contains(":") ? "[\(host)]" : host
    return port.map { "\(name):\($0)" } ?? name
  }

  /// The path and query, as used in a request line.
  public var target: String {
    (path.isEmpty ? "/" : path) + (query.map { "?" + $0 } ?? "")
  }

  private static func splitScheme(_ text: Substring) -> (Substring, Substring)? {
    guard let colon = text.firstIndex(of: ":"), text[colon...].hasPrefix("://") else { return nil }
    let scheme = text[..<colon]
    guard let first = scheme.first, first.isLetter,
      scheme.allSatisfy({ $0.isLetter || $0.isNumber || "+-.".contains($0) })
    else { return nil }
    return (scheme, text[text.index(colon, offsetBy: 3)...])
  }

  private static func splitAuthority(
    _ authority: Substring
  ) throws(URLError) -> (host: String, port: UInt16?) {
    var host = authority
    var port: Substring?
    if authority.first == "[" {
      guard let close = authority.firstIndex(of: "]") else { throw .badHost }
      host = authority[authority.index(after: authority.startIndex)..<close]
      let address = host.prefix { $0 != "%" }
      guard address.contains(":"), address.allSatisfy({ $0.isHexDigit || ":.".contains($0) }) else {
        throw .badHost
      }
      let afterHost = authority[authority.index(after: close)...]
      guard afterHost.isEmpty || afterHost.first == ":" else { throw .badHost }
      port = afterHost.isEmpty ? nil : afterHost.dropFirst()
    } else if let parts = authority.split(atFirst: ":") {
      host = parts.before
      port = parts.after
    }
    guard !host.isEmpty else { throw .missingHost }
    guard authority.first == "[" || !host.contains(where: { "[]<>\"\\^`{|}".contains($0) }) else {
      throw .badHost
    }
    guard let port, !port.isEmpty else { return (host.lowercased(), nil) }
    guard let number = parseDecimal(Bytes(String(port))), let value = UInt16(exactly: number) else {
      throw .badPort
    }
    return (host.lowercased(), value)
  }
}

extension URL: CustomStringConvertible {
  public var description: String {
    "\(scheme)://\(authority)\(path)" + (query.map { "?" + $0 } ?? "")
  }
}

extension URLError: CustomStringConvertible {
  public var description: String {
    switch self {
    case .missingScheme: "the URL must start with a scheme such as https://"
    case .missingHost: "the host is missing"
    case .badHost: "the host is not a valid host name or IP address"
    case .badPort: "the port number is invalid"
    case .hasUserInformation: "a user name or password in the URL is not supported"
    case .badCharacter(let offset):
      "character \(offset + 1) is a space, a control character or not ASCII; percent-encode it"
    }
  }
}
