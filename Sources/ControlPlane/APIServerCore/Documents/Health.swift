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
  static func verdict(_ exchange: inout Exchange, _ serving: Serving) -> Verdict? {
    let parts = exchange.info.target.parts
    guard let sum = parts.first, var checks = checks(of: sum, isSynced: serving.isReady) else {
      return nil
    }
    let name = parts.dropFirst().joined(separator: "/")
    if name.isEmpty {
      if sum == "healthz" {
        let isExcluded = exchange.info.target.values(of: "exclude").contains("etcd")
        let verdict = isExcluded ? .respond(answer("etcd", nil)) : store("etcd", &exchange)
        guard case .respond(let response) = verdict else { return verdict }
        checks.append(Check(name: "etcd", isGood: response.status == .ok))
      }
      return .respond(summary(of: checks, under: sum, exchange))
    }
    if let check = checks.first(where: { $0.name == name }) {
      return .respond(answer(name, check.isGood ? nil : "not finished"))
    }
    if storeChecks(of: sum).contains(name) { return store(name, &exchange) }
    guard let made = hooks[name] else { return nil }
    guard serving.isReady, made.allSatisfy({ serving.view[$0] != nil }) else {
      return exchange.isFresh || !serving.isReady
        ? .respond(answer(name, "not finished")) : .refresh
    }
    return .respond(answer(name, nil))
  }

  /// Each check by itself.
  static var checkPaths: [String] {
    ["healthz", "livez", "readyz"].flatMap { sum in
      let names = (checks(of: sum, isSynced: true) ?? []).map(\.name)
      return (names + storeChecks(of: sum) + hooks.keys).map { "/\(sum)/\($0)" }
    }
  }

  private static func storeChecks(of sum: String) -> [String] {
    sum == "readyz" ? ["etcd", "etcd-readiness"] : ["etcd"]
  }

  private struct Check {
    let name: String
    let isGood: Bool
  }

  /// Before its view is filled a server lives and is not ready.
  private static func checks(of name: String, isSynced: Bool) -> [Check]? {
    let ping = Check(name: "ping", isGood: true)
    switch name {
    case "livez", "healthz": return [ping]
    case "readyz": return [ping, Check(name: "informer-sync", isGood: isSynced)]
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
  private static func store(_ name: String, _ exchange: inout Exchange) -> Verdict {
    switch exchange.answer {
    case .range: return .respond(answer(name, nil))
    case .storeFailed(let reason): return .respond(answer(name, reason))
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
    var isGood = true
    for check in checks {
      if excluded.contains(check.name) {
        lines += "[+]\(check.name) excluded: ok\n"
      } else {
        lines += report(check)
        if !check.isGood { isGood = false }
      }
    }
    let unknown = excluded.filter { name in !checks.contains { $0.name == name } }
    if !unknown.isEmpty {
      let names = unknown.map { "\"\($0)\"" }.joined(separator: ",")
      lines += "warn: some health checks cannot be excluded: no matches for \(names)\n"
    }
    var response: APIResponse
    if isGood {
      let isVerbose = exchange.info.target["verbose"] != nil
      response = text(.ok, isVerbose ? "\(lines)\(name) check passed\n" : "ok")
    } else {
      response = text(.internalServerError, "\(lines)\(name) check failed\n")
    }
    response.fields.append("x-content-type-options", "nosniff")
    return response
  }

  private static func report(_ check: Check) -> String {
    check.isGood ? "[+]\(check.name) ok\n" : "[-]\(check.name) failed: reason withheld\n"
  }

  /// One check by itself; `trouble`: nil for a good one.
  private static func answer(_ name: String, _ trouble: String?) -> APIResponse {
    guard let trouble else { return text(.ok, "ok") }
    return text(.internalServerError, "internal server error: \(name): \(trouble)\n")
  }

  private static func text(_ status: StatusCode, _ text: String) -> APIResponse {
    APIResponse(
      status,
      [
        "content-type": "text/plain; charset=utf-8", "cache-control": "no-cache, private",
      ], body: Bytes(text))
  }
}
