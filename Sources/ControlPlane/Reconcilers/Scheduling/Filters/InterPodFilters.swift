import Objects

/// The filters that depend on the placement of other pods: PodTopologySpread and InterPodAffinity.
enum InterPodFilters {
  static func firstFailure(in topology: TopologyCounts, by node: NodeState) -> FilterFailure? {
    topology.isEmpty
      ? nil : podTopologySpreadFailure(topology, node) ?? interPodAffinityFailure(topology, node)
  }

  static func allFailures(in topology: TopologyCounts, by node: NodeState) -> [FilterFailure] {
    [podTopologySpreadFailure, interPodAffinityFailure].compactMap { $0(topology, node) }
  }

  private static func podTopologySpreadFailure(_ topology: TopologyCounts, _ node: NodeState)
    -> FilterFailure?
  {
    for spread in topology.spreads where spread.term.isRequired {
      guard let domain = node.topologyDomain(spread.term.topologyKey) else { return .spreadLabel }
      let skew = (spread.byDomain[domain] ?? 0) + spread.ownCount - spread.minimum
      if skew > spread.term.maxSkew { return .spread }
    }
    return nil
  }

  private static func interPodAffinityFailure(_ topology: TopologyCounts, _ node: NodeState)
    -> FilterFailure?
  {
    guard !topology.domainCounts.isEmpty || !topology.requiredAffinity.isEmpty else { return nil }
    func hasPodsInDomain(_ role: TopologyCounts.AffinityRelationKind, by key: String? = nil) -> Bool
    {
      topology.domainCounts.contains {
        $0.role == role && (key == nil || $0.topologyKey == key) && $0.podCount(at: node) > 0
      }
    }
    for term in topology.requiredAffinity {
      guard node.topologyDomain(term.topologyKey) != nil,
        hasPodsInDomain(.affinity, by: term.topologyKey) || topology.mayBeFirst
      else { return .podAffinity }
    }
    if hasPodsInDomain(.antiAffinity) { return .podAntiAffinity }
    return hasPodsInDomain(.existingAntiAffinity) ? .existingAntiAffinity : nil
  }
}
