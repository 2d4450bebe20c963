public import Base

public struct HTTPProxy: Hashable, Sendable, CustomStringConvertible {
  /// The URL without credentials.
  public private(set) var url: URL
  public let authorization: String?
  /// The name of the environment variable or the field that specifies this proxy.
  public let variable: String

  /// An invalid proxy URL. It may contain a password, so the error does not repeat it.
  public struct InvalidURLError: Error, Hashable, Sendable, CustomStringConvertible {
    public let variable: String
    public let reason: String

    public var description: String { "\(variable): \(reason)" }
  }

  public var description: String { "proxy \(url) (\(variable))" }

  public func withAddress(_ address: IPAddress) -> HTTPProxy? {
    var proxy = self
    guard let url = try? URL("http://\(IPEndpoint(address, port: url.effectivePort ?? 80))") else {
      return nil
    }
    proxy.url = url
    return proxy
  }

  public init(_ text: String, variable: String) throws(InvalidURLError) {
    let invalid = InvalidURLError(
      variable: variable,
      reason: "the proxy must have the form http://HOST:PORT or http://USER:PASSWORD@HOST:PORT; "
        + "https:// and socks5:// proxies are not supported")
    let complete = (text.contains(bytes: "://") ? "" : "http://") + text
    guard let (scheme, rest) = complete.split(atFirst: ":"), scheme.lowercased() == "http",
      let authority = rest.removingPrefix("//")
    else { throw invalid }
    let parts = authority.split(atLast: "@")
    let host = (parts.map { String($0.after) } ?? authority).utf8.prefix { $0 != UInt8(ascii: "/") }
    guard let url = try? URL("http://" + String(decoding: host, as: UTF8.self)) else {
      throw invalid
    }
    (self.url, self.variable) = (url, variable)
    guard let login = parts.map({ String($0.before) }) else {
      authorization = nil
      return
    }
    let encoded = Array((login.contains(byte: ":") ? login : login + ":").utf8)
    guard let pair = PercentEncoding.decoded(encoded[...], plusIsSpace: false) else {
      throw InvalidURLError(
        variable: variable, reason: "write % as %25 in the user name and password")
    }
    authorization = "Basic " + Base64.encode(Bytes(pair))
  }
}
