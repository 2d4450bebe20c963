import Base
import NetworkModel
import Objects

/// The hosts whose TLS connections go unchanged to a backend.
///
/// Such a connection avoids all other rules of its host. A record therefore gets no connections if
/// one of those rules restricts access to its backend, or if an older record has a claim to them.
struct PassthroughHosts: Equatable {
  private(set) var backends: [String: IngressRoute.Backend] = [:]
  /// The hosts for which the rules of each record return 503, because passthrough is refused.
  private(set) var refusedHosts: [String: Set<String>] = [:]

  /// The rules that one record has for HTTPS requests to one host.
  private struct HostUser {
    let name: String
    /// Whether the record restricts the requests for all rules of the host.
    let restrictsHost: Bool
    /// The namespaces of the restricted rules and of their Services. The Services of any other
    /// namespace are not protected by these rules.
    var restrictedNamespaces: Set<String> = []
    var hasRoot = false
  }

  /// `records` must begin with the oldest.
  init(_ records: HostSettings.RankedRecords, faults: inout [String: [IngressProblem]]) {
    let requests = records.flatMap { name, record in
      record.passthroughBackends.sorted { $0.key < $1.key }.map { (name, $0.key, $0.value) }
    }
    guard !requests.isEmpty else { return }
    let users = Self.usersByHost(in: records)
    for (name, host, backend) in requests {
      let others = users[host] ?? []
      let namespace = IngressRecord.namespace(ofName: name)
      let older = others.lazy.prefix { $0.name != name }.first {
        $0.hasRoot || IngressRecord.namespace(ofName: $0.name) != namespace
      }
      func isBypassed(_ user: HostUser) -> Bool {
        user.restrictsHost
          || !user.restrictedNamespaces.isDisjoint(with: [namespace, backend.service.namespace])
      }
      let refusal: String? =
        older.map { "the older \(Self.title(of: $0.name)) also uses that host" }
        ?? others.first(where: isBypassed).map {
          "it would bypass a rule of \(Self.title(of: $0.name)) that is restricted or returns 503"
        }
      if let refusal {
        refusedHosts[name, default: []].insert(host)
        let message =
          "ssl-passthrough is refused, and the rules for \(host) are not served, because \(refusal)"
        faults[name, default: []].append(IngressProblem(.conflict, message))
        continue
      }
      backends[host] = backend
      let message =
        "HTTPS requests for \(host) do not reach these rules, because \(Self.title(of: name)) has "
        + "ssl-passthrough"
      for other in others where other.name != name {
        faults[other.name, default: []].append(IngressProblem(.conflict, message))
      }
    }
  }

  /// Returns the records that have rules for each host on the HTTPS port, from the oldest.
  private static func usersByHost(in records: HostSettings.RankedRecords) -> [String: [HostUser]] {
    var users: [String: [HostUser]] = [:]
    for (name, record) in records {
      let restrictsHost = record.policy.hostFilters.contains(where: \.restrictsAccess)
      let isRestricted = record.policy.restrictsAccess
      let namespace = IngressRecord.namespace(ofName: name)
      var own: [String: HostUser] = [:]
      for route in record.routes where !route.isChallenge {
        if let listener = route.listener,
          !listener.usesTLS || !listener.isStandard && listener.port != record.ports.https
        {
          continue
        }
        var user = own[route.host] ?? HostUser(name: name, restrictsHost: restrictsHost)
        if route.match.path == "/" { user.hasRoot = true }
        // A rule without a backend may stand for a restriction that Keelson cannot enforce.
        if !route.isPlaceholder, !isForACMESolver(route),
          isRestricted || route.isBlocked(under: record.policy)
            || route.filters.contains(where: \.restrictsAccess)
        {
          user.restrictedNamespaces.formUnion([namespace] + route.backends.map(\.service.namespace))
        }
        own[route.host] = user
      }
      for (host, user) in own { users[host, default: []].append(user) }
    }
    return users
  }

  /// Returns whether a rule is for an ACME challenge. The Ingress that cert-manager creates for one
  /// has source ranges, and outlives its Service.
  private static func isForACMESolver(_ route: IngressRoute) -> Bool {
    if case .pattern = route.match { return false }
    return route.match.path?.hasPrefix(bytes: "/.well-known/acme-challenge/") == true
  }

  private static func title(of record: String) -> String {
    let (kind, namespace, name) = IngressRecord.owner(ofName: record)
    return "\(kind)/\(name) in the namespace \(namespace)"
  }
}
