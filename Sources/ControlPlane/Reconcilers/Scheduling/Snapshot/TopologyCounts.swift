import Objects

/// For one pod, counts the related pods in each topology domain. The InterPodAffinity and
/// PodTopologySpread filters and scores read it.
struct TopologyCounts {
  private let own: PodEquivalenceClass
  private let namespaceLabels: [String: [String: String]]
  private(set) var spreads: [SpreadConstraintCounts] = []
  private(set) var domainCounts: [DomainCounts] = []

  /// How other pods in the same domain relate to this pod. A domain is the set of nodes that share
  /// a label value.
  enum AffinityRelationKind {
    /// Pods that match all required affinity terms of the pod being scheduled.
    case affinity
    /// Pods that match a required anti-affinity term of the pod being scheduled.
    case antiAffinity
    /// Pods with a required anti-affinity term that matches the pod being scheduled.
    case existingAntiAffinity
    /// Pods with a required affinity term that matches the pod being scheduled.
    case existingAffinity
    /// A preferred term of either pod matches. The count is the sum of the weights.
    case preferred
  }

  struct DomainCounts {
    let role: AffinityRelationKind
    let topologyKey: String
    var byDomain: [String: Int64] = [:]

    func podCount(at node: NodeState) -> Int64 {
      node.topologyDomain(topologyKey).flatMap { byDomain[$0] } ?? 0
    }
  }

  private typealias Relation = (role: AffinityRelationKind, topologyKey: String, weight: Int64)

  init(of own: PodEquivalenceClass, namespaceLabels: [String: [String: String]]) {
    (self.own, self.namespaceLabels) = (own, namespaceLabels)
  }

  init(of signature: PodSchedulingSignature, in snapshot: SchedulerSnapshot) {
    self.init(of: signature.podClass, namespaceLabels: snapshot.namespaceLabels)
    let terms = own.interPodTerms?.spread ?? []
    spreads = SpreadConstraintCounts.makeEmptyCounts(of: terms, for: signature, snapshot.nodes)
    for podClass in snapshot.podClasses(relatedTo: own) {
      let (relations, spreading) = (
        affinityRelations(of: podClass), spreadConstraintIndexes(counting: podClass)
      )
      guard !relations.isEmpty || !spreading.isEmpty else { continue }
      for (nodeIndex, pods) in snapshot.podClasses[podClass] ?? [:] {
        adjustCounts(relations, spreading, on: snapshot.nodes[nodeIndex], by: pods)
      }
    }
  }

  /// Whether no other pod affects this one.
  var isEmpty: Bool { own.interPodTerms == nil && domainCounts.isEmpty }

  var requiredAffinity: [ParsedPodAffinityTerm] { own.interPodTerms?.requiredAffinity ?? [] }

  /// Whether the pod may be placed as the first of its group: no existing pod matches its required
  /// affinity terms, but the pod itself does.
  var mayBeFirst: Bool {
    domainCounts.allSatisfy { $0.role != .affinity || $0.byDomain.isEmpty }
      && requiredAffinity.allSatisfy { selects($0, own) }
  }

  /// Returns whether adding or removing a pod of that class can change a filter's result.
  func isAffected(by podClass: PodEquivalenceClass) -> Bool {
    affinityRelations(of: podClass).contains {
      $0.role != .preferred && $0.role != .existingAffinity
    }
      || (own.interPodTerms?.spread ?? []).contains {
        $0.isRequired && isCounted(podClass, for: $0)
      }
  }

  /// Counts pods that are added to a node, or removed if `step` is negative.
  mutating func adjustCounts(_ podClass: PodEquivalenceClass, on node: NodeState, by step: Int64) {
    guard own.interPodTerms != nil || podClass.interPodTerms != nil else { return }
    adjustCounts(
      affinityRelations(of: podClass), spreadConstraintIndexes(counting: podClass), on: node,
      by: step)
  }

  private mutating func adjustCounts(
    _ relations: [Relation], _ spreading: [Int], on node: NodeState, by step: Int64
  ) {
    for index in spreading { spreads[index].adjustCount(on: node, by: step) }
    for (role, key, weight) in relations {
      guard let domain = node.topologyDomain(key) else { continue }
      let known = domainCounts.firstIndex { $0.role == role && $0.topologyKey == key }
      if known == nil { domainCounts.append(DomainCounts(role: role, topologyKey: key)) }
      domainCounts[known ?? domainCounts.count - 1].byDomain.adjustCount(domain, by: weight * step)
    }
  }

  private func affinityRelations(of other: PodEquivalenceClass) -> [Relation] {
    var found: [Relation] = []
    func addRelations(
      _ role: AffinityRelationKind, _ terms: [ParsedPodAffinityTerm]?,
      about pod: PodEquivalenceClass,
      weight: Int64 = 1
    ) {
      for term in terms ?? [] where selects(term, pod) {
        found.append((role, term.topologyKey, weight))
      }
    }
    if other.state != .nominated, requiredAffinity.allSatisfy({ selects($0, other) }) {
      addRelations(.affinity, requiredAffinity, about: other)
    }
    addRelations(.antiAffinity, own.interPodTerms?.requiredAntiAffinity, about: other)
    addRelations(.existingAntiAffinity, other.interPodTerms?.requiredAntiAffinity, about: own)
    addRelations(.existingAffinity, other.interPodTerms?.requiredAffinity, about: own)
    for (holder, object) in [(own, other), (other, own)] {
      for preference in holder.interPodTerms?.preferences ?? [] {
        addRelations(.preferred, [preference.term], about: object, weight: preference.weight)
      }
    }
    return found
  }

  private func spreadConstraintIndexes(counting podClass: PodEquivalenceClass) -> [Int] {
    spreads.indices.filter { isCounted(podClass, for: spreads[$0].term) }
  }

  private func isCounted(_ podClass: PodEquivalenceClass, for term: TopologySpreadTerm) -> Bool {
    podClass.namespace == own.namespace && podClass.state != .terminating
      && term.selects(podClass.labels)
  }

  private func selects(_ term: ParsedPodAffinityTerm, _ pod: PodEquivalenceClass) -> Bool {
    term.selects(pod.labels, in: pod.namespace, withLabels: namespaceLabels[pod.namespace] ?? [:])
  }
}
