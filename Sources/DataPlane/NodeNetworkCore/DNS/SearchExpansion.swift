import Base
import DNS

/// Decides when the server may walk a pod's search list in the pod's stead.
///
/// A pod that wants `api.example.com` first asks for `api.example.com.<namespace>.svc.<domain>`,
/// and then for three or more other names. The server can answer the first question with an alias
/// for the name at which that search would end. A question does not say that it begins a search,
/// and a wrong guess would send the pod to a stranger. So all of this must hold:
///
/// - No Service or endpoint could ever have the name. `db-0.app.<namespace>.svc.<domain>` may be
///   meant as it stands, and must not become `db-0.app` of the internet while its pod is away.
/// - The pod's own resolv.conf makes this name the first step of a search.
/// - The question is not a later step of a search that the pod has begun.
struct SearchExpansion {
  private let domain: DomainName
  private var laterSteps = ExpiringMap<Step, Void>(weightMax: stepsMax)

  private struct Step: Hashable {
    let client: IPAddress
    let name: DomainName
  }

  private static let stepsMax = 10_000
  private static let searchTimeMax = Duration.seconds(60)

  init(domain: DomainName) {
    self.domain = domain
  }

  /// Tells whether a question is worth a look at the client's resolv.conf.
  func mayApply(to question: Question) -> Bool {
    guard question.type == .a || question.type == .aaaa,
      let labels = question.name.relativeName(in: domain)?.labels
    else { return false }
    // The longest name with an address is <host>.<service>.<namespace>.svc.
    return labels.count > 4 && labels.last == "svc" && !labels[0].hasPrefix("_")
  }

  /// Lists the names that the client would try after `name`; none if that is not certain.
  mutating func steps(
    after name: DomainName, of client: IPAddress, resolver: ResolverConfiguration, at now: Instant
  ) -> [DomainName] {
    guard let first = resolver.searches.first.flatMap({ DomainName($0) }),
      first.relativeName(in: domain)?.labels.count == 2, let stem = name.relativeName(in: first)
    else { return [] }
    let steps =
      resolver.searches.dropFirst().compactMap { DomainName($0).flatMap(stem.appending) } + [stem]
    // In the namespace `br`, the second step for `www.shop.com.br` looks like the first one for
    // `www.shop.com`.
    for step in steps where step.relativeName(in: first) != nil {
      laterSteps.insert((), for: Step(client: client, name: step), until: now + Self.searchTimeMax)
    }
    // C libraries differ about steps that are no valid names.
    guard steps.count == resolver.searches.count, stem.labels.count <= resolver.dotsThreshold,
      laterSteps.entry(for: Step(client: client, name: name), at: now) == nil
    else { return [] }
    return steps
  }
}
