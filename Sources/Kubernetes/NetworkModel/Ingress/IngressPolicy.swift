public import Base
import JSON

/// The settings that apply to all routes of an `IngressRecord`.
public struct IngressPolicy: Hashable, Sendable {
  public var filters: [RouteFilter] = []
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

  /// The settings for which an Ingress needs its own haproxy backends.
  public struct UpstreamSettings: Hashable, Sendable {
    public var isSticky = false
    public var limitsBody = false
    public var connectSeconds: UInt16?
    /// The CA certificates that verify TLS endpoints.
    public var authority: IngressRecord.Certificate?
    public var client: IngressRecord.Certificate?

    public init() {}

    public var certificates: [IngressRecord.Certificate] { [authority, client].compactMap(\.self) }
  }

  public init() {}

  public var usesExternalAuth: Bool { filters.contains { $0.name == "external_auth" } }

  public var restrictsAccess: Bool { filters.contains(where: \.restrictsAccess) }

  init(_ json: JSONValue) {
    filters = json.arrayMember("filters").map(RouteFilter.init)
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
  }

  var json: JSONValue {
    var json = JSONObject()
    json["filters"] = .array(filters.map(\.json))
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
    return .object(json)
  }
}
