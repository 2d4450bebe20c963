import Objects

/// The number of pods that one spread constraint selects in each of its domains.
struct SpreadConstraintCounts {
  let term: TopologySpreadTerm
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
  static func makeEmptyCounts(
    of terms: [TopologySpreadTerm], for pod: PodSchedulingSignature, _ nodes: [NodeState]
  ) -> [Self] {
    let keys = Dictionary(grouping: terms, by: \.isRequired).mapValues { $0.map(\.topologyKey) }
    return terms.map { Self($0, keys: keys[$0.isRequired] ?? [], for: pod, nodes) }
  }

  /// Starts with a count of 0 for the domain of each eligible node.
  private init(
    _ term: TopologySpreadTerm, keys: [String], for pod: PodSchedulingSignature,
    _ nodes: [NodeState]
  ) {
    (self.term, self.keys, requirements) = (term, keys, pod.requirements)
    ownCount = term.selects(pod.podClass.labels) ? 1 : 0
    for index in nodes.indices {
      if let domain = eligibleDomain(of: nodes[index]) { byDomain[domain] = 0 }
    }
    domainsByCount.adjustCount(0, by: Int64(byDomain.count))
  }

  mutating func adjustCount(on node: NodeState, by step: Int64) {
    guard let domain = eligibleDomain(of: node), let before = byDomain[domain] else { return }
    byDomain[domain] = before + step
    domainsByCount.adjustCount(before, by: -1)
    domainsByCount.adjustCount(before + step, by: 1)
    minimum = Int64(byDomain.count) < term.minDomains ? 0 : domainsByCount.keys.min() ?? 0
  }

  private func eligibleDomain(of node: NodeState) -> String? {
    guard keys.count == 1 || keys.allSatisfy({ node.topologyDomain($0) != nil }),
      term.ignoresNodeAffinity || requirements.selects(node.meta),
      !term.honorsTaints
        || requirements.firstUntoleratedTaint(node.info.taints, where: { $0 != .preferNoSchedule })
          == nil
    else { return nil }
    return node.topologyDomain(term.topologyKey)
  }
}
