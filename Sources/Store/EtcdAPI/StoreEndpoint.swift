import Base

/// An error in parsing a list of endpoints.
public enum EndpointError: Error, Hashable, Sendable {
  case noEndpoints
  case badEndpoint(String, reason: String)
}

extension EndpointError: CustomStringConvertible {
  public var description: String {
    switch self {
    case .noEndpoints: "no endpoints"
    case .badEndpoint(let text, let reason): "endpoint \"\(text)\" \(reason)"
    }
  }
}

/// A member's client address: `host:port`, `http://host:port`, `https://host:port`, `unix://path`
/// or `unixs://path`.
public struct StoreEndpoint: Hashable, Sendable {
  /// The original text, without the surrounding spaces that lists often contain.
  public let text: String
  /// The host name or IP address. An IPv6 address has no brackets.
  public let host: String
  public let port: UInt16
  /// Whether the scheme requires TLS. Nil without a scheme, in which case the credentials decide.
  public let isSecure: Bool?
  /// The path of a Unix socket. `host` is then the name that a certificate must have.
  public private(set) var socketPath: String?

  public init(_ text: String) throws(EndpointError) {
    func badEndpointError(_ reason: String) -> EndpointError { .badEndpoint(text, reason: reason) }
    var rest = text.drop { $0 == " " }
    while rest.last == " " { rest.removeLast() }
    self.text = String(rest)
    if let (scheme, path) = self.text.split(atFirst: ":"), scheme == "unix" || scheme == "unixs",
      path.hasPrefix("//") || UInt16(path) == nil
    {
      let path = String(path.hasPrefix("//") ? path.dropFirst(2) : path)
      guard let file = path.split(byte: "/").last else { throw badEndpointError("has no path") }
      // As in etcd's client, the server name is the file name without a port.
      host = String(file.prefix { $0 != ":" })
      (port, socketPath, isSecure) = (0, path, scheme == "unixs" ? true : nil)
      return
    }
    if rest.hasPrefix("https://") {
      isSecure = true
      rest = rest.dropFirst(8)
    } else if rest.hasPrefix("http://") {
      isSecure = false
      rest = rest.dropFirst(7)
    } else if rest.contains("://") {
      throw badEndpointError("has an unsupported URL scheme; use http, https, unix or unixs")
    } else {
      isSecure = nil
    }
    if rest.hasSuffix(bytes: "/") { rest = rest.dropLast() }
    guard let colon = rest.lastIndex(of: ":") else { throw badEndpointError("has no port") }
    var host = rest[..<colon]
    if host.hasPrefix("[") && host.hasSuffix("]") {
      host = host.dropFirst().dropLast()
    } else if host.contains(":") {
      throw badEndpointError("needs brackets around its IPv6 address, as in [::1]:2379")
    }
    guard !host.isEmpty else { throw badEndpointError("has no host") }
    guard !host.contains(where: { $0 == "/" || $0 == "@" || $0 == "?" || $0 == " " }) else {
      throw badEndpointError("has an invalid host name")
    }
    guard let port = UInt16(rest[rest.index(after: colon)...]), port > 0 else {
      throw badEndpointError("has an invalid port; expected 1 to 65535")
    }
    self.host = String(host)
    self.port = port
  }

  public static func parseList(_ texts: [String]) throws(EndpointError) -> [StoreEndpoint] {
    if texts.isEmpty { throw .noEndpoints }
    return try texts.map(StoreEndpoint.init)
  }
}
