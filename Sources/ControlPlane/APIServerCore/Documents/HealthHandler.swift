import Base
import EtcdAPI
import HTTP
import Objects
import ReconcilerKit

/// Serves `/livez`, `/readyz`, the older `/healthz`, and individual checks such as `/readyz/etcd`.
///
/// The endpoints combine `ping` (the process responds) and `informer-sync` (the cache is complete).
/// Only `/healthz` includes the store: while the store cannot write, reads at any revision are
/// still served, and restarting the API server would not help. The checks for kube-apiserver's
/// post-start hooks only test whether the hooks' objects exist, because other components create
/// them in Keelson.
enum HealthHandler {
  /// Returns nil if the path is not a health path.
  static func handleRequest(_ exchange: inout RequestState, _ serving: ServerContext)
    -> HandlerAction?
  {
    let parts = exchange.info.target.parts
    guard let endpoint = parts.first, var checks = checks(of: endpoint, isSynced: serving.isReady)
    else {
      return nil
    }
    let name = parts.dropFirst().joined(separator: "/")
    if name.isEmpty {
      if endpoint == "healthz" {
        let isExcluded = exchange.info.target.values(of: "exclude").contains("etcd")
        let verdict =
          isExcluded ? .respond(singleCheckResponse("etcd", nil)) : checkStore("etcd", &exchange)
        guard case .respond(let response) = verdict else { return verdict }
        checks.append(Check(name: "etcd", isHealthy: response.status == .ok))
      }
      return .respond(summaryResponse(of: checks, under: endpoint, exchange))
    }
    if let check = checks.first(where: { $0.name == name }) {
      return .respond(singleCheckResponse(name, check.isHealthy ? nil : "not finished"))
    }
    if storeCheckNames(of: endpoint).contains(name) { return checkStore(name, &exchange) }
    guard let requiredObjects = hooks[name] else { return nil }
    guard serving.isReady, requiredObjects.allSatisfy({ serving.view[$0] != nil }) else {
      return exchange.isFresh || !serving.isReady
        ? .respond(singleCheckResponse(name, "not finished")) : .refresh
    }
    return .respond(singleCheckResponse(name, nil))
  }

  static var checkPaths: [String] {
    ["healthz", "livez", "readyz"].flatMap { endpoint in
      let names = (checks(of: endpoint, isSynced: true) ?? []).map(\.name)
      return (names + storeCheckNames(of: endpoint) + hooks.keys).map { "/\(endpoint)/\($0)" }
    }
  }

  private static func storeCheckNames(of endpoint: String) -> [String] {
    endpoint == "readyz" ? ["etcd", "etcd-readiness"] : ["etcd"]
  }

  private struct Check {
    let name: String
    let isHealthy: Bool
  }

  /// Until its cache is populated, a server is live but not ready.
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

  /// Passes if the store responds to a linearizable read.
  private static func checkStore(_ name: String, _ exchange: inout RequestState) -> HandlerAction {
    switch exchange.lastResult {
    case .range: return .respond(singleCheckResponse(name, nil))
    case .storeFailed(let reason): return .respond(singleCheckResponse(name, reason))
    case .compacted, .shell, .committed, nil:
      exchange.probesStore = true
      return .read(APICore.probe)
    }
  }

  // MARK: - Responses

  /// Formats the result like k8s.io/apiserver/pkg/server/healthz: only `ok`, or a line for each
  /// check on failure or with `verbose`. `exclude` skips checks.
  private static func summaryResponse(
    of checks: [Check], under name: String, _ exchange: RequestState
  ) -> APIResponse {
    let excluded = exchange.info.target.values(of: "exclude")
    var lines = ""
    var isHealthy = true
    for check in checks {
      if excluded.contains(check.name) {
        lines += "[+]\(check.name) excluded: ok\n"
      } else if check.isHealthy {
        lines += "[+]\(check.name) ok\n"
      } else {
        lines += "[-]\(check.name) failed: reason withheld\n"
        isHealthy = false
      }
    }
    let unknown = excluded.filter { name in !checks.contains { $0.name == name } }
    if !unknown.isEmpty {
      let names = unknown.map { "\"\($0)\"" }.joined(separator: ",")
      lines += "warn: some health checks cannot be excluded: no matches for \(names)\n"
    }
    let isVerbose = exchange.info.target["verbose"] != nil
    var response =
      isHealthy
      ? textResponse(.ok, isVerbose ? "\(lines)\(name) check passed\n" : "ok")
      : textResponse(.internalServerError, "\(lines)\(name) check failed\n")
    response.fields.append("x-content-type-options", "nosniff")
    return response
  }

  private static func singleCheckResponse(_ name: String, _ failure: String?) -> APIResponse {
    guard let failure else { return textResponse(.ok, "ok") }
    return textResponse(.internalServerError, "internal server error: \(name): \(failure)\n")
  }

  private static func textResponse(_ status: StatusCode, _ text: String) -> APIResponse {
    APIResponse(
      status, ["content-type": "text/plain; charset=utf-8", "cache-control": "no-cache, private"],
      body: Bytes(text))
  }
}
