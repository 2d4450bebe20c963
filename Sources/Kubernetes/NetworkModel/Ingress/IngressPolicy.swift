public import Base
import JSON
import Objects

/// The settings that apply to all routes of an `IngressRecord`.
public struct IngressPolicy: Hashable, Sendable {
  public var filters: [RouteFilter] = []
  /// The filters that run first, and for all requests to the record's hosts, including those that
  /// match the rules of other records.
  public var hostFilters: [RouteFilter] = []
  /// The filters that run after those of the route.
  public var forwardingFilters: [RouteFilter] = []
  /// Nil unless the class of the Ingress has the defaults of ingress-nginx.
  public var nginx: NginxDefaults?
  /// The CA certificates for `RouteFilter.clientCertificate`.
  public var clientAuthority: IngressRecord.Certificate?
  /// The backend for the requests whose own backend has no endpoints.
  public var fallbackBackend: IngressRoute.Backend?
  /// The backends for `RouteFilter.proxyPass`, by origin.
  public var proxyBackends: [String: IngressRoute.Backend] = [:]
  /// Other names for the hosts of the record's rules. Each maps to its host.
  public var aliases: [String: String] = [:]
  /// Set for a canary Ingress, whose routes only extend those of another Ingress.
  public var canary: CanaryRule?
  /// The size of the request or response headers that must be accepted, or 0 for the default.
  public var headerBytes: Int64 = 0
  /// Whether the stored form has the `version_2` marker, which makes nodes run the Lua script for
  /// all of the record's requests.
  public var requiresVersion2 = false
  /// Whether the TLS connections for each host go unchanged to the backend of its path `/`.
  public var usesPassthrough = false
  /// The password hashes for `RouteFilter.basicAuth`, by user name.
  public var users: [String: PasswordHash] = [:]
  /// The Service that `RouteFilter.externalAuth` calls.
  public var authBackend: IngressRoute.Backend?
  public var upstream = UpstreamSettings()
  /// The host names that the Ingress may use: those that are not reserved for other namespaces.
  public var hostPatterns = HostPatternSet()
  public var logsAccess = false
  /// The load balancers whose connections begin with a PROXY protocol header.
  public var trustedProxies: [IPRange] = []
  /// The proxies whose `X-Forwarded-For` and `X-Forwarded-Proto` headers are trusted.
  public var forwarders: [IPRange] = []

  /// The behavior of ingress-nginx that no filter implements.
  public struct NginxDefaults: Hashable, Sendable {
    /// The value of `Strict-Transport-Security`, if any.
    public var hsts: String?
    /// Whether request headers with an underscore in their name are forwarded.
    public var keepsUnderscores = false
    /// Whether the Ingress has a `tls` entry. All Ingresses of its hosts then redirect to HTTPS.
    public var hasTLS = false
    /// The class's body size limit, or 0 for none. It applies to requests that match no rule.
    public var bodyBytes: Int64 = 1 << 20

    public init() {}
  }

  /// The settings for which an Ingress needs its own haproxy backends.
  public struct UpstreamSettings: Hashable, Sendable {
    public var isSticky = false
    public var limitsBody = false
    /// Whether `RouteFilter.hashKey` selects the endpoint.
    public var hashesKey = false
    public var connectSeconds: UInt16?
    /// Nil for Keelson's own retries.
    public var retries: RetryPolicy?
    /// The CA certificates that verify TLS endpoints.
    public var authority: IngressRecord.Certificate?
    public var client: IngressRecord.Certificate?

    public init() {}

    public var certificates: [IngressRecord.Certificate] { [authority, client].compactMap(\.self) }
  }

  /// The markers that precede the filters in the stored form.
  private static let version2Filter = RouteFilter("version_2", true)
  private static let passthroughFilter = RouteFilter("passthrough", true)

  public init() {}

  public var usesExternalAuth: Bool { filters.contains { $0.uses("external_auth") } }

  public var limitsRate: Bool { filters.contains { $0.uses("rate_limit") } }

  /// Whether a setting other than `filters` needs the Lua script.
  public var usesVersion2: Bool {
    requiresVersion2 || !forwardingFilters.isEmpty || !aliases.isEmpty || canary != nil
      || fallbackBackend != nil || upstream.retries != nil
  }

  public var backends: [IngressRoute.Backend] {
    [authBackend, fallbackBackend].compactMap(\.self)
      + proxyBackends.sorted { $0.key < $1.key }.map(\.value)
  }

  public var restrictsAccess: Bool { filters.contains(where: \.restrictsAccess) }

  init(_ json: JSONValue) {
    filters = json.arrayMember("filters").map(RouteFilter.init)
    requiresVersion2 = filters.first == Self.version2Filter
    if requiresVersion2 { filters.removeFirst() }
    usesPassthrough = filters.first == Self.passthroughFilter
    if usesPassthrough { filters.removeFirst() }
    for user in json["users"]?.object?.members ?? [] {
      users[user.name] = user.value.string.flatMap(PasswordHash.init)
    }
    authBackend = IngressRoute.Backend(json["authBackend"])
    (upstream.isSticky, upstream.limitsBody) = (json["sticky"] == true, json["limitsBody"] == true)
    upstream.connectSeconds = json["connectSeconds"]?.int64.flatMap { UInt16(exactly: $0) }
    upstream.authority = json["authority"].map(IngressRecord.Certificate.init)
    upstream.client = json["client"].map(IngressRecord.Certificate.init)
    hostPatterns = HostPatternSet(json["scope"])
    logsAccess = json["log"] == true
    trustedProxies = json.arrayMember("proxies").compactMap(\.string).flatMap(\.ranges)
    if let settings = json["version2"] { readVersion2Settings(settings) }
  }

  private mutating func readVersion2Settings(_ json: JSONValue) {
    hostFilters = json.arrayMember("hostFilters").map(RouteFilter.init)
    forwardingFilters = json.arrayMember("forwardingFilters").map(RouteFilter.init)
    if let settings = json["nginx"] {
      var defaults = NginxDefaults()
      defaults.hsts = settings["hsts"]?.string
      defaults.keepsUnderscores = settings["underscores"] == true
      defaults.hasTLS = settings["tls"] == true
      defaults.bodyBytes = settings["bodyBytes"]?.int64 ?? defaults.bodyBytes
      nginx = defaults
    }
    clientAuthority = json["clientAuthority"].map(IngressRecord.Certificate.init)
    fallbackBackend = IngressRoute.Backend(json["fallbackBackend"])
    for pair in json.arrayMember("proxyBackends") {
      if let origin = pair[0]?.string { proxyBackends[origin] = IngressRoute.Backend(pair[1]) }
    }
    for pair in json.arrayMember("aliases") {
      guard let alias = pair[0]?.string, IngressRoute.isValidHost(alias) else { continue }
      aliases[alias] = pair[1]?.string
    }
    canary = json["canary"].map(CanaryRule.init)
    headerBytes = json["headerBytes"]?.int64 ?? 0
    upstream.hashesKey = json["hashesKey"] == true
    upstream.retries = json["retries"].map(RetryPolicy.init)
    forwarders = json.arrayMember("forwarders").compactMap(\.string).flatMap(\.ranges)
  }

  /// The stored member `version2`. Those with their default value are omitted.
  private var version2Settings: JSONObject {
    func list(_ items: [JSONValue]) -> JSONValue? { items.isEmpty ? .none : .some(.array(items)) }
    var json = JSONObject()
    json["hostFilters"] = list(hostFilters.map(\.json))
    json["forwardingFilters"] = list(forwardingFilters.map(\.json))
    if let nginx {
      json["nginx"] = [
        "hsts": .optional(nginx.hsts), "underscores": .bool(nginx.keepsUnderscores),
        "tls": .bool(nginx.hasTLS), "bodyBytes": .number(nginx.bodyBytes),
      ]
    }
    json["clientAuthority"] = clientAuthority?.json
    json["fallbackBackend"] = fallbackBackend.map { .array($0.names) }
    json["proxyBackends"] = list(
      proxyBackends.sorted { $0.key < $1.key }.map { [.string($0), .array($1.names)] })
    json["aliases"] = list(aliases.sorted(by: <).map { .strings([$0, $1]) })
    json["canary"] = canary?.json
    if headerBytes > 0 { json["headerBytes"] = .number(headerBytes) }
    if upstream.hashesKey { json["hashesKey"] = true }
    json["retries"] = upstream.retries?.json
    json["forwarders"] = list(forwarders.map { .string("\($0)") })
    return json
  }

  var json: JSONValue {
    var json = JSONObject()
    var markers = requiresVersion2 ? [Self.version2Filter] : []
    if usesPassthrough { markers.append(Self.passthroughFilter) }
    json["filters"] = .array((markers + filters).map(\.json))
    let sorted = users.sorted { $0.key < $1.key }
    json["users"] = .object(
      JSONObject(distinct: sorted.map { .init(name: $0, value: .string($1.text)) }))
    json["authBackend"] = authBackend.map { .array($0.names) }
    (json["sticky"], json["limitsBody"]) = (.bool(upstream.isSticky), .bool(upstream.limitsBody))
    json["connectSeconds"] = upstream.connectSeconds.map { .number(JSONNumber(Int64($0))) }
    (json["authority"], json["client"]) = (upstream.authority?.json, upstream.client?.json)
    json["scope"] = hostPatterns.json
    json["log"] = .bool(logsAccess)
    json["proxies"] = .array(trustedProxies.map { .string("\($0)") })
    if case let settings = version2Settings, !settings.members.isEmpty {
      json["version2"] = .object(settings)
    }
    return .object(json)
  }
}
