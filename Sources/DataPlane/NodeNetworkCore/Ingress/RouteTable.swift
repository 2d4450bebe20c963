import Base
public import NetworkModel
import Objects

/// The merged records of one node. haproxy is reloaded only when this value changes.
public struct RouteTable: Equatable, Sendable {
  let ports: IngressRecord.Ports
  private(set) var owners: [String: Owner] = [:]
  /// The routes, in their order of precedence within a host.
  private(set) var entries: [Entry] = []
  /// The name of each host's certificate file.
  private(set) var certificates: [String: String] = [:]
  private var backendFiles: [IngressRecord.Certificate: String] = [:]
  /// The listeners besides the node's own two, with the records that use them.
  private var additionalListeners: [IngressListener: [String]] = [:]

  /// The settings of the record that a route belongs to.
  struct Owner: Equatable {
    let policy: IngressPolicy
    let redirectsToHTTPS: Bool
  }

  struct Entry: Equatable {
    let owner: String
    var route: IngressRoute
  }

  /// The result of checking a certificate and its key.
  public enum Verdict: Equatable, Sendable {
    case usable(file: String)
    case refused(reason: String)
  }

  /// Merges the records, and adds to `faults` whatever it has to leave out.
  public init(
    _ records: [String: IngressRecord], verdicts: [IngressRecord.Certificate: Verdict],
    faults: inout [String: [IngressFault]]
  ) {
    let ranked = records.sorted { ($0.value.seniority, $0.key) < ($1.value.seniority, $1.key) }
    ports = ranked.first?.value.ports ?? IngressRecord.Ports()
    var claims: [String: Entry] = [:]
    for (name, record) in ranked {
      owners[name] = Owner(policy: record.policy, redirectsToHTTPS: record.redirectsToHTTPS)
      var found = record.policy.upstream.certificates.flatMap { add($0, verdicts[$0]) }
      let canConnect = found.isEmpty
      for listener in record.listeners { found += add(listener, of: name) }
      for var route in record.routes {
        if !canConnect { route.targets = [] }
        found += add(Entry(owner: name, route: route), claims: &claims)
      }
      for each in record.certificates { found += add(each, verdicts[each]) }
      if !found.isEmpty { faults[name] = found }
    }
    // The oldest default backend also serves other hosts, after any that is meant for every host.
    if var oldest = entries.first(where: { $0.route.match == .rest }) {
      oldest.route.host = ""
      entries.append(oldest)
    }
    let ranks = entries.enumerated().map { $1.route.precedence + [-$0] }
    entries = entries.indices.sorted { ranks[$1].lexicographicallyPrecedes(ranks[$0]) }.map {
      entries[$0]
    }
  }

  private mutating func add(_ entry: Entry, claims: inout [String: Entry]) -> [IngressFault] {
    // Gateway API allows overlapping routes, and defines their precedence.
    if entry.route.listener == nil, !entry.route.isChallenge {
      let key = entry.route.host + entry.route.key
      if let first = claims[key] {
        let isSame =
          first.route.targets == entry.route.targets
          && first.route.filters == entry.route.filters
          && owners[first.owner] == owners[entry.owner]
        return isSame ? [] : [.lost(entry.route.title)]
      }
      claims[key] = entry
    }
    entries.append(entry)
    return []
  }

  private mutating func add(_ certificate: IngressRecord.Certificate, _ verdict: Verdict?)
    -> [IngressFault]
  {
    switch verdict {
    case nil: preconditionFailure("every certificate has a verdict")
    case .refused(let reason):
      return [IngressFault(.badCertificate, "secret/\(certificate.secret) is unusable: \(reason)")]
    case .usable(let file):
      if certificate.hosts.isEmpty { backendFiles[certificate] = file }
      for host in certificate.hosts where certificates[host] == nil && certificate.key != nil {
        certificates[host] = file
      }
      return certificate.hosts.filter { certificates[$0] != file }
        .map { .lost("the certificate for \($0.isEmpty ? "*" : $0)") }
    }
  }

  // MARK: - Listeners

  private var ownListeners: [IngressListener] {
    [
      IngressListener(port: ports.http, usesTLS: false),
      IngressListener(port: ports.https, usesTLS: true),
    ]
  }

  var listeners: [IngressListener] {
    ownListeners + additionalListeners.keys.sorted { $0.port < $1.port }
  }

  /// Returns a listener's name in haproxy. Ports 80 and 443 stand for the node's own ports.
  func name(of listener: IngressListener) -> String {
    listener.isStandard || ownListeners.contains(listener) ? listener.scheme : "\(listener)"
  }

  private mutating func add(_ listener: IngressListener, of record: String) -> [IngressFault] {
    guard name(of: listener) != listener.scheme else { return [] }
    let other = IngressListener(port: listener.port, usesTLS: !listener.usesTLS)
    guard additionalListeners[other] == nil, !ownListeners.contains(other) else {
      return [
        IngressFault(.portUnavailable, "port \(listener.port) already serves \(other.scheme)")
      ]
    }
    additionalListeners[listener, default: []].append(record)
    return []
  }

  /// Removes the Gateway listener that haproxy could not bind. Returns false if `alert` names none.
  public mutating func removeListener(namedIn alert: String, faults: inout [String: [IngressFault]])
    -> Bool
  {
    guard let (_, address) = alert.split(atLast: "["), alert.contains(bytes: "cannot bind socket"),
      let listener = additionalListeners.keys.first(where: {
        address.contains(bytes: ":\($0.port)]")
      })
    else { return false }
    let fault = IngressFault(.portUnavailable, "port \(listener.port) is in use by another program")
    for record in additionalListeners.removeValue(forKey: listener) ?? [] {
      faults[record, default: []].insert(fault, at: 0)
    }
    return true
  }

  // MARK: - Backends and settings

  public var backends: Set<IngressRoute.Backend> {
    Set(
      entries.flatMap(\.route.targets).compactMap(\.backend)
        + owners.values.compactMap(\.policy.authBackend))
  }

  public func servers(of backend: IngressRoute.Backend) -> ServerList {
    let settings =
      owners["\(backend.service.namespace).\(backend.owner)"]?.policy.upstream ?? .init()
    return ServerList(
      backend: backend, settings: settings,
      authorityFile: settings.authority.flatMap { backendFiles[$0] },
      clientFile: settings.client.flatMap { backendFiles[$0] })
  }

  public var logsAccess: Bool { owners.values.contains(where: \.policy.logsAccess) }

  var usesExternalAuth: Bool { owners.values.contains(where: \.policy.usesExternalAuth) }

  var trustedProxies: [IPRange] { Set(owners.values.flatMap(\.policy.trustedProxies)).sorted() }

  var passwordHashes: [String] {
    Set(owners.values.flatMap(\.policy.users.values).filter { $0.cost > 0 }.map(\.text)).sorted()
  }
}

extension IngressFault {
  fileprivate static func lost(_ claim: String) -> IngressFault {
    IngressFault(
      .conflict, "an older Ingress or Gateway, or an earlier entry, already sets \(claim)")
  }
}
