import Base
import NetworkModel
public import Objects

/// The annotation `ssl-passthrough`. If the connections cannot be passed through, the Ingress is
/// not served, because its owner does not expect the nodes to decrypt them.
extension NginxAnnotations {
  /// Returns why an Ingress with the annotation cannot be served. All filters must have been read.
  func passthroughError(in spec: NetworkingV1.IngressSpec) -> String? {
    let key = AnnotationReader.prefix + "ssl-passthrough"
    if (policy.hostFilters + policy.filters).contains(where: \.restrictsAccess) {
      return "\(key) would bypass the authentication, source ranges, rate limits or snippets of "
        + "the Ingress or its class, so remove either"
    }
    if policy.canary != nil { return "\(key) must be removed from a canary" }
    let hosts = Set(spec.rules.map(\.host))
    if hosts.isEmpty || hosts.contains(where: HostPatternSet.isPattern) {
      return "\(key) requires that every rule has an exact host"
    }
    return hosts.subtracting(Self.rootBackends(in: spec).keys).min().map {
      "\(key) requires a rule for the path / of \($0)"
    }
  }

  /// Returns the backend of the first rule for the path `/` of each host.
  public static func rootBackends(in spec: NetworkingV1.IngressSpec)
    -> [String: NetworkingV1.IngressBackend]
  {
    var backends: [String: NetworkingV1.IngressBackend] = [:]
    for rule in spec.rules where backends[rule.host] == nil {
      backends[rule.host] = rule.http?.paths.first { $0.path.isEmpty || $0.path == "/" }?.backend
    }
    return backends
  }
}
