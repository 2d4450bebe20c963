import Objects

/// The number of pods that one spread constraint selects in each of its domains.
struct SpreadCount {
  let term: SpreadTerm
  /// 1 if the constraint selects the pod itself, otherwise 0.
  let ownCount: Int64
  /// A node counts only if it has all these labels.
  private let keys: [String]
  private let requirements: PodRequirements
  private(set) var byDomain: [String: Int64] = [:]
  /// The number of domains with each count.
  private var domainsByCount: [Int64: Int64] = [:]
  private(set) var minimum: Int64 = 0

  /// Returns an empty count for each constraint of a pod.
  static func all(of terms: [SpreadTerm], for pod: PodSignature, _ nodes: [NodeState]) -> [Self] {
    let keys = Dictionary(grouping: terms, by: \.isRequired).mapValues { $0.map(\.topologyKey) }
    return terms.map { Self($0, keys: keys[$0.isRequired] ?? [], for: pod, nodes) }
  }

  /// Starts with a count of 0 for the domain of each eligible node.
  private init(_ term: SpreadTerm, keys: [String], for pod: PodSignature, _ nodes: [NodeState]) {
    (self.term, self.keys, requirements) = (term, keys, pod.requirements)
    ownCount = term.selects(pod.podClass.labels) ? 1 : 0
    for index in nodes.indices {
      if let domain = domain(of: nodes[index]) { byDomain[domain] = 0 }
    }
    domainsByCount.count(0, by: Int64(byDomain.count))
  }

  mutating func count(on node: NodeState, by step: Int64) {
    guard let domain = domain(of: node), let before = byDomain[domain] else { return }
    byDomain[domain] = before + step
    domainsByCount.count(before, by: -1)
    domainsByCount.count(before + step, by: 1)
    minimum = Int64(byDomain.count) < term.minDomains ? 0 : domainsByCount.keys.min() ?? 0
  }

  private func domain(of node: NodeState) -> String? {
    guard keys.count == 1 || keys.allSatisfy({ node.domain($0) != nil }),
      term.ignoresNodeAffinity || requirements.selects(node.meta),
      !term.honorsTaints
        || requirements.firstUntolerated(node.info.taints, where: { $0 != .preferNoSchedule })
          == nil
    else { return nil }
    return node.domain(term.topologyKey)
  }
}
