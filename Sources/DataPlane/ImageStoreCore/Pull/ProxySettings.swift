import Base
public import HTTP

/// The variables `HTTP_PROXY`, `HTTPS_PROXY` and `NO_PROXY`, interpreted as by Go's `net/http`.
public struct ProxySettings: Sendable {
  private var variables: [String: Variable] = [:]
  private var exclusions: [Exclusion] = []

  /// An HTTP proxy.
  public struct Proxy: Equatable, Sendable, CustomStringConvertible {
    /// The URL without credentials.
    public let url: URL
    /// The value of the `Proxy-Authorization` header field.
    public let authorization: String?
    /// The name of the environment variable that specifies this proxy.
    public let variable: String

    public var description: String { "proxy \(url) (\(variable))" }
  }

  private typealias Variable = (name: String, value: String)

  /// An entry of `NO_PROXY`. A nil port matches every port.
  private enum Exclusion {
    case all
    case addresses(IPRange, port: String?)
    case domain(suffix: String, includesItself: Bool, port: String?)
  }

  /// `environment` returns the value of a variable. An uppercase name takes precedence.
  public init(environment: (String) -> String? = { _ in nil }) {
    func variable(_ name: String) -> Variable? {
      [name, name.lowercased()].map { ($0, environment($0) ?? "") }.first { !$0.1.isEmpty }
    }
    variables["http"] = variable("HTTP_PROXY")
    variables["https"] = variable("HTTPS_PROXY")
    exclusions = (variable("NO_PROXY")?.value ?? "").split(byte: ",").compactMap {
      Self.exclusion($0.lowercased().filter { !$0.isWhitespace })
    }
  }

  /// Returns the proxy for a request, or nil for a direct connection. Loopback addresses and the
  /// cluster's registry are always reached directly. Throws if the variable is invalid.
  public func proxy(for url: URL) throws(ImageError) -> Proxy? {
    let isLocal =
      ["localhost", ClusterRegistry.address, ClusterRegistry.name].contains(url.host)
      || IPAddress(url.host)?.isLoopback == true
    guard let variable = variables[url.scheme], !isLocal,
      !exclusions.contains(where: { Self.exclusion($0, matches: url) })
    else { return nil }
    return try Self.proxy(variable)
  }

  private static func proxy(_ variable: Variable) throws(ImageError) -> Proxy {
    // The value may contain a password, so errors do not repeat it.
    let invalid = ImageError.settings(
      file: variable.name,
      reason: "the proxy must have the form http://HOST:PORT or http://USER:PASSWORD@HOST:PORT; "
        + "https:// and socks5:// proxies are not supported")
    let lacksScheme = !variable.value.contains(bytes: "://")
    let (scheme, rest) = ((lacksScheme ? "http://" : "") + variable.value).cut(at: ":")
    guard scheme.lowercased() == "http", let authority = rest?.removingPrefix("//") else {
      throw invalid
    }
    let parts = authority.split(atLast: "@")
    let host = (parts.map { String($0.after) } ?? authority).cut(at: "/").before
    guard let url = URL(web: "http://" + host) else { throw invalid }
    guard let (user, password) = parts?.before.cut(at: ":") else {
      return Proxy(url: url, authorization: nil, variable: variable.name)
    }
    let encoded = Array("\(user):\(password ?? "")".utf8)
    guard let pair = PercentEncoding.decoded(encoded[...], plusIsSpace: false) else {
      throw .settings(file: variable.name, reason: "write % as %25 in the user name and password")
    }
    return Proxy(
      url: url, authorization: "Basic " + Base64.encode(Bytes(pair)), variable: variable.name)
  }

  private static func exclusion(_ entry: String) -> Exclusion? {
    if entry == "*" { return .all }
    if let address = IPAddress(entry) { return .addresses(IPRange(only: address), port: nil) }
    if entry.contains(byte: "/") { return IPRange(entry).map { .addresses($0, port: nil) } }
    let parts = entry.hasSuffix(bytes: "]") ? nil : entry.split(atLast: ":")
    let host = parts.map { String($0.before) } ?? entry
    let port = parts.flatMap { $0.after.isEmpty ? nil : String($0.after) }
    if let address = IPAddress(host.removingPrefix("[")?.removingSuffix("]") ?? host) {
      return .addresses(IPRange(only: address), port: port)
    }
    guard !host.isEmpty else { return nil }
    let parent = host.removingPrefix("*.") ?? host.removingPrefix(".")
    return .domain(suffix: "." + (parent ?? host), includesItself: parent == nil, port: port)
  }

  private static func exclusion(_ exclusion: Exclusion, matches url: URL) -> Bool {
    func matches(_ port: String?) -> Bool { port == nil || port == url.effectivePort?.description }
    switch exclusion {
    case .all: return true
    case .addresses(let range, let port):
      guard let address = IPAddress(url.host) else { return false }
      return range.contains(address) && matches(port)
    case .domain(let suffix, let includesItself, let port):
      let host = includesItself ? "." + url.host : url.host
      return IPAddress(url.host) == nil && host.hasSuffix(bytes: suffix) && matches(port)
    }
  }
}
