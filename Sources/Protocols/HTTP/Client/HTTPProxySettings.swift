import Base

/// The variables `HTTP_PROXY`, `HTTPS_PROXY` and `NO_PROXY`, interpreted as by Go's `net/http`.
public struct HTTPProxySettings: Sendable {
  private var variables: [String: Variable] = [:]
  private var exclusions: [Exclusion] = []

  private typealias Variable = (name: String, value: String)

  /// An entry of `NO_PROXY`. A nil port matches every port.
  private enum Exclusion {
    case all
    case addresses(IPRange, port: String?)
    case domain(suffix: String, includesItself: Bool, port: String?)
  }

  /// `environment` returns the value of a variable. An uppercase name takes precedence.
  public init(environment: (String) -> String? = { _ in nil }) {
    func environmentVariable(_ name: String) -> Variable? {
      [name, name.lowercased()].map { ($0, environment($0) ?? "") }.first { !$0.1.isEmpty }
    }
    variables["http"] = environmentVariable("HTTP_PROXY")
    variables["https"] = environmentVariable("HTTPS_PROXY")
    exclusions = (environmentVariable("NO_PROXY")?.value ?? "").split(byte: ",").compactMap {
      Self.parseExclusion($0.lowercased().filter { !$0.isWhitespace })
    }
  }

  /// Returns the proxy for a request, or nil for a direct connection. Loopback addresses never use
  /// a proxy.
  public func proxy(for url: URL) throws(HTTPProxy.InvalidURLError) -> HTTPProxy? {
    let isLocal = url.host == "localhost" || IPAddress(url.host)?.isLoopback == true
    guard let variable = variables[url.scheme], !isLocal,
      !exclusions.contains(where: { Self.doesExclusion($0, matches: url) })
    else { return nil }
    return try HTTPProxy(variable.value, variable: variable.name)
  }

  private static func parseExclusion(_ entry: String) -> Exclusion? {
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

  private static func doesExclusion(_ exclusion: Exclusion, matches url: URL) -> Bool {
    func matchesPort(_ port: String?) -> Bool {
      port == nil || port == url.effectivePort?.description
    }
    switch exclusion {
    case .all: return true
    case .addresses(let range, let port):
      guard let address = IPAddress(url.host) else { return false }
      return range.contains(address) && matchesPort(port)
    case .domain(let suffix, let includesItself, let port):
      let host = includesItself ? "." + url.host : url.host
      return IPAddress(url.host) == nil && host.hasSuffix(bytes: suffix) && matchesPort(port)
    }
  }
}
