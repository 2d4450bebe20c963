import Objects

/// How many pods that one spread constraint selects are in each of its domains.
struct SpreadCount {
  let term: SpreadTerm
  /// This is 1 if the constraint selects the pod itself, and 0 otherwise.
  let ownCount: Int64
  /// A node counts only if it has all these labels.
  private let keys: [String]
  private let demands: PodDemands
  private(set) var byDomain: [String: Int64] = [:]
  /// How many domains have each count.
  private var domainsByCount: [Int64: Int64] = [:]
  /// The count of the emptiest domain.
  private(set) var least: Int64 = 0

  /// Returns an empty count for each constraint of a pod.
  static func all(of terms: [SpreadTerm], for pod: PodSignature, _ nodes: [NodeState]) -> [Self] {
    let keys = Dictionary(grouping: terms, by: \.isRequired).mapValues { $0.map(\.topologyKey) }
    return terms.map { Self($0, keys: keys[$0.isRequired] ?? [], for: pod, nodes) }
  }

  /// Begins with empty domains: those of the nodes that could take the pod at all.
  private init(_ term: SpreadTerm, keys: [String], for pod: PodSignature, _ nodes: [NodeState]) {
    (self.term, self.keys, demands) = (term, keys, pod.demands)
    ownCount = term.selects(pod.cohort.labels) ? 1 : 0
    for place in nodes.indices {
      if let domain = domain(of: nodes[place]) { byDomain[domain] = 0 }
    }
    domainsByCount.count(0, by: Int64(byDomain.count))
  }

  mutating func count(on node: NodeState, by step: Int64) {
    guard let domain = domain(of: node), let before = byDomain[domain] else { return }
    byDomain[domain] = before + step
    domainsByCount.count(before, by: -1)
    domainsByCount.count(before + step, by: 1)
    least = Int64(byDomain.count) < term.minDomains ? 0 : domainsByCount.keys.min() ?? 0
  }

  private func domain(of node: NodeState) -> String? {
    guard keys.count == 1 || keys.allSatisfy({ node.domain($0) != nil }),
      term.ignoresNodeAffinity || demands.selects(node.meta),
      !term.honorsTaints
        || demands.untolerated(node.facts.taints, where: { $0 != .preferNoSchedule }) == nil
    else { return nil }
    return node.domain(term.topologyKey)
  }
}
