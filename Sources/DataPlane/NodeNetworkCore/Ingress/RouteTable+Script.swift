import JSON
import NetworkModel

extension RouteTable {
  /// The content of `data.lua`, which the scripts read.
  var luaData: JSONValue {
    let members = settingsByIngress.sorted { $0.key < $1.key }.map {
      JSONObject.Member(name: $0, value: luaSettingsJSON(of: $1, named: $0))
    }
    return [
      "owners": .object(JSONObject(distinct: members)),
      "routes": .array(entries.map(luaSettingsJSON)),
      "locations": .array(locations.map(\.json)),
    ]
  }

  private func luaSettingsJSON(of owner: PerIngressSettings, named name: String) -> JSONValue {
    let policy = owner.policy
    let users = policy.users.sorted { $0.key < $1.key }.map {
      JSONObject.Member(name: $0, value: .string($1.text))
    }
    let https = ports.https == 443 ? "" : ":\(ports.https)"
    return [
      "filters": .array(policy.filters.map(\.json)), "users": .object(JSONObject(distinct: users)),
      "auth_backend": policy.authBackend.map { .string($0.name) } ?? .null,
      "scope": policy.hostPatterns.json, "log": .bool(policy.logsAccess),
      "name": .string(name), "namespace": .string(IngressRecord.namespace(ofName: name)),
      "restricted": .bool(policy.restrictsAccess),
      "restrictions": .array(policy.filters.filter(\.restrictsAccess).map(\.json)),
      "https_port": owner.redirectsToHTTPS ? .string(https) : .null,
    ]
  }

  private func luaSettingsJSON(of entry: RouteEntry) -> JSONValue {
    let route = entry.route
    let targets: [JSONValue] = route.targets.map {
      [
        "backend": $0.backend.map { .string($0.name) } ?? .null,
        "weight": .number(JSONNumber($0.weight)),
      ]
    }
    return [
      "name": .string(entry.owner), "host": .string(route.host), "key": .string(route.key),
      "listener": route.listener.map { .string(name(of: $0)) } ?? .null,
      "scope": route.hostPatterns.json,
      "conditions": .array(route.conditions.map(\.json)),
      "filters": .array(route.filters.map(\.json)),
      "targets": .array(targets), "challenge": .bool(route.isChallenge),
      "blocked": .bool(entry.isBlocked),
    ]
  }

  /// The hosts whose requests on a listener all go unchanged to one backend.
  var directHosts: [(listener: String, host: String, backend: IngressRoute.Backend)] {
    let counts = Dictionary(entries.map { ($0.route.host, 1) }, uniquingKeysWith: +)
    return entries.flatMap { entry -> [(String, String, IngressRoute.Backend)] in
      let host = entry.route.host
      guard counts[host] == 1, !HostPatternSet.isPattern(host),
        let backend = entry.route.targets.first?.backend,
        entry.route == IngressRoute(host: host, .prefix("/"), to: backend),
        let owner = settingsByIngress[entry.owner], owner.policy.filters.isEmpty,
        !owner.policy.logsAccess
      else { return [] }
      return (owner.redirectsToHTTPS ? ["https"] : ["http", "https"]).map { ($0, host, backend) }
    }
  }
}
