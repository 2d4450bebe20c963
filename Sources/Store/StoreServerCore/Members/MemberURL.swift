import Base
public import EtcdAPI

/// A URL at which a member listens or is reached: `http://host:port`, `https://host:port`,
/// `unix://path` or `unixs://path`.
public struct MemberURL: Hashable, Comparable, Sendable, CustomStringConvertible {
  /// The URL as it was written. Member IDs are hashes of these strings.
  public let text: String
  public let isSecure: Bool
  /// A name or an address; an IPv6 address without its brackets.
  public let host: String
  public let port: UInt16
  /// The path of a Unix socket. `host` is then the name that a certificate must have.
  public private(set) var socketPath: String?

  /// Parses a URL, with the same rules and errors as etcd (`types.NewURLs`).
  public init(parsing text: String) throws(MemberURLError) {
    let trimmed = text.drop { $0 == " " }
    guard let scheme = Self.schemes.first(where: { trimmed.hasPrefix($0.prefix) }) else {
      throw MemberURLError(text: String(trimmed), reason: .scheme)
    }
    var authority = trimmed.dropFirst(scheme.prefix.count)
    while authority.last == " " { authority = authority.dropLast() }
    self.text = scheme.prefix + authority
    self.isSecure = scheme.isSecure
    if scheme.prefix.hasPrefix(bytes: "unix") {
      // As in etcd, `unix://localhost:2379` is the file `localhost:2379` in the working directory.
      guard let file = authority.split(byte: "/").last, authority.utf8.last != UInt8(ascii: "/"),
        !authority.utf8.contains(0)
      else { throw MemberURLError(text: String(trimmed), reason: .socketPath) }
      (host, port, socketPath) = (String(file.prefix { $0 != ":" }), 0, String(authority))
      return
    }
    if authority.contains(byte: "/") {
      throw MemberURLError(text: String(trimmed), reason: .path)
    }
    guard let colon = authority.lastIndex(of: ":"), colon != authority.startIndex,
      let port = UInt16(authority[authority.index(after: colon)...])
    else { throw MemberURLError(text: String(trimmed), reason: .hostAndPort) }
    var host = authority[..<colon]
    if host.hasPrefix("["), host.hasSuffix("]") {
      host = host.dropFirst().dropLast()
    } else if host.contains(":") {
      throw MemberURLError(text: String(trimmed), reason: .hostAndPort)
    }
    self.host = String(host)
    self.port = port
  }

  /// Returns the valid peer URLs of a member.
  public static func peerURLs(of member: Member) -> [MemberURL] {
    // The replicated member list has only valid URLs, but a peer may send others.
    member.peerURLs.compactMap { try? MemberURL(parsing: $0) }
  }

  /// Whether these are valid peer URLs for a member: 1 to 16, each in canonical form.
  static func areValidPeerURLs(_ texts: [String]) -> Bool {
    (try? (1...16).contains(texts.count)
      && texts.allSatisfy { try MemberURL(parsing: $0).text == $0 && $0.utf8.count <= 300 })
      ?? false
  }

  public var description: String { text }

  public static func < (left: MemberURL, right: MemberURL) -> Bool { left.text < right.text }

  private static let schemes: [(prefix: String, isSecure: Bool)] = [
    ("http://", false), ("https://", true), ("unix://", false), ("unixs://", true),
  ]
}

/// The reason why a string is not a valid `MemberURL`.
public struct MemberURLError: Error, Equatable, Sendable {
  public enum Reason: Hashable, Sendable {
    case scheme, hostAndPort, path, socketPath
  }

  public let text: String
  public let reason: Reason
}
