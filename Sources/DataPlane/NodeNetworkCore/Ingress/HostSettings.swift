import Base
import NetworkModel

/// The settings that belong to a host, and thus to all Ingresses that share it.
struct HostSettings: Equatable {
  /// The hosts whose paths match as in nginx: those that only have the rules of Ingresses with
  /// ingress-nginx's defaults.
  private(set) var nginxHosts: Set<String> = []
  /// The hosts for which `RouteFilter.httpsRedirect` applies by default.
  private(set) var tlsHosts: Set<String> = []
  /// The records whose `hostFilters` apply to each host, beginning with the oldest.
  private(set) var filterOwners: [String: [String]] = [:]
  /// The file with the CA certificates for the clients of each host or alias.
  private(set) var clientAuthorities: [String: String] = [:]
  private(set) var aliases: [String: Alias] = [:]
  private var hostsWithDefaultBackend: Set<String> = []

  struct Alias: Equatable {
    let host: String
    let owner: String
  }

  /// The inputs of a record's `hostFilters`. If several records of a host agree in
  /// all of them, their filters run once.
  private struct FilterContext: Hashable {
    let namespace: String
    let filters: [RouteFilter]
    let authorityFile: String?
    let forwarders: [IPRange]
  }

  typealias RankedRecords = [(key: String, value: IngressRecord)]

  /// `records` must begin with the oldest.
  init(
    _ records: RankedRecords,
    certificateStatuses: [IngressRecord.Certificate: RouteTable.CertificateStatus],
    faults: inout [String: [IngressProblem]]
  ) {
    var otherHosts: Set<String> = []
    for (_, record) in records {
      for route in record.routes where !route.isChallenge && route.listener?.isStandard != false {
        if record.policy.nginx == nil || route.blocksHost { otherHosts.insert(route.host) }
        if route.match == .rest, !route.isPlaceholder { hostsWithDefaultBackend.insert(route.host) }
      }
    }
    // The contexts are numbered, so that a long snippet is not hashed for each of its hosts.
    var contextIDs: [FilterContext: Int] = [:]
    var contextsByHost: [String: Set<Int>] = [:]
    var blockers: [String: String] = [:]
    for (name, record) in records {
      let policy = record.policy
      var authorityFile: String?
      if case .usable(let file)? = policy.clientAuthority.flatMap({ certificateStatuses[$0] }) {
        authorityFile = file
      }
      let context = FilterContext(
        namespace: IngressRecord.namespace(ofName: name), filters: policy.hostFilters,
        authorityFile: authorityFile, forwarders: policy.forwarders)
      let id = contextIDs[context] ?? contextIDs.count
      contextIDs[context] = id
      for host in record.ruleHosts {
        if policy.nginx?.hasTLS == true, !host.isEmpty { tlsHosts.insert(host) }
        if !policy.hostFilters.isEmpty, contextsByHost[host, default: []].insert(id).inserted {
          filterOwners[host, default: []].append(name)
        }
        if clientAuthorities[host] == nil { clientAuthorities[host] = authorityFile }
        let hasOtherAuthority = authorityFile != nil && clientAuthorities[host] != authorityFile
        if hasOtherAuthority {
          faults[name, default: []].append(.alreadySetConflict("the client CA for \(host)"))
        }
        guard policy.nginx != nil else { continue }
        if hasOtherAuthority || policy.hostFilters == [.respond(status: 503)] {
          blockers[host] = blockers[host] ?? name
        }
        if otherHosts.contains(host) {
          faults[name, default: []].append(.sharedWithOtherClass(host))
        } else {
          nginxHosts.insert(host)
        }
      }
    }
    for (name, record) in records where !blockers.isEmpty {
      let routes = record.routes.filter { !$0.isChallenge && $0.listener?.isStandard != false }
      for host in Set(routes.map(\.host)).sorted() {
        guard let blocker = blockers[host], blocker != name else { continue }
        faults[name, default: []].append(.blocked(host, by: blocker))
      }
    }
    addTLSHostsWithLogins(of: records)
    addAliases(of: records, faults: &faults)
  }

  /// Returns whether a placeholder route has no purpose on its host.
  func omitsPlaceholder(for host: String) -> Bool {
    !nginxHosts.contains(host) || hostsWithDefaultBackend.contains(host)
  }

  /// With Keelson's own defaults, only an Ingress with authentication has the redirect filter. The
  /// certificate of its host may come from another Ingress.
  private mutating func addTLSHostsWithLogins(of records: RankedRecords) {
    let certified = Set(records.flatMap { $0.value.certificates.flatMap(\.hosts) })
    for (_, record) in records
    where record.policy.nginx == nil
      && record.policy.filters.contains(where: { $0.name == "https_redirect" })
    {
      for host in record.ruleHosts where !host.isEmpty {
        let wildcard = host.split(atFirst: ".").map { "*.\($1)" } ?? host
        if certified.contains(host) || certified.contains(wildcard) { tlsHosts.insert(host) }
      }
    }
  }

  private mutating func addAliases(
    of records: RankedRecords, faults: inout [String: [IngressProblem]]
  ) {
    let ruleHosts = Set(records.flatMap(\.value.ruleHosts))
    for (name, record) in records {
      for (alias, host) in record.policy.aliases.sorted(by: <) where aliases[alias]?.host != host {
        guard !ruleHosts.contains(alias), aliases[alias] == nil else {
          let message = "the alias \(alias) is ignored, because another Ingress uses that name"
          faults[name, default: []].append(IngressProblem(.conflict, message))
          continue
        }
        aliases[alias] = Alias(host: host, owner: name)
        if !HostPatternSet.isPattern(alias) { clientAuthorities[alias] = clientAuthorities[host] }
      }
    }
  }
}

extension IngressRecord {
  /// The hosts of the routes, except those of ACME challenges, in alphabetical order.
  var ruleHosts: [String] { Set(routes.filter { !$0.isChallenge }.map(\.host)).sorted() }
}

extension IngressProblem {
  fileprivate static func blocked(_ host: String, by record: String) -> IngressProblem {
    let (_, namespace, name) = IngressRecord.owner(ofName: record)
    return IngressProblem(
      .conflict,
      "\(host.isEmpty ? "*" : host) returns 503 because of the server-snippet or auth-tls-secret "
        + "of ingress/\(name) in the namespace \(namespace)")
  }

  fileprivate static func sharedWithOtherClass(_ host: String) -> IngressProblem {
    IngressProblem(
      .conflict,
      "the paths of \(host.isEmpty ? "*" : host) do not match as in ingress-nginx, because it also "
        + "has a rule that is not of a class with the defaults of ingress-nginx")
  }
}
