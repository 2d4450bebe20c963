import Base
import NetworkModel
public import Objects

extension NginxAnnotations {
  /// Returns a clause for each implemented setting that has another effect than in ingress-nginx,
  /// even in a class with its defaults.
  public func differences(for spec: NetworkingV1.IngressSpec) -> [String] {
    guard policy.nginx != nil else { return [] }
    let paths = spec.rules.flatMap { $0.http?.paths ?? [] }.map(\.path)
    return accessDifferences(paths: paths) + forwardingDifferences(paths: paths)
      + hostDifferences(in: spec) + failureDifferences + corsDifferences
  }

  /// The errors in the values that ingress-nginx may treat differently.
  public var differingErrors: [String] {
    let same = ["cors-", "enable-cors "].map { AnnotationReader.prefix + $0 }
    return errors.filter { policy.nginx == nil || !same.contains(where: $0.hasPrefix(bytes:)) }
  }

  private func has(_ name: String) -> Bool { reader[name]?.isEmpty == false }

  private func accessDifferences(paths: [String]) -> [String] {
    var clauses: [String] = []
    if authServer != nil {
      clauses.append(
        "auth-url does not get a client's own X-Forwarded-* and X-Original-* headers, with which "
          + "the client could choose the host or path that is authorized")
    }
    if authServer != nil || passwords != nil,
      paths.contains(where: { $0.hasPrefix(bytes: "/.well-known/acme-challenge") })
    {
      clauses.append("/.well-known/acme-challenge also requires authentication")
    }
    if has("allowlist-source-range"), has("whitelist-source-range") {
      clauses.append("a client must be in both allowlist-source-range and whitelist-source-range")
    }
    if reader["auth-tls-error-page"]?.hasPrefix(bytes: "/") == true {
      clauses.append("clients are redirected to the path in auth-tls-error-page")
    }
    return clauses
  }

  private func forwardingDifferences(paths: [String]) -> [String] {
    var clauses: [String] = []
    if !replacedHeaders.isEmpty {
      let names = replacedHeaders.joined(separator: ", ")
      clauses.append("snippets do not add a second header beside the default one for \(names)")
    }
    if !proxyTargets.isEmpty {
      clauses.append(
        "a location with proxy_pass keeps the access restrictions of the rule that matches, and "
          + "omits a client's own X-Forwarded-* headers")
    }
    if reader["backend-protocol"]?.uppercased() == "AUTO_HTTP" {
      clauses.append("backend-protocol AUTO_HTTP always means HTTP")
    }
    if backendScheme == .https || backendScheme == .h2, sendsServerName,
      serverName == nil || backendTLS == nil || reader["proxy-ssl-server-name"] != "on"
    {
      clauses.append("TLS backends always get a server name (SNI)")
    }
    if has("proxy-send-timeout"),
      reader["proxy-send-timeout"] != reader["proxy-read-timeout"] ?? "60"
    {
      clauses.append("one timeout applies to both sending and reading")
    }
    if let target = rewriteTarget {
      if !target.hasPrefix(bytes: "/"), !NginxSnippet.isAbsolute(target) {
        clauses.append("a slash is added if the result of rewrite-target does not begin with one")
      }
      if has("x-forwarded-prefix"), paths.contains(target) {
        clauses.append("X-Forwarded-Prefix is also sent for the path that equals rewrite-target")
      }
    }
    let special = Set(#";\^$*+?()[]{}|"#.utf8)
    if policy.upstream.isSticky, !has("session-cookie-path"),
      paths.contains(where: { !special.isDisjoint(with: $0.utf8) })
    {
      clauses.append("the affinity cookie has the path / instead of a regular expression")
    }
    return clauses
  }

  private func hostDifferences(in spec: NetworkingV1.IngressSpec) -> [String] {
    var clauses: [String] = []
    let hosts: [String] = spec.rules.isEmpty ? [""] : spec.rules.map(\.host)
    let listed = Set(spec.tls.flatMap(\.hosts))
    let hasUnlistedHost = hosts.contains { host in
      !listed.contains(host) && !listed.contains("*" + String(host.drop { $0 != "." }))
    }
    if hasUnlistedHost, spec.tls.contains(where: { !$0.secretName.isEmpty }) {
      clauses.append(
        "a host that is not in both tls and the rules can get a certificate of the Ingress, "
          + "whichever names it has, instead of the default certificate")
    }
    guard spec.defaultBackend != nil else { return clauses }
    if spec.rules.contains(where: { $0.host.isEmpty }) {
      clauses.append("the default backend also applies to the rules without a host")
    }
    let redirects = ["app-root", "force-ssl-redirect", "permanent-redirect", "temporal-redirect"]
    if spec.rules.isEmpty, redirects.contains(where: { has($0) && reader[$0] != "false" }) {
      clauses.append("redirects also apply to an Ingress without rules")
    }
    return clauses
  }
}
