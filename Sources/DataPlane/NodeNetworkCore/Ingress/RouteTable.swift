import Base
public import NetworkModel
import Objects

/// The merged Ingress records of one node. haproxy is reloaded only when this value changes.
public struct RouteTable: Equatable, Sendable {
  let ports: IngressRecord.ListenPorts
  private(set) var settingsByIngress: [String: PerIngressSettings] = [:]
  /// The routes, in their order of precedence within a host.
  private(set) var entries: [RouteEntry] = []
  /// The nginx-style locations of the hosts that have an access-restricted or blocked rule.
  private(set) var locations: [NginxLocation] = []
  private(set) var certificates: [String: String] = [:]
  private var backendFiles: [IngressRecord.Certificate: String] = [:]
  /// The listeners in addition to the node's default HTTP and HTTPS ones, with the records that use
  /// them.
  private var additionalListeners: [IngressListener: [String]] = [:]

  struct PerIngressSettings: Equatable {
    let policy: IngressPolicy
    let redirectsToHTTPS: Bool
  }

  struct RouteEntry: Equatable {
    let owner: String
    var route: IngressRoute
    /// Whether the route's requests fail, because it has no backend and no response of its own.
    let isBlocked: Bool

    init(_ route: IngressRoute, of owner: String, policy: IngressPolicy) {
      (self.owner, self.route) = (owner, route)
      isBlocked =
        route.targets.allSatisfy { $0.backend == nil }
        && !(policy.filters + route.filters).contains(where: \.alwaysResponds)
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
    let ranked = records.sorted {
      ($0.value.createRevision, $0.key) < ($1.value.createRevision, $1.key)
    }
    ports = ranked.first?.value.ports ?? IngressRecord.ListenPorts()
    var claims: [RouteMatchKey: RouteEntry] = [:]
    var ingressRules: [String: [RouteEntry]] = [:]
    var certificateScopes: [String: HostPatternSet] = [:]
    for (name, record) in ranked {
      settingsByIngress[name] = PerIngressSettings(
        policy: record.policy, redirectsToHTTPS: record.redirectsToHTTPS)
      var found = record.policy.upstream.certificates.flatMap {
        addCertificate($0, certificateStatuses[$0])
      }
      let canConnect = found.isEmpty
      for listener in record.listeners { found += addListener(listener, of: name) }
      for var route in record.routes {
        if !canConnect { route.targets = [] }
        let entry = RouteEntry(route, of: name, policy: record.policy)
        if route.listener == nil, !route.isChallenge {
          ingressRules[route.host, default: []].append(entry)
        }
        found += addRoute(entry, claims: &claims)
      }
      for certificate in record.certificates {
        let unclaimed = certificate.hosts.filter { certificates[$0] == nil }
        found += addCertificate(certificate, certificateStatuses[certificate])
        for host in unclaimed { certificateScopes[host] = record.policy.hostPatterns }
      }
      if !found.isEmpty { faults[name] = found }
    }
    for (_, rules) in ingressRules.sorted(by: { $0.key < $1.key })
    where rules.contains(where: {
      $0.isBlocked || settingsByIngress[$0.owner]?.policy.restrictsAccess == true
    }
    ) {
      locations += NginxLocation.locations(of: rules)
    }
    overrideCertificatesOfReservedHosts(within: certificateScopes)
    // The oldest default backend also serves all other hosts, with a lower precedence than any
    // default backend that specifies no host.
    if var oldest = entries.first(where: { $0.route.match == .rest }) {
      oldest.route.host = ""
      entries.append(oldest)
    }
    let ranks = entries.enumerated().map { $1.route.precedence + [-$0] }
    entries = entries.indices.sorted { ranks[$1].lexicographicallyPrecedes(ranks[$0]) }.map {
      entries[$0]
    }
  }

  private mutating func addRoute(_ entry: RouteEntry, claims: inout [RouteMatchKey: RouteEntry])
    -> [IngressProblem]
  {
    let route = entry.route
    let claim = RouteMatchKey(
      host: route.host, key: route.key, listener: route.listener.map(name),
      conditions: Set(route.conditions))
    guard !route.isChallenge, !route.blocksHost, let first = claims[claim] else {
      if !route.isChallenge { claims[claim] = claims[claim] ?? entry }
      entries.append(entry)
      return []
    }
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

  /// Selects another certificate for each host name that is reserved for one namespace, but would
  /// otherwise get the wildcard or default certificate of another namespace.
  private mutating func overrideCertificatesOfReservedHosts(within scopes: [String: HostPatternSet])
  {
    let reserved = Set(scopes.values).flatMap(\.entries.keys)
    guard !reserved.isEmpty else { return }
    let claimed = certificates
    for host in Set(reserved + entries.map(\.route.host)) where claimed[host] == nil {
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
    Set(
      entries.flatMap(\.route.targets).compactMap(\.backend)
        + settingsByIngress.values.compactMap(\.policy.authBackend))
  }

  public func servers(of backend: IngressRoute.Backend) -> HAProxyServerList {
    let settings =
      settingsByIngress["\(backend.service.namespace).\(backend.owner)"]?.policy.upstream ?? .init()
    return HAProxyServerList(
      backend: backend, settings: settings,
      authorityFile: settings.authority.flatMap { backendFiles[$0] },
      clientFile: settings.client.flatMap { backendFiles[$0] })
  }

  public var logsAccess: Bool { settingsByIngress.values.contains(where: \.policy.logsAccess) }

  var usesExternalAuth: Bool { settingsByIngress.values.contains(where: \.policy.usesExternalAuth) }

  var trustedProxies: [IPRange] {
    Set(settingsByIngress.values.flatMap(\.policy.trustedProxies)).sorted()
  }
}

extension IngressProblem {
  fileprivate static func alreadySetConflict(_ claim: String) -> IngressProblem {
    IngressProblem(
      .conflict, "an older Ingress or Gateway, or an earlier entry, already sets \(claim)")
  }
}
