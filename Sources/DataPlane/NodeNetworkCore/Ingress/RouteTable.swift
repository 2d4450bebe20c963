import Base
public import NetworkModel
import Objects

/// The merged Ingress records of one node. haproxy is reloaded only when this value changes.
public struct RouteTable: Equatable, Sendable {
  let ports: IngressRecord.ListenPorts
  private(set) var settingsByIngress: [String: PerIngressSettings] = [:]
  /// The routes, in their order of precedence within a host.
  private(set) var entries: [RouteEntry] = []
  let hosts: HostSettings
  let passthrough: PassthroughHosts
  /// The nginx-style locations of the hosts that have an access-restricted or blocked rule, or
  /// whose paths match as in nginx.
  private(set) var locations: [NginxLocation] = []
  private(set) var certificates: [String: String] = [:]
  /// The files of the certificates that are not served to clients.
  private(set) var backendFiles: [IngressRecord.Certificate: String] = [:]
  /// The listeners in addition to the node's default HTTP and HTTPS ones, with the records that use
  /// them.
  private var additionalListeners: [IngressListener: [String]] = [:]
  /// The backends of the routes that have a deadline.
  private var backendsWithDeadline: Set<IngressRoute.Backend> = []
  /// The backends of `proxy_pass`. Their locations have their own body size limits.
  private var proxyBackends: Set<IngressRoute.Backend> = []

  struct PerIngressSettings: Equatable {
    let policy: IngressPolicy
    let redirectsToHTTPS: Bool
  }

  struct RouteEntry: Equatable {
    /// The number by which an `NginxLocation` refers to the route.
    let id: Int
    let owner: String
    /// The route's name in `RequestMetrics`.
    let series: String?
    var route: IngressRoute
    let isBlocked: Bool
    /// Whether requests find the route through its `NginxLocation`s.
    var matchesAsNginx = false

    init(_ route: IngressRoute, of owner: String, policy: IngressPolicy, id: Int) {
      (self.id, self.owner, self.route, series) = (id, owner, route, route.series(in: owner))
      isBlocked = route.isBlocked(under: policy)
    }
  }

  /// The match criteria of a route. Routes with equal criteria match the same requests, so only one
  /// of them can apply.
  private struct RouteMatchKey: Hashable {
    let host: String
    let key: String
    let listener: String?
    let conditions: Set<RouteCondition>
  }

  public enum CertificateStatus: Equatable, Sendable {
    case usable(file: String)
    case rejected(reason: String)
  }

  /// Merges the Ingress records, and adds a problem to `faults` for each part that is skipped.
  public init(
    _ records: [String: IngressRecord],
    certificateStatuses: [IngressRecord.Certificate: CertificateStatus],
    faults: inout [String: [IngressProblem]]
  ) {
    var ranked = IngressRecord.ranked(records)
    ports = ranked.first?.value.ports ?? IngressRecord.ListenPorts()
    for (name, record) in ranked where record.policy.canary != nil && !record.routes.isEmpty {
      faults[name] = record.routes.map(CanaryMerge.problem)
    }
    ranked.removeAll { $0.value.policy.canary != nil }
    hosts = HostSettings(ranked, certificateStatuses: certificateStatuses, faults: &faults)
    passthrough = PassthroughHosts(ranked, faults: &faults)
    var claims: [RouteMatchKey: RouteEntry] = [:]
    var ingressRules: [String: [RouteEntry]] = [:]
    for (name, record) in ranked {
      settingsByIngress[name] = PerIngressSettings(
        policy: record.policy, redirectsToHTTPS: record.redirectsToHTTPS)
      proxyBackends.formUnion(record.policy.proxyBackends.values)
      let required =
        record.policy.upstream.certificates + [record.policy.clientAuthority].compactMap(\.self)
      var found = required.flatMap { addCertificate($0, certificateStatuses[$0]) }
      let canConnect = found.isEmpty
      for listener in record.listeners { found += addListener(listener, of: name) }
      for var route in record.routes {
        if route.isPlaceholder, hosts.omitsPlaceholder(for: route.host) { continue }
        let isRefused = passthrough.refusedHosts[name]?.contains(route.host) == true
        if !canConnect || isRefused { (route.targets, route.canary) = ([], nil) }
        if route.deadlineMilliseconds != nil { backendsWithDeadline.formUnion(route.backends) }
        var entry = RouteEntry(route, of: name, policy: record.policy, id: entries.count)
        let isIngressRule = route.listener == nil && !route.isChallenge
        entry.matchesAsNginx = isIngressRule && hosts.nginxHosts.contains(route.host)
        found += addRoute(entry, claims: &claims)
        // The restrictions of a rule that lost a conflict still apply, except where nginx drops it.
        if isIngressRule, entries.count > entry.id || !entry.matchesAsNginx {
          ingressRules[route.host, default: []].append(entry)
        }
      }
      if !found.isEmpty { faults[name, default: []] += found }
    }
    addServerCertificates(of: ranked, statuses: certificateStatuses, faults: &faults)
    for (host, rules) in ingressRules.sorted(by: { $0.key < $1.key }) {
      let isRestricted = rules.contains {
        $0.isBlocked || settingsByIngress[$0.owner]?.policy.restrictsAccess == true
      }
      if isRestricted || hosts.nginxHosts.contains(host) {
        locations += NginxLocation.locations(of: rules)
      }
    }
    addCatchAllRoute()
    let ranks = entries.enumerated().map { $1.route.precedence + [-$0] }
    entries = entries.indices.sorted { ranks[$1].lexicographicallyPrecedes(ranks[$0]) }.map {
      entries[$0]
    }
  }

  /// Lets the oldest default backend also serve all other hosts, with a lower precedence than any
  /// default backend that specifies no host. ingress-nginx does not do this.
  private mutating func addCatchAllRoute() {
    let first = entries.first {
      $0.route.match == .rest && settingsByIngress[$0.owner]?.policy.nginx == nil
    }
    guard var oldest = first else { return }
    oldest.route.host = ""
    entries.append(oldest)
  }

  private mutating func addRoute(_ entry: RouteEntry, claims: inout [RouteMatchKey: RouteEntry])
    -> [IngressProblem]
  {
    let route = entry.route
    let claim = RouteMatchKey(
      host: route.host, key: entry.matchesAsNginx ? route.nginxKey : route.key,
      listener: route.listener.map(name),
      conditions: Set(route.conditions))
    guard !route.isChallenge, !route.blocksHost, let first = claims[claim] else {
      if !route.isChallenge { claims[claim] = claims[claim] ?? entry }
      entries.append(entry)
      return []
    }
    if route.isPlaceholder { return [] }
    let isSame =
      first.route.targets == route.targets && first.route.filters == route.filters
      && settingsByIngress[first.owner] == settingsByIngress[entry.owner]
    guard route.listener != nil else { return isSame ? [] : [.alreadySetConflict(route.title)] }
    // Gateway API allows overlapping routes within a Gateway, and defines their precedence.
    entries.append(entry)
    guard !isSame, first.route.gateway != route.gateway else { return [] }
    let message =
      "an older route of the Gateway \(first.route.gateway) already has \(route.title); "
      + "Gateways share the nodes' addresses, so use another host name or port"
    return [IngressProblem(.conflict, message)]
  }

  /// Whether the author of a record chooses a host to which haproxy connects.
  public var hasExternalDestinations: Bool {
    usesExternalAuth || backends.contains { !$0.externalHost.isEmpty }
  }

  // MARK: - Certificates

  private mutating func addServerCertificates(
    of records: HostSettings.RankedRecords,
    statuses: [IngressRecord.Certificate: CertificateStatus],
    faults: inout [String: [IngressProblem]]
  ) {
    var scopes: [String: HostPatternSet] = [:]
    for (name, record) in records {
      for certificate in record.certificates {
        let unclaimed = certificate.hosts.filter { certificates[$0] == nil }
        let found = addCertificate(certificate, statuses[certificate])
        if !found.isEmpty { faults[name, default: []] += found }
        for host in unclaimed { scopes[host] = record.policy.hostPatterns }
      }
    }
    // ingress-nginx also serves a certificate for the hosts that its `tls` entry does not list.
    for (_, record) in records where record.policy.nginx != nil {
      guard case .usable(let file)? = record.certificates.first.flatMap({ statuses[$0] }) else {
        continue
      }
      for host in record.ruleHosts + record.policy.aliases.keys
      where !HostPatternSet.isPattern(host) && certificate(for: host) == nil {
        certificates[host] = file
      }
    }
    overrideCertificatesOfReservedHosts(within: scopes)
    // A host needs its own entry in the certificate list to ask for client certificates.
    for host in hosts.clientAuthorities.keys where !HostPatternSet.isPattern(host) {
      let file = certificate(for: host) ?? HAProxyFiles.fallbackCertificate
      certificates[host] = file
    }
  }

  private func certificate(for host: String) -> String? {
    certificates[host] ?? certificates["*" + String(host.drop { $0 != "." })] ?? certificates[""]
  }

  /// Selects another certificate for each host name that is reserved for one namespace, but would
  /// otherwise get the wildcard or default certificate of another namespace.
  private mutating func overrideCertificatesOfReservedHosts(within scopes: [String: HostPatternSet])
  {
    let reserved = Set(scopes.values).flatMap(\.entries.keys)
    guard !reserved.isEmpty else { return }
    let claimed = certificates
    for host in Set(reserved + entries.map(\.route.host) + hosts.aliases.keys)
    where claimed[host] == nil {
      let candidates = ["*" + String(host.drop { $0 != "." }), ""].filter { claimed[$0] != nil }
      let allowed = candidates.first { scopes[$0]?.contains(host) != false }
      guard allowed != candidates.first, IngressRoute.isValidHost(host) else { continue }
      certificates[host] = allowed.flatMap { claimed[$0] } ?? HAProxyFiles.fallbackCertificate
    }
  }

  private mutating func addCertificate(
    _ certificate: IngressRecord.Certificate, _ status: CertificateStatus?
  ) -> [IngressProblem] {
    switch status {
    case nil: preconditionFailure("every certificate has a verdict")
    case .rejected(let reason):
      return [
        IngressProblem(.badCertificate, "secret/\(certificate.secret) is unusable: \(reason)")
      ]
    case .usable(let file):
      if certificate.hosts.isEmpty { backendFiles[certificate] = file }
      for host in certificate.hosts where certificates[host] == nil && certificate.key != nil {
        certificates[host] = file
      }
      return certificate.hosts.filter { certificates[$0] != file }
        .map { .alreadySetConflict("the certificate for \($0.isEmpty ? "*" : $0)") }
    }
  }

  // MARK: - Listeners

  private var defaultListeners: [IngressListener] {
    [
      IngressListener(port: ports.http, usesTLS: false),
      IngressListener(port: ports.https, usesTLS: true),
    ]
  }

  public var listeningPorts: [UInt16] { listeners.map(\.port) }

  var listeners: [IngressListener] {
    defaultListeners + additionalListeners.keys.sorted { $0.port < $1.port }
  }

  /// Returns a listener's name in haproxy. Ports 80 and 443 stand for the node's own ports.
  func name(of listener: IngressListener) -> String {
    listener.isStandard || defaultListeners.contains(listener) ? listener.scheme : "\(listener)"
  }

  private mutating func addListener(_ listener: IngressListener, of record: String)
    -> [IngressProblem]
  {
    guard name(of: listener) != listener.scheme else { return [] }
    let other = IngressListener(port: listener.port, usesTLS: !listener.usesTLS)
    guard additionalListeners[other] == nil, !defaultListeners.contains(other) else {
      return [
        IngressProblem(.portUnavailable, "port \(listener.port) already serves \(other.scheme)")
      ]
    }
    additionalListeners[listener, default: []].append(record)
    return []
  }

  /// Removes the Gateway listener that haproxy could not bind. Returns false if `alert` names none.
  public mutating func removeListener(
    namedIn alert: String, faults: inout [String: [IngressProblem]]
  )
    -> Bool
  {
    guard let (_, address) = alert.split(atLast: "["), alert.contains(bytes: "cannot bind socket"),
      let listener = additionalListeners.keys.first(where: {
        address.contains(bytes: ":\($0.port)]")
      })
    else { return false }
    let fault = IngressProblem(
      .portUnavailable, "port \(listener.port) is in use by another program")
    for record in additionalListeners.removeValue(forKey: listener) ?? [] {
      faults[record, default: []].insert(fault, at: 0)
    }
    return true
  }

  // MARK: - Backends and settings

  public var backends: Set<IngressRoute.Backend> {
    Set(entries.flatMap(\.route.backends) + settingsByIngress.values.flatMap(\.policy.backends))
      .union(passthrough.backends.values)
  }

  public func servers(of backend: IngressRoute.Backend) -> HAProxyServerList {
    let namespace =
      backend.ownerNamespace.isEmpty ? backend.service.namespace : backend.ownerNamespace
    var settings = settingsByIngress["\(namespace).\(backend.owner)"]?.policy.upstream ?? .init()
    if proxyBackends.contains(backend) { settings.limitsBody = true }
    return HAProxyServerList(
      backend: backend, settings: settings,
      authorityFile: settings.authority.flatMap { backendFiles[$0] },
      clientFile: settings.client.flatMap { backendFiles[$0] },
      hasDeadline: backendsWithDeadline.contains(backend))
  }

  public var logsAccess: Bool { settingsByIngress.values.contains(where: \.policy.logsAccess) }

  var usesExternalAuth: Bool { settingsByIngress.values.contains(where: \.policy.usesExternalAuth) }

  var limitsRate: Bool { settingsByIngress.values.contains(where: \.policy.limitsRate) }

  /// The size of the largest headers that haproxy must accept. It has one buffer size for all
  /// connections, so an Ingress can raise it only up to a limit.
  var headerBytes: Int64 {
    // nginx accepts 32 KiB, and a URL of 8 KiB, which an authentication request repeats 5 times.
    let standard: Int64 = usesExternalAuth ? 80 << 10 : 36 << 10
    let requested = settingsByIngress.values.map(\.policy.headerBytes).max() ?? 0
    return max(standard, min(requested, 128 << 10))
  }

  var trustedProxies: [IPRange] {
    Set(settingsByIngress.values.flatMap(\.policy.trustedProxies)).sorted()
  }
}

extension IngressProblem {
  static func alreadySetConflict(_ claim: String) -> IngressProblem {
    IngressProblem(
      .conflict, "an older Ingress or Gateway, or an earlier entry, already sets \(claim)")
  }
}
