import Base
import DNS

/// Decides when the server may expand a pod's search list on the pod's behalf.
///
/// To resolve `api.example.com`, a pod first queries `api.example.com.<namespace>.svc.<domain>`,
/// and then three or more other names. The server can answer the first query with an alias for the
/// name at which the search would end. A query does not indicate that it starts a search, and a
/// wrong guess would send the pod to an unrelated host. All of these conditions must therefore
/// hold:
///
/// - No Service or endpoint could have the name. `db-0.app.<namespace>.svc.<domain>` may be a fully
///   qualified name, and must not resolve to the external `db-0.app` while its pod is down.
/// - The pod's own resolv.conf makes this name the first step of a search.
/// - The query is not a later step of a search that the pod has already started.
struct SearchDomainExpander {
  private let domain: DomainName
  private var laterSteps = ExpiringMap<SearchStep, Void>(weightMax: stepsMax)

  private struct SearchStep: Hashable {
    let client: IPAddress
    let name: DomainName
  }

  private static let stepsMax = 10_000
  private static let searchTimeMax = Duration.seconds(60)

  init(domain: DomainName) {
    self.domain = domain
  }

  /// Returns whether a question might start a search, so that the client's resolv.conf must be
  /// read.
  func mayApplySearchDomains(to question: Question) -> Bool {
    guard question.type == .a || question.type == .aaaa,
      let labels = question.name.relativeName(in: domain)?.labels
    else { return false }
    // The longest name with an address is <host>.<service>.<namespace>.svc.
    return labels.count > 4 && labels.last == "svc" && !labels[0].hasPrefix("_")
  }

  /// Returns the names that the client would try after `name`, or an empty list if that is
  /// uncertain.
  mutating func remainingSearchNames(
    after name: DomainName, of client: IPAddress, resolver: ResolverConfiguration, at now: Instant
  ) -> [DomainName] {
    guard let first = resolver.searches.first.flatMap({ DomainName($0) }),
      first.relativeName(in: domain)?.labels.count == 2, let stem = name.relativeName(in: first)
    else { return [] }
    let steps =
      resolver.searches.dropFirst().compactMap { DomainName($0).flatMap(stem.appending) } + [stem]
    // Remember the later steps, so that they are not mistaken for a new search. For example, in the
    // namespace `br`, the second step for `www.shop.com.br` looks like the first one for
    // `www.shop.com`.
    for step in steps where step.relativeName(in: first) != nil {
      laterSteps.insert(
        (), for: SearchStep(client: client, name: step), until: now + Self.searchTimeMax)
    }
    // Do not expand a search list that has an invalid name, because C libraries differ in how they
    // handle one.
    guard steps.count == resolver.searches.count, stem.labels.count <= resolver.dotsThreshold,
      laterSteps.entry(for: SearchStep(client: client, name: name), at: now) == nil
    else { return [] }
    return steps
  }
}
