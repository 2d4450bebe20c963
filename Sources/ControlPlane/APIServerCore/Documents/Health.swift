import Base
import EtcdAPI
import HTTP
import Objects
import ReconcilerKit

/// `/livez`, `/readyz` and the older `/healthz`, and each check by itself: `/readyz/etcd`.
///
/// The sums are of `ping` (the process answers) and `informer-sync` (the view holds every object).
/// Only `/healthz` includes the store: while that cannot write, reads that name any revision are
/// still served, and a restart of the API server would fix nothing. What
/// kube-apiserver makes in its hooks at the start, other components make here: such a check looks
/// whether it is there.
enum Health {
  /// Nil for a path that is none of theirs.
  static func verdict(_ exchange: inout Exchange, _ serving: ServerContext) -> HandlerAction? {
    let parts = exchange.info.target.parts
    guard let endpoint = parts.first, var checks = checks(of: endpoint, isSynced: serving.isReady)
    else {
      return nil
    }
    let name = parts.dropFirst().joined(separator: "/")
    if name.isEmpty {
      if endpoint == "healthz" {
        let isExcluded = exchange.info.target.values(of: "exclude").contains("etcd")
        let verdict = isExcluded ? .respond(checkResponse("etcd", nil)) : store("etcd", &exchange)
        guard case .respond(let response) = verdict else { return verdict }
        checks.append(Check(name: "etcd", isHealthy: response.status == .ok))
      }
      return .respond(summary(of: checks, under: endpoint, exchange))
    }
    if let check = checks.first(where: { $0.name == name }) {
      return .respond(checkResponse(name, check.isHealthy ? nil : "not finished"))
    }
    if storeChecks(of: endpoint).contains(name) { return store(name, &exchange) }
    guard let requiredObjects = hooks[name] else { return nil }
    guard serving.isReady, requiredObjects.allSatisfy({ serving.view[$0] != nil }) else {
      return exchange.isFresh || !serving.isReady
        ? .respond(checkResponse(name, "not finished")) : .refresh
    }
    return .respond(checkResponse(name, nil))
  }

  /// Each check by itself.
  static var checkPaths: [String] {
    ["healthz", "livez", "readyz"].flatMap { endpoint in
      let names = (checks(of: endpoint, isSynced: true) ?? []).map(\.name)
      return (names + storeChecks(of: endpoint) + hooks.keys).map { "/\(endpoint)/\($0)" }
    }
  }

  private static func storeChecks(of endpoint: String) -> [String] {
    endpoint == "readyz" ? ["etcd", "etcd-readiness"] : ["etcd"]
  }

  private struct Check {
    let name: String
    let isHealthy: Bool
  }

  /// Before its view is filled a server lives and is not ready.
  private static func checks(of name: String, isSynced: Bool) -> [Check]? {
    let ping = Check(name: "ping", isHealthy: true)
    switch name {
    case "livez", "healthz": return [ping]
    case "readyz": return [ping, Check(name: "informer-sync", isHealthy: isSynced)]
    default: return nil
    }
  }

  /// The objects that exist once each of kube-apiserver's start hooks has run.
  private static let hooks: [String: [ObjectKey]] = [
    "poststarthook/rbac/bootstrap-roles": [
      ObjectKey(.clusterRole, name: "cluster-admin"),
      ObjectKey(.clusterRoleBinding, name: "cluster-admin"),
    ],
    "poststarthook/scheduling/bootstrap-system-priority-classes": [
      ObjectKey(.priorityClass, name: "system-node-critical"),
      ObjectKey(.priorityClass, name: "system-cluster-critical"),
    ],
    "poststarthook/start-system-namespaces-controller": [
      ObjectKey(.namespace, name: "default"), ObjectKey(.namespace, name: "kube-system"),
    ],
    "poststarthook/bootstrap-controller": [
      ObjectKey(.service, namespace: "default", name: "kubernetes")
    ],
  ]

  /// Good where the store answers a read that a majority of its members has confirmed.
  private static func store(_ name: String, _ exchange: inout Exchange) -> HandlerAction {
    switch exchange.lastResult {
    case .range: return .respond(checkResponse(name, nil))
    case .storeFailed(let reason): return .respond(checkResponse(name, reason))
    case .compacted, .shell, .committed, nil:
      exchange.probesStore = true
      return .read(APICore.probe)
    }
  }

  // MARK: - Texts

  /// As k8s.io/apiserver/pkg/server/healthz writes it: `ok` alone, each check where something is
  /// wrong or `verbose` is asked for; `exclude` leaves checks out.
  private static func summary(
    of checks: [Check], under name: String, _ exchange: Exchange
  ) -> APIResponse {
    let excluded = exchange.info.target.values(of: "exclude")
    var lines = ""
    var isHealthy = true
    for check in checks {
      if excluded.contains(check.name) {
        lines += "[+]\(check.name) excluded: ok\n"
      } else {
        lines += report(check)
        if !check.isHealthy { isHealthy = false }
      }
    }
    let unknown = excluded.filter { name in !checks.contains { $0.name == name } }
    if !unknown.isEmpty {
      let names = unknown.map { "\"\($0)\"" }.joined(separator: ",")
      lines += "warn: some health checks cannot be excluded: no matches for \(names)\n"
    }
    var response: APIResponse
    if isHealthy {
      let isVerbose = exchange.info.target["verbose"] != nil
      response = text(.ok, isVerbose ? "\(lines)\(name) check passed\n" : "ok")
    } else {
      response = text(.internalServerError, "\(lines)\(name) check failed\n")
    }
    response.fields.append("x-content-type-options", "nosniff")
    return response
  }

  private static func report(_ check: Check) -> String {
    check.isHealthy ? "[+]\(check.name) ok\n" : "[-]\(check.name) failed: reason withheld\n"
  }

  /// One check by itself; `failure`: nil for a good one.
  private static func checkResponse(_ name: String, _ failure: String?) -> APIResponse {
    guard let failure else { return text(.ok, "ok") }
    return text(.internalServerError, "internal server error: \(name): \(failure)\n")
  }

  private static func text(_ status: StatusCode, _ text: String) -> APIResponse {
    APIResponse(
      status,
      [
        "content-type": "text/plain; charset=utf-8", "cache-control": "no-cache, private",
      ], body: Bytes(text))
  }
}
