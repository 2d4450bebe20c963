import Base
public import JSON

/// The data that a node needs to serve one Ingress, Gateway or route. Rules and certificates share
/// one value, so that a node never has a new rule without its certificate.
public struct IngressRecord: Hashable, Sendable {
  /// The revision at which the Ingress was created. The older Ingress wins a conflict.
  public var createRevision: Int64
  public var routes: [IngressRoute]
  public var certificates: [Certificate] = []
  public var redirectsToHTTPS = false
  public var ports = ListenPorts()
  public var policy = IngressPolicy()
  public var listeners: [IngressListener] = []

  /// The contents of a TLS Secret, and the hosts that it is served for.
  public struct Certificate: Hashable, Sendable {
    public let secret: String
    /// An empty name matches all hosts that have no certificate of their own.
    public var hosts: [String]
    /// The certificate chain. Like the key, it is in Base64, as in the Secret.
    public let chain: String
    /// Nil for a bundle of CA certificates.
    public let key: String?

    public init(secret: String, hosts: [String], chain: String, key: String?) {
      (self.secret, self.hosts, self.chain, self.key) = (secret, hosts, chain, key)
    }

    init(_ json: JSONValue) {
      self.init(
        secret: json["secret"]?.string ?? "",
        hosts: json.arrayMember("hosts").compactMap(\.string).filter(IngressRoute.isValidHost),
        chain: json["chain"]?.string ?? "", key: json["key"]?.string)
    }

    var json: JSONValue {
      [
        "secret": .string(secret), "hosts": .array(hosts.map(JSONValue.string)),
        "chain": .string(chain), "key": key.map(JSONValue.string) ?? .null,
      ]
    }
  }

  /// The ports at which a node listens, written `80,443`.
  public struct ListenPorts: Hashable, Sendable, LosslessStringConvertible {
    public private(set) var http: UInt16 = 80
    public private(set) var https: UInt16 = 443

    public init() {}

    public init?(_ text: String) {
      let numbers = text.split(byte: ",").map { UInt16($0) ?? 0 }
      guard numbers.count == 2, !numbers.contains(0), numbers[0] != numbers[1] else { return nil }
      (http, https) = (numbers[0], numbers[1])
    }

    public var description: String { "\(http),\(https)" }
  }

  public init(createRevision: Int64, routes: [IngressRoute]) {
    (self.createRevision, self.routes) = (createRevision, routes)
  }

  /// Returns the namespace in a record's name, which is `[<plural>_]<namespace>.<name>`.
  public static func namespace(ofName name: String) -> String {
    let start = name.split(atFirst: ".")?.before ?? name[...]
    return String(start.split(atFirst: "_")?.after ?? start)
  }

  /// Returns the object that a record's name refers to. The kind is in lowercase.
  public static func owner(ofName name: String) -> (kind: String, namespace: String, name: String) {
    let (start, object) = name.split(atFirst: ".") ?? (name[...], "")
    let kind = start.split(atFirst: "_").map { String($0.before.dropLast()) } ?? "ingress"
    return (kind, namespace(ofName: name), String(object))
  }

  /// Parses a stored record, and skips its invalid parts.
  public init(_ json: JSONValue) {
    createRevision = json["seniority"]?.int64 ?? .max
    routes = ["routes", "filteredRoutes", "version2Routes"].flatMap { json.arrayMember($0) }
      .compactMap(IngressRoute.init)
    certificates = json.arrayMember("certificates").map(Certificate.init)
    redirectsToHTTPS = json["redirect"] == true
    ports = json["ports"]?.string.flatMap(ListenPorts.init) ?? ListenPorts()
    policy = IngressPolicy(json["policy"] ?? .null)
    listeners = json.arrayMember("listeners").compactMap { $0.string.flatMap(IngressListener.init) }
  }

  /// The stored form. Gateway routes, canary routes and placeholders have their own members.
  public var json: JSONObject {
    var json = JSONObject()
    json["seniority"] = .number(JSONNumber(createRevision))
    let isRestricted = policy.restrictsAccess || policy.requiresVersion2
    let groups = Dictionary(grouping: routes) { route -> String in
      if route.isPlaceholder || policy.canary != nil { return "version2Routes" }
      return route.listener != nil || route.isChallenge ? "filteredRoutes" : "routes"
    }.mapValues { JSONValue.array($0.map { $0.json(isRestricted: isRestricted) }) }
    json["routes"] = groups["routes"] ?? []
    for name in ["filteredRoutes", "version2Routes"] { json[name] = groups[name] }
    json["certificates"] = .array(certificates.map(\.json))
    json["redirect"] = .bool(redirectsToHTTPS)
    json["ports"] = .string(ports.description)
    if policy != IngressPolicy() { json["policy"] = policy.json }
    if !listeners.isEmpty { json["listeners"] = .array(listeners.map { .string("\($0)") }) }
    return json
  }

  public var backends: [IngressRoute.Backend] {
    routes.flatMap(\.backends) + policy.backends + passthroughBackends.values
  }

  /// The backends for TLS passthrough, by exact host. External hosts are excluded, because their
  /// addresses are checked only for HTTP requests.
  public var passthroughBackends: [String: IngressRoute.Backend] {
    guard policy.usesPassthrough else { return [:] }
    var result: [String: IngressRoute.Backend] = [:]
    for route in routes where route.match.path == "/" && result[route.host] == nil {
      guard let backend = route.targets.first?.backend, backend.externalHost.isEmpty,
        !HostPatternSet.isPattern(route.host)
      else { continue }
      result[route.host] = .init(service: backend.service, port: backend.port, scheme: .tcp)
    }
    return result
  }

  public var allCertificates: [Certificate] {
    certificates + policy.upstream.certificates + [policy.clientAuthority].compactMap(\.self)
  }
}
