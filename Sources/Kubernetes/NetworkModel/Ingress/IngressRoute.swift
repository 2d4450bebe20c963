import Base
import JSON
public import Objects

/// One rule of an Ingress, its default backend for one host, or one match of a Gateway's route.
///
/// Names end up in haproxy's configuration. The API has validated them, and a node validates them
/// again when it reads a route, so that it does not depend on other components for its safety.
public struct IngressRoute: Hashable, Sendable {
  /// A name, a wildcard such as `*.example.com`, or an empty string for every host.
  public var host: String
  public var match: Match
  public var targets: [Target]
  /// The Gateway's listener. Nil for an Ingress, which uses the node's HTTP and HTTPS ports.
  public var listener: IngressListener?
  public var conditions: [RouteCondition] = []
  /// The filters that run after those of the record's policy.
  public var filters: [RouteFilter] = []
  /// The hosts that the route serves. It excludes those of the Gateway's more specific listeners.
  public var hostPatterns = HostPatternSet()
  /// The Gateway, as `namespace/name`, or an empty string.
  public var gateway = ""
  /// Whether the route's restrictions match the prefix as a string, as a plain nginx location does.
  public var isStringPrefix = false
  /// Whether the rule's path is matched literally, although its Ingress uses regular expressions.
  public var isLiteralAmongPatterns = false
  /// Whether this is a placeholder without a backend that makes all requests for its host fail. It
  /// replaces the host's rules if the Ingress exceeds the size limit.
  public var blocksHost = false
  /// Whether this stands for the default location that ingress-nginx adds to each host. It responds
  /// with 404 after the record's filters, and yields to any default backend.
  public var isPlaceholder = false
  /// The time within which the whole response must arrive.
  public var deadlineMilliseconds: Int64?
  /// The value of `$service_port`, if a template uses it.
  public var servicePort: String?
  /// The backend of a canary Ingress. It is not stored; each node finds it among its records.
  public var canary: Canary?

  public struct Canary: Hashable, Sendable {
    public let backend: Backend
    public let rule: CanaryRule

    public init(backend: Backend, rule: CanaryRule) { (self.backend, self.rule) = (backend, rule) }
  }

  public enum Match: Hashable, Sendable {
    case exact(String)
    case prefix(String)
    /// A regular expression. For an Ingress it ignores case and matches the start of the path.
    case pattern(String)
    /// Matches the requests that no other rule matches.
    case rest

    /// The path as the rule has it. A default backend has none.
    public var path: String? {
      switch self {
      case .exact(let path), .prefix(let path), .pattern(let path): path
      case .rest: nil
      }
    }

    /// The match with a regular expression widened to a prefix: the literal text before its first
    /// operator. Exact and default matches are unchanged.
    public var literalStart: Match {
      switch self {
      case .exact, .rest: return self
      case .prefix(let path), .pattern(let path):
        var literal = path.utf8.prefix { !"*+?([{|$\\".utf8.contains($0) }
        if literal.count < path.utf8.count, literal.last == UInt8(ascii: ".") {
          literal = literal.dropLast()
        }
        return .prefix(String(decoding: literal, as: UTF8.self))
      }
    }
  }

  public struct Target: Hashable, Sendable {
    /// Nil if the reference is invalid. Requests for this target then fail.
    public let backend: Backend?
    public let weight: Int64

    public init(_ backend: Backend?, weight: Int64 = 1) {
      (self.backend, self.weight) = (backend, min(max(weight, 0), 1_000_000))
    }
  }

  public struct Backend: Hashable, Sendable {
    public let service: ServiceName
    /// The port's name in EndpointSlices. A Service's only port may have an empty name.
    public let port: String
    public private(set) var scheme: Scheme
    /// The Ingress whose `IngressPolicy.UpstreamSettings` applies, or an empty string.
    public private(set) var owner = ""
    /// The namespace of `owner` if it is not that of the Service, or else an empty string.
    public private(set) var ownerNamespace = ""
    /// The name or address in an ExternalName Service, or an empty string. `port` is then a number.
    public private(set) var externalHost = ""

    public init(service: ServiceName, port: String, scheme: Scheme = .http) {
      (self.service, self.port, self.scheme) = (service, port, scheme)
    }

    public init(service: ServiceName, externalHost: String, port: UInt16, scheme: Scheme) {
      self.init(service: service, port: String(port), scheme: scheme)
      self.externalHost = externalHost
    }

    public mutating func setOwner(_ name: String, in namespace: String) {
      owner = name
      ownerNamespace = name.isEmpty || namespace == service.namespace ? "" : namespace
    }

    /// Returns this backend with the scheme and the owner of another one in a record.
    public func withSettings(of other: Backend, in namespace: String) -> Backend {
      var backend = self
      backend.scheme = other.scheme
      backend.setOwner(other.owner, in: namespace)
      return backend
    }

    init?(_ json: JSONValue?) {
      let names = (json?.array ?? []).compactMap(\.string)
      guard names.count >= 4, names.allSatisfy(isDNSName), let scheme = Scheme(rawValue: names[3]),
        scheme != .tcp
      else { return nil }
      self.init(
        service: ServiceName(namespace: names[0], name: names[1]), port: names[2], scheme: scheme)
      if names.count > 4 { owner = names[4] }
      if names.count > 6 { (ownerNamespace, externalHost) = (names[5], names[6]) }
      guard externalHost.isEmpty || UInt16(port) != nil else { return nil }
    }

    var names: [JSONValue] {
      let more = (ownerNamespace + externalHost).isEmpty ? [] : [ownerNamespace, externalHost]
      return ([service.namespace, service.name, port, scheme.rawValue, owner] + more)
        .map(JSONValue.string)
    }
  }

  public enum Scheme: String, Sendable {
    case http, h2c, https, h2
    /// The scheme of `IngressRecord.passthroughBackends`. No stored backend has it.
    case tcp
  }

  public init(host: String, _ match: Match, to backend: Backend?) {
    (self.host, self.match, targets) = (host, match, [Target(backend)])
  }

  /// Creates the route that responds to ACME HTTP-01 challenges for an account.
  public init(challengesFor host: String, thumbprint: String) {
    self.init(host: host, .prefix("/.well-known/acme-challenge"), to: nil)
    filters = [.acmeChallenge(thumbprint: thumbprint)]
  }

  /// Whether the route responds to ACME challenges. The record's policy does not apply to it.
  public var isChallenge: Bool { filters.first?.name == "acme_challenge" }

  public var backends: [Backend] { (targets.map(\.backend) + [canary?.backend]).compactMap(\.self) }

  /// Returns whether requests fail, because the route has no backend and no response of its own.
  public func isBlocked(under policy: IngressPolicy) -> Bool {
    targets.allSatisfy { $0.backend == nil }
      && !(policy.filters + filters).contains(where: \.alwaysResponds)
  }

  /// Whether ingress-nginx would read all paths of the host as regular expressions.
  public var makesHostRegex: Bool {
    if case .pattern = match { true } else { isLiteralAmongPatterns }
  }

  init?(_ json: JSONValue) {
    guard let host = json["host"]?.string, Self.isValidHost(host) else { return nil }
    let literal = json["exact"]?.string.map(Match.exact) ?? json["prefix"]?.string.map(Match.prefix)
    let match = json["pattern"]?.string.map(Match.pattern) ?? literal ?? .rest
    self.init(host: host, match, to: Backend(json["backend"]))
    if let list = json["targets"]?.array {
      targets = list.map { Target(Backend($0[0]), weight: $0[1]?.int64 ?? 0) }
    }
    if let text = json["listener"]?.string {
      guard let parsed = IngressListener(text) else { return nil }
      listener = parsed
    }
    conditions = json.arrayMember("conditions").map(RouteCondition.init)
    filters = json.arrayMember("filters").map(RouteFilter.init)
    hostPatterns = HostPatternSet(json["scope"])
    gateway = json["gateway"]?.string ?? ""
    (isStringPrefix, blocksHost) = (json["stringPrefix"] == true, json["blocksHost"] == true)
    isLiteralAmongPatterns = json["amongPatterns"] == true
    (isPlaceholder, servicePort) = (json["placeholder"] == true, json["servicePort"]?.string)
    deadlineMilliseconds = json["deadline"]?.int64
  }

  /// The stored form. A restricted route has `targets` instead of `backend`.
  func json(isRestricted: Bool) -> JSONValue {
    var json = JSONObject()
    json["host"] = .string(host)
    switch match {
    case .exact(let path): json["exact"] = .string(path)
    case .prefix(let path): json["prefix"] = .string(path)
    case .pattern(let text):
      (json["pattern"], json["prefix"]) = (.string(text), .string(text))
      if isRestricted || targets == [Target(nil)], case .prefix(let path) = match.literalStart {
        json["prefix"] = .string(path)
      }
    case .rest: break
    }
    if !isRestricted, listener == nil {
      json["backend"] = targets.first?.backend.map { .array(Array($0.names.prefix(4))) }
    }
    if targets != [Target(Backend(json["backend"]))] {
      json["targets"] = .array(
        targets.map { [.array($0.backend?.names ?? []), .number($0.weight)] })
    }
    json["listener"] = listener.map { .string("\($0)") }
    if !conditions.isEmpty { json["conditions"] = .array(conditions.map(\.json)) }
    if !filters.isEmpty { json["filters"] = .array(filters.map(\.json)) }
    if !hostPatterns.entries.isEmpty { json["scope"] = hostPatterns.json }
    if !gateway.isEmpty { json["gateway"] = .string(gateway) }
    if isStringPrefix { json["stringPrefix"] = true }
    if isLiteralAmongPatterns { json["amongPatterns"] = true }
    if blocksHost { json["blocksHost"] = true }
    if isPlaceholder { json["placeholder"] = true }
    json["servicePort"] = servicePort.map(JSONValue.string)
    json["deadline"] = deadlineMilliseconds.map { .number($0) }
    return .object(json)
  }

  public static func isValidHost(_ text: String) -> Bool {
    isDNSName(text.removingPrefix("*.") ?? text)
  }

  private static let nameBytes = Set("abcdefghijklmnopqrstuvwxyz0123456789-.".utf8)

  private static func isDNSName(_ text: String) -> Bool {
    text.utf8.count <= 253 && text.utf8.allSatisfy(nameBytes.contains)
  }
}
