import Base
import JSON
import NetworkModel
import Objects

extension RouteTable {
  /// The content of `data.lua`, which the scripts read.
  var luaData: JSONValue {
    [
      "owners": Self.object(settingsByIngress) { luaSettingsJSON(of: $1, named: $0) },
      "routes": .array(entries.map(luaSettingsJSON)),
      "locations": .array(locations.map(\.json)),
      "https_port": .string(ports.https == 443 ? "" : ":\(ports.https)"),
      "tls_hosts": .object(
        JSONObject(distinct: hosts.tlsHosts.sorted().map { .init(name: $0, value: true) })),
      "host_owners": Self.object(hosts.filterOwners) { .strings($1) },
      "client_authorities": Self.object(hosts.clientAuthorities) { .string($1) },
      "aliases": Self.object(hosts.aliases) {
        ["host": .string($1.host), "owner": .string($1.owner)]
      },
    ]
  }

  private static func object<Value>(
    _ values: [String: Value], _ encode: (String, Value) -> JSONValue
  ) -> JSONValue {
    let members = values.sorted { $0.key < $1.key }.map {
      JSONObject.Member(name: $0, value: encode($0, $1))
    }
    return .object(JSONObject(distinct: members))
  }

  private static func text(_ value: String?) -> JSONValue { value.map(JSONValue.string) ?? .null }

  private func luaSettingsJSON(of owner: PerIngressSettings, named name: String) -> JSONValue {
    let policy = owner.policy
    let nginx: JSONValue? = policy.nginx.map {
      [
        "hsts": Self.text($0.hsts), "keeps_underscores": .bool($0.keepsUnderscores),
        "body_bytes": .number($0.bodyBytes),
      ]
    }
    let retries: JSONValue? = policy.upstream.retries.map { retries in
      [
        "statuses": .array(retries.statuses.map { .number($0) }), "tries": .number(retries.tries),
        "has_all_methods": .bool(retries.conditions.contains(.nonIdempotent)),
      ]
    }
    return [
      "name": .string(name), "namespace": .string(IngressRecord.namespace(ofName: name)),
      "filters": .array(policy.filters.map(\.json)),
      "host_filters": .array(policy.hostFilters.map(\.json)),
      "forwarding_filters": .array(policy.forwardingFilters.map(\.json)),
      "restricted": .bool(policy.restrictsAccess),
      "restrictions": .array(policy.filters.filter(\.affectsAccess).map(\.json)),
      "users": Self.object(policy.users) { .string($1.text) },
      "auth_backend": Self.text(policy.authBackend?.name),
      "fallback_backend": Self.text(policy.fallbackBackend?.name),
      "proxy_backends": Self.object(policy.proxyBackends) { .string($1.name) },
      "client_authority": Self.text(policy.clientAuthority.flatMap { backendFiles[$0] }),
      "retries": retries ?? .null,
      "forwarders": .strings(policy.forwarders.map(\.description)),
      "scope": policy.hostPatterns.json, "log": .bool(policy.logsAccess),
      "requires_https": .bool(owner.redirectsToHTTPS), "nginx": nginx ?? .null,
    ]
  }

  private func luaSettingsJSON(of entry: RouteEntry) -> JSONValue {
    let route = entry.route
    let targets: [JSONValue] = route.targets.map {
      [
        "backend": Self.text($0.backend?.name),
        "weight": .number(JSONNumber($0.weight)),
      ]
    }
    let canary: JSONValue? = route.canary.map {
      [
        "rule": $0.rule.json, "backend": .string($0.backend.name),
        "series": .string((entry.series ?? "") + IngressRoute.canarySeriesSuffix),
      ]
    }
    return [
      "id": .number(Int64(entry.id)), "is_nginx": .bool(entry.matchesAsNginx),
      "series": Self.text(entry.series), "canary": canary ?? .null,
      "service": Self.text(route.backends.first?.service.name),
      "service_port": Self.text(route.servicePort), "path": Self.text(route.match.path),
      "deadline": route.deadlineMilliseconds.map { JSONValue.number($0) } ?? .null,
      "name": .string(entry.owner), "host": .string(route.host), "key": .string(route.key),
      "listener": route.listener.map { .string(name(of: $0)) } ?? .null,
      "scope": route.hostPatterns.json,
      "conditions": .array(route.conditions.map(\.json)),
      "filters": .array(route.filters.map(\.json)),
      "targets": .array(targets), "challenge": .bool(route.isChallenge),
      "blocked": .bool(entry.isBlocked),
    ]
  }

  /// A host whose requests on a listener all go unchanged to one backend.
  struct DirectHost {
    /// The listener and the host, as `http/example.com`.
    let key: String
    let backend: IngressRoute.Backend
    let series: String
  }

  var directHosts: [DirectHost] {
    let counts = Dictionary(entries.map { ($0.route.host, 1) }, uniquingKeysWith: +)
    return entries.flatMap { entry -> [DirectHost] in
      let host = entry.route.host
      guard counts[host] == 1, !HostPatternSet.isPattern(host), hosts.filterOwners[host] == nil,
        let backend = entry.route.targets.first?.backend, let series = entry.series,
        entry.route == IngressRoute(host: host, .prefix("/"), to: backend),
        let owner = settingsByIngress[entry.owner], owner.policy.filters.isEmpty,
        !owner.policy.logsAccess, !owner.policy.usesVersion2
      else { return [] }
      return (owner.redirectsToHTTPS ? ["https"] : ["http", "https"]).map {
        DirectHost(key: "\($0)/\(host)", backend: backend, series: series)
      }
    }
  }
}
