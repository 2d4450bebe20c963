import Base
import HTTP
import JSON
import NetworkModel
import ObjectRules
import Objects
import ReconcilerKit

/// Builds an `IngressRecord` from an Ingress, its Services and its Secrets. An invalid part is
/// reported as an `IngressProblem`, and the other parts keep working.
struct IngressTranslation {
  private(set) var record: IngressRecord
  private(set) var problems: [IngressProblem] = []
  /// The reason why every route responds with 503, if there is one.
  private(set) var rejection: IngressProblem?
  let annotations: IngressAnnotations
  private let usesServicePort: Bool
  private let ingress: StoredObject
  private let view: ClusterView
  private var resolver: BackendResolver
  /// Many certificates can use the same large Secret, so each is parsed once.
  private var secrets: [String: IngressSecret] = [:]
  /// The Service ports that receive the connections of `ssl-passthrough`, and thus expect TLS.
  private var passthroughPorts: [String: Set<IntOrString>] = [:]
  private var passthroughHosts: Set<String> = []
  /// A lower bound on the encoded size of `record`.
  private var bytes = 0

  private static let redirect = "keelson.dev/https-redirect"
  private static let pathBytesMax = 1024

  var nginx: NginxAnnotations { annotations.nginx }
  private var namespace: String { ingress.meta.namespace }
  private var hasNginxDefaults: Bool { nginx.policy.nginx != nil }

  init(_ ingress: StoredObject, settings: NginxClassSettings, in view: ClusterView) {
    annotations = IngressAnnotations(of: ingress.json, settings: settings) { key in
      view[key].map { Dictionary(CoreV1.ConfigMap($0).data.entries.map { ($0, $1) }) { $1 } }
    }
    (self.ingress, self.view) = (ingress, view)
    usesServicePort = annotations.nginx.usesServicePort
    resolver = BackendResolver(view, ingressNamespace: ingress.meta.namespace)
    record = IngressRecord(createRevision: ingress.createRevision, routes: [])
    applyAnnotations()
    let spec = NetworkingV1.Ingress(ingress).spec
    let rules = spec.rules
    let hosts = rules.isEmpty ? [""] : Set(rules.map(\.host)).sorted()
    addRoutes(of: spec, hosts: hosts)
    let hasAllRules = bytes <= NodeIngressRecords.bytesMax
    if rejection != nil { makeAllRoutesFail() }
    for entry in spec.tls where bytes <= NodeIngressRecords.bytesMax && !isCanary {
      addCertificate(tls: entry, ruleHosts: hosts)
    }
    if bytes > NodeIngressRecords.bytesMax || isTooLarge {
      (record.certificates, problems) = ([], [])
      if rejection == nil { makeAllRoutesFail() }
      rejection = IngressProblem(
        .notServed,
        "its rules, certificates and passwords exceed 512 KiB; split it into several Ingresses")
      record.routes.removeAll(where: \.isChallenge)
      if !isCanary, !hasAllRules || isTooLarge { rejectRequestsToHosts(of: rules) }
    }
    applyHostReservations()
  }

  private var isCanary: Bool { nginx.policy.canary != nil }

  private var isTooLarge: Bool { record.json.bytes.count > NodeIngressRecords.bytesMax }

  /// Makes every route fail. If the routes were removed, a shorter path of another Ingress could
  /// reach the same Service.
  private mutating func makeAllRoutesFail() {
    let aliases = record.policy.aliases
    record.policy = IngressPolicy()
    (record.policy.nginx, record.policy.aliases) = (nginx.policy.nginx, aliases)
    // In ingress-nginx, the restriction would also protect the other Ingresses of its hosts.
    if hasNginxDefaults, nginx.mayRestrictHosts {
      record.policy.hostFilters = [.respond(status: 503)]
    }
    // The main Ingress keeps the requests of a canary.
    if isCanary { record.routes = [] }
    record.routes = record.routes.filter { !$0.isChallenge }.flatMap { route -> [IngressRoute] in
      var blocked = route
      (blocked.targets, blocked.filters) = ([.init(nil)], [])
      guard case .prefix = route.match, route.match.literalStart != route.match else {
        return [blocked]
      }
      // Also block the path's literal prefix, because other ingress controllers treat a path such
      // as `/admin/*` as a wildcard.
      return [blocked, IngressRoute(host: route.host, route.match.literalStart, to: nil)]
    }
  }

  /// Replaces the rules with one route for each of their hosts.
  private mutating func rejectRequestsToHosts(of rules: [NetworkingV1.IngressRule]) {
    record.routes.removeAll { $0.match != .rest }
    for host in Set(rules.filter { $0.http != nil }.map(\.host)).sorted() {
      var route = IngressRoute(host: host, .prefix("/"), to: nil)
      route.blocksHost = true
      record.routes.append(route)
    }
  }

  // MARK: - Rules

  private mutating func addRoutes(of spec: NetworkingV1.IngressSpec, hosts: [String]) {
    if nginx.policy.usesPassthrough {
      passthroughHosts = Set(hosts)
      for service in NginxAnnotations.rootBackends(in: spec).values.compactMap(\.service) {
        passthroughPorts[service.name, default: []].insert(Self.port(of: service))
      }
    }
    for rule in spec.rules {
      for path in rule.http?.paths ?? [] where bytes <= NodeIngressRecords.bytesMax {
        addRoute(path, host: rule.host)
      }
    }
    if let fallback = spec.defaultBackend {
      for host in hosts {
        var route = makeRoute(host, .rest, to: fallback)
        // In ingress-nginx, the default backend of a host is a rule for the path `/`.
        if hasNginxDefaults, !host.isEmpty, let target = nginx.rewriteTarget, target != "/" {
          bytes += target.utf8.count
          route.filters.append(.rewritePath(.template, target))
        }
        record.routes.append(route)
      }
    }
    if resolver.usesExternalNames { record.policy.requiresVersion2 = true }
    guard !isCanary else { return }
    for host in hosts where hasNginxDefaults && spec.defaultBackend == nil && !host.isEmpty {
      var route = IngressRoute(host: host, .rest, to: nil)
      (route.isPlaceholder, route.filters) = (true, [.respond(status: 404)])
      record.routes.append(route)
    }
    if nginx.redirectsWWW { addWWWRedirects(to: hosts) }
    for alias in nginx.aliases where !hosts.contains(alias) {
      record.policy.aliases[alias] = spec.rules.first?.host
    }
  }

  private mutating func addRoute(_ entry: NetworkingV1.HTTPIngressPath, host: String) {
    let path = entry.path.isEmpty ? "/" : entry.path
    guard path.utf8.count <= Self.pathBytesMax else {
      // Nodes treat an overlong pattern as invalid, and block the paths that share its prefix.
      bytes += path.utf8.count
      record.routes.append(IngressRoute(host: host, .pattern(path), to: nil))
      return addProblem(
        .badPath, "a path longer than \(Self.pathBytesMax) bytes returns 503: \(path)")
    }
    // ingress-nginx does not rewrite a path that equals the target.
    let target = nginx.rewriteTarget == path ? nil : nginx.rewriteTarget
    bytes += path.utf8.count + (target?.utf8.count ?? 0)
    var route = makeRoute(
      host, entry.pathType == "Exact" ? .exact(path) : .prefix(path), to: entry.backend)
    if let target { route.filters.append(.rewritePath(.template, target)) }
    let usesPatterns = nginx.usesPatterns || target != nil
    if entry.pathType != "Exact" || hasNginxDefaults, usesPatterns {
      route.match = .pattern(path)
    } else {
      route.isLiteralAmongPatterns = usesPatterns
      // ingress-nginx reads `ImplementationSpecific` as `Prefix`.
      route.isStringPrefix =
        !hasNginxDefaults && !["Exact", "Prefix"].contains(entry.pathType) && path != "/"
      if !hasNginxDefaults, path.contains(where: "*([".contains) {
        addProblem(.badPath, "the path \(path) is matched literally, not as a pattern")
      }
    }
    record.routes.append(route)
  }

  private mutating func makeRoute(
    _ host: String, _ match: IngressRoute.Match, to reference: NetworkingV1.IngressBackend
  ) -> IngressRoute {
    do throws(IngressProblem) {
      guard let service = reference.service else {
        throw IngressProblem(
          .badBackend, "resource backends are not supported; use a Service backend")
      }
      let (name, requested) = (service.name, Self.port(of: service))
      let isPassthrough = passthroughPorts[name]?.contains(requested) == true
      let backend = try resolveBackend(
        ObjectKey(.service, namespace: namespace, name: name), port: requested,
        usesTLS: isPassthrough)
      if isPassthrough, !backend.externalHost.isEmpty {
        throw IngressProblem(
          .badBackend,
          "service/\(name) names an external host, which ssl-passthrough does not support; use a "
            + "Service with an EndpointSlice")
      }
      var route = IngressRoute(host: host, match, to: backend)
      if [.https, .h2].contains(backend.scheme), nginx.sendsServerName {
        let own = backend.externalHost.isEmpty ? "\(name).\(namespace).svc" : backend.externalHost
        route.filters = [.tlsServerName(nginx.serverName ?? own)]
      }
      if usesServicePort { route.servicePort = "\(requested)" }
      return route
    } catch {
      problems.append(error)
      return IngressRoute(host: host, match, to: nil)
    }
  }

  private static func port(of service: NetworkingV1.IngressServiceBackend) -> IntOrString {
    service.port.name.isEmpty ? .int(Int32(service.port.number)) : .string(service.port.name)
  }

  private mutating func resolveBackend(
    _ service: ObjectKey, port: IntOrString?, usesTLS: Bool = false
  )
    throws(IngressProblem) -> IngressRoute.Backend
  {
    // ingress-nginx does not read a port's `appProtocol`.
    var scheme = nginx.backendScheme ?? (hasNginxDefaults ? .http : nil)
    if usesTLS { scheme = scheme == .h2c || scheme == .h2 ? .h2 : .https }
    var backend = try resolver.resolveBackend(service, port: port, scheme: scheme)
    if record.policy.upstream != IngressPolicy.UpstreamSettings() {
      backend.setOwner(ingress.meta.name, in: namespace)
    }
    return backend
  }

  private mutating func addWWWRedirects(to hosts: [String]) {
    let known = Set(hosts)
    for host in hosts where !HostPatternSet.isPattern(host) {
      var route = IngressRoute(
        host: host.removingPrefix("www.") ?? "www." + host, .prefix("/"), to: nil)
      let location = "$scheme://\(host)\(hasNginxDefaults ? ":$server_port" : "")$request_uri"
      route.filters = [.redirect(to: location, status: 308, dropsSlash: hasNginxDefaults)]
      if !known.contains(route.host) { record.routes.append(route) }
    }
  }

  private mutating func applyHostReservations() {
    let reservations = HostnameReservations(in: view)
    var denied: Set<String> = []
    let hosts = record.routes.map(\.host) + record.certificates.flatMap(\.hosts)
    for host in Set(hosts + record.policy.aliases.keys).sorted() {
      guard let conflictMessage = reservations.conflictMessage(to: host, in: [namespace]) else {
        continue
      }
      denied.insert(host)
      addProblem(.hostReserved, conflictMessage)
    }
    record.routes.removeAll { denied.contains($0.host) }
    let served = Set(record.routes.map(\.host))
    record.policy.aliases = record.policy.aliases.filter {
      !denied.contains($0) && served.contains($1)
    }
    for (alias, host) in record.policy.aliases.sorted(by: <) {
      guard let message = reservations.conflictMessage(forAlias: alias, of: host, in: namespace)
      else { continue }
      record.policy.aliases[alias] = nil
      addProblem(.hostReserved, message)
    }
    for index in record.certificates.indices {
      record.certificates[index].hosts.removeAll(where: denied.contains)
    }
    if !denied.isEmpty, record.routes.isEmpty {
      rejection = rejection ?? problems.last
    }
    if record.routes.contains(where: { HostPatternSet.isPattern($0.host) || $0.match == .rest })
      || record.certificates.flatMap(\.hosts).contains(where: HostPatternSet.isPattern)
      || record.policy.aliases.keys.contains(where: HostPatternSet.isPattern)
    {
      record.policy.hostPatterns = reservations.allowedHostPatterns(of: [namespace])
    }
  }

  // MARK: - Secrets and annotations

  private mutating func addCertificate(tls entry: NetworkingV1.IngressTLS, ruleHosts: [String]) {
    let name = entry.secretName
    guard !name.isEmpty else { return }
    let hosts = entry.hosts.isEmpty ? ruleHosts : entry.hosts
    bytes += hosts.reduce(0) { $0 + $1.utf8.count + 1 }
    if let thumbprint = ACMENames.accountThumbprint(for: ingress, in: view) {
      record.routes += hosts.filter { !HostPatternSet.isPattern($0) }.map {
        IngressRoute(challengesFor: $0, thumbprint: thumbprint)
      }
    }
    do throws(IngressProblem) {
      if secrets[name] == nil {
        secrets[name] = try IngressSecret(
          ObjectKey(.secret, namespace: namespace, name: name), in: view)
      }
      guard let certificate = try secrets[name]?.certificate(for: hosts) else { return }
      bytes += certificate.chain.utf8.count + (certificate.key?.utf8.count ?? 0)
      record.certificates.append(certificate)
    } catch {
      // With passthrough, the backend presents its own certificate.
      if hosts.isEmpty || !passthroughHosts.isSuperset(of: hosts) { problems.append(error) }
    }
  }

  private mutating func applyAnnotations() {
    record.policy = nginx.policy
    let redirect = ingress.meta.annotations[Self.redirect]
    record.redirectsToHTTPS =
      redirect.map { $0.lowercased() != "false" } ?? annotations.requiresHTTPS
    if redirect != nil { record.policy.filters.removeAll { $0.name == "https_redirect" } }
    if let redirect, Bool(redirect.lowercased()) == nil {
      addProblem(.ignoredAnnotation, "\(Self.redirect) must be true or false; treating it as true")
    }
    if !annotations.ignored.isEmpty {
      addProblem(
        .ignoredAnnotation, "these annotations have no effect: \(formatList(annotations.ignored))")
    }
    for error in nginx.errors + nginx.corsWarnings { addProblem(.ignoredAnnotation, error) }
    if !nginx.ignoredDirectives.isEmpty {
      let names = formatList(nginx.ignoredDirectives)
      addProblem(.ignoredAnnotation, "these directives of the snippets have no effect: \(names)")
    }
    rejection = annotations.rejectionReason.map { IngressProblem(.notServed, $0) }
    do { try applyReferencedObjects() } catch { rejection = rejection ?? error }
    for (origin, url) in nginx.proxyTargets.sorted(by: { $0.key < $1.key }) {
      do throws(IngressProblem) {
        let backend = try resolver.resolveHost(
          url.host, port: url.effectivePort ?? 80, scheme: url.scheme == "https" ? .https : .http,
          as: ObjectKey(.service, namespace: namespace, name: "proxy-pass"), from: namespace)
        record.policy.proxyBackends[origin] = backend
      } catch { problems.append(error) }
    }
    guard let service = nginx.fallbackService else { return }
    do {
      let backend = try resolveBackend(service, port: nil)
      record.policy.fallbackBackend = backend
    } catch { problems.append(error) }
  }

  private mutating func applyReferencedObjects() throws(IngressProblem) {
    if let key = nginx.missingConfigMap { throw IngressProblem(.notServed, missing: key) }
    if let key = nginx.clientAuthority {
      record.policy.clientAuthority = try IngressSecret(key, in: view).clientAuthority()
    }
    if let (key, isMap) = nginx.passwords {
      record.policy.users = try IngressSecret(key, in: view).parsePasswordHashes(isMap: isMap)
    }
    if let url = nginx.authServer, let service = ObjectKey(serviceHost: url.host, from: namespace) {
      try CrossNamespacePolicy.checkAccess(service, by: .authURL, from: namespace, in: view)
      record.policy.authBackend = try resolver.resolveBackend(
        service, port: .int(Int32(url.effectivePort ?? 80)),
        scheme: url.scheme == "https" ? .https : nil)
    }
    if let (key, verifies) = nginx.backendTLS {
      let secret = try IngressSecret(key, in: view)
      if verifies { record.policy.upstream.authority = try secret.caCertificate() }
      if secret.hasKey { record.policy.upstream.client = try secret.certificate(for: []) }
    }
  }

  private mutating func addProblem(_ reason: IngressProblem.Reason, _ message: String) {
    problems.append(IngressProblem(reason, message))
  }
}
