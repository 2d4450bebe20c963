import Objects

/// Where other pods are, against what a pod and they require: PodTopologySpread and
/// InterPodAffinity.
enum NeighbourFilters {
  /// The first filter that refuses; nil where the node may do.
  static func refusal(in around: Neighbourhood, by node: NodeState) -> Refusal? {
    around.isEmpty ? nil : podTopologySpread(around, node) ?? interPodAffinity(around, node)
  }

  static func allRefusals(in around: Neighbourhood, by node: NodeState) -> [Refusal] {
    [podTopologySpread, interPodAffinity].compactMap { $0(around, node) }
  }

  private static func podTopologySpread(_ around: Neighbourhood, _ node: NodeState) -> Refusal? {
    for spread in around.spreads where spread.term.isRequired {
      guard let domain = node.domain(spread.term.topologyKey) else { return .spreadLabel }
      let skew = (spread.byDomain[domain] ?? 0) + spread.ownCount - spread.least
      if skew > spread.term.maxSkew { return .spread }
    }
    return nil
  }

  private static func interPodAffinity(_ around: Neighbourhood, _ node: NodeState) -> Refusal? {
    guard !around.tallies.isEmpty || !around.requiredNear.isEmpty else { return nil }
    func has(_ role: Neighbourhood.Role, by key: String? = nil) -> Bool {
      around.tallies.contains {
        $0.role == role && (key == nil || $0.topologyKey == key) && $0.count(at: node) > 0
      }
    }
    for term in around.requiredNear {
      guard node.domain(term.topologyKey) != nil,
        has(.near, by: term.topologyKey) || around.mayBeFirst
      else { return .podAffinity }
    }
    if has(.apart) { return .podAntiAffinity }
    return has(.repelling) ? .existingAntiAffinity : nil
  }
}
