import Objects

/// The filters that depend on the placement of other pods: PodTopologySpread and InterPodAffinity.
enum InterPodFilters {
  static func failure(in topology: TopologyCounts, by node: NodeState) -> FilterFailure? {
    topology.isEmpty ? nil : podTopologySpread(topology, node) ?? interPodAffinity(topology, node)
  }

  static func allFailures(in topology: TopologyCounts, by node: NodeState) -> [FilterFailure] {
    [podTopologySpread, interPodAffinity].compactMap { $0(topology, node) }
  }

  private static func podTopologySpread(_ topology: TopologyCounts, _ node: NodeState)
    -> FilterFailure?
  {
    for spread in topology.spreads where spread.term.isRequired {
      guard let domain = node.domain(spread.term.topologyKey) else { return .spreadLabel }
      let skew = (spread.byDomain[domain] ?? 0) + spread.ownCount - spread.minimum
      if skew > spread.term.maxSkew { return .spread }
    }
    return nil
  }

  private static func interPodAffinity(_ topology: TopologyCounts, _ node: NodeState)
    -> FilterFailure?
  {
    guard !topology.domainCounts.isEmpty || !topology.requiredAffinity.isEmpty else { return nil }
    func has(_ role: TopologyCounts.Role, by key: String? = nil) -> Bool {
      topology.domainCounts.contains {
        $0.role == role && (key == nil || $0.topologyKey == key) && $0.count(at: node) > 0
      }
    }
    for term in topology.requiredAffinity {
      guard node.domain(term.topologyKey) != nil,
        has(.affinity, by: term.topologyKey) || topology.mayBeFirst
      else { return .podAffinity }
    }
    if has(.antiAffinity) { return .podAntiAffinity }
    return has(.existingAntiAffinity) ? .existingAntiAffinity : nil
  }
}
