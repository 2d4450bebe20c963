import Objects

/// Counts, for one pod, where the other pods are that it minds or that mind it. The filters and
/// scores InterPodAffinity and PodTopologySpread read this.
struct TopologyCounts {
  private let own: PodClass
  private let namespaceLabels: [String: [String: String]]
  private(set) var spreads: [SpreadCount] = []
  private(set) var domainCounts: [DomainCounts] = []

  /// What other pods in the same domain mean. A *domain* is the nodes that share a label's value.
  enum Role {
    /// They meet all the affinities that the pod requires.
    case affinity
    /// The pod must be apart from them.
    case antiAffinity
    /// They must be apart from the pod.
    case existingAntiAffinity
    /// They require to be near pods like this one.
    case existingAffinity
    /// Either side has a preference. This counts their weights.
    case preferred
  }

  struct DomainCounts {
    let role: Role
    let topologyKey: String
    var byDomain: [String: Int64] = [:]

    func count(at node: NodeState) -> Int64 {
      node.domain(topologyKey).flatMap { byDomain[$0] } ?? 0
    }
  }

  private typealias Relation = (role: Role, topologyKey: String, weight: Int64)

  /// Makes one that has counted nobody.
  init(of own: PodClass, namespaceLabels: [String: [String: String]]) {
    (self.own, self.namespaceLabels) = (own, namespaceLabels)
  }

  init(of signature: PodSignature, in snapshot: SchedulerSnapshot) {
    self.init(of: signature.podClass, namespaceLabels: snapshot.namespaceLabels)
    let terms = own.interPodTerms?.spread ?? []
    spreads = SpreadCount.all(of: terms, for: signature, snapshot.nodes)
    for podClass in snapshot.podClasses(relatedTo: own) {
      let (relations, spreading) = (relations(of: podClass), spreads(counting: podClass))
      guard !relations.isEmpty || !spreading.isEmpty else { continue }
      for (nodeIndex, pods) in snapshot.podClasses[podClass] ?? [:] {
        count(relations, spreading, on: snapshot.nodes[nodeIndex], by: pods)
      }
    }
  }

  /// No other pod matters.
  var isEmpty: Bool { own.interPodTerms == nil && domainCounts.isEmpty }

  var requiredAffinity: [PodTerm] { own.interPodTerms?.requiredAffinity ?? [] }

  /// Nobody meets the required affinities yet, but the pod itself does: it may be the first.
  var mayBeFirst: Bool {
    domainCounts.allSatisfy { $0.role != .affinity || $0.byDomain.isEmpty }
      && requiredAffinity.allSatisfy { selects($0, own) }
  }

  /// Tells whether a pod of that cohort, by coming or going, can change what a filter says.
  func isAffected(by podClass: PodClass) -> Bool {
    relations(of: podClass).contains { $0.role != .preferred && $0.role != .existingAffinity }
      || (own.interPodTerms?.spread ?? []).contains { $0.isRequired && counts(podClass, for: $0) }
  }

  /// Counts pods that come to a node, or with a negative step pods that leave it.
  mutating func count(_ podClass: PodClass, on node: NodeState, by step: Int64) {
    guard own.interPodTerms != nil || podClass.interPodTerms != nil else { return }
    count(relations(of: podClass), spreads(counting: podClass), on: node, by: step)
  }

  private mutating func count(
    _ relations: [Relation], _ spreading: [Int], on node: NodeState, by step: Int64
  ) {
    for index in spreading { spreads[index].count(on: node, by: step) }
    for (role, key, weight) in relations {
      guard let domain = node.domain(key) else { continue }
      let known = domainCounts.firstIndex { $0.role == role && $0.topologyKey == key }
      if known == nil { domainCounts.append(DomainCounts(role: role, topologyKey: key)) }
      domainCounts[known ?? domainCounts.count - 1].byDomain.count(domain, by: weight * step)
    }
  }

  private func relations(of other: PodClass) -> [Relation] {
    var found: [Relation] = []
    func add(_ role: Role, _ terms: [PodTerm]?, about pod: PodClass, weight: Int64 = 1) {
      for term in terms ?? [] where selects(term, pod) {
        found.append((role, term.topologyKey, weight))
      }
    }
    if other.state != .nominated, requiredAffinity.allSatisfy({ selects($0, other) }) {
      add(.affinity, requiredAffinity, about: other)
    }
    add(.antiAffinity, own.interPodTerms?.requiredAntiAffinity, about: other)
    add(.existingAntiAffinity, other.interPodTerms?.requiredAntiAffinity, about: own)
    add(.existingAffinity, other.interPodTerms?.requiredAffinity, about: own)
    for (holder, object) in [(own, other), (other, own)] {
      for preference in holder.interPodTerms?.preferences ?? [] {
        add(.preferred, [preference.term], about: object, weight: preference.weight)
      }
    }
    return found
  }

  private func spreads(counting podClass: PodClass) -> [Int] {
    spreads.indices.filter { counts(podClass, for: spreads[$0].term) }
  }

  private func counts(_ podClass: PodClass, for term: SpreadTerm) -> Bool {
    podClass.namespace == own.namespace && podClass.state != .terminating
      && term.selects(podClass.labels)
  }

  private func selects(_ term: PodTerm, _ pod: PodClass) -> Bool {
    term.selects(pod.labels, in: pod.namespace, withLabels: namespaceLabels[pod.namespace] ?? [:])
  }
}
