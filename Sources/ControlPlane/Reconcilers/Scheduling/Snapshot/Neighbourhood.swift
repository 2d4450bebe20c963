import Objects

/// Counts, for one pod, where the other pods are that it minds or that mind it. The filters and
/// scores InterPodAffinity and PodTopologySpread read this.
struct Neighbourhood {
  private let own: Cohort
  private let namespaceLabels: [String: [String: String]]
  private(set) var spreads: [SpreadCount] = []
  private(set) var tallies: [Tally] = []

  /// What other pods in the same domain mean. A *domain* is the nodes that share a label's value.
  enum Role {
    /// They meet all the affinities that the pod requires.
    case near
    /// The pod must be apart from them.
    case apart
    /// They must be apart from the pod.
    case repelling
    /// They require to be near pods like this one.
    case attached
    /// Either side has a preference. This counts their weights.
    case preferred
  }

  struct Tally {
    let role: Role
    let topologyKey: String
    var byDomain: [String: Int64] = [:]

    func count(at node: NodeState) -> Int64 {
      node.domain(topologyKey).flatMap { byDomain[$0] } ?? 0
    }
  }

  private typealias Bearing = (role: Role, topologyKey: String, weight: Int64)

  /// Makes one that has counted nobody.
  init(of own: Cohort, namespaceLabels: [String: [String: String]]) {
    (self.own, self.namespaceLabels) = (own, namespaceLabels)
  }

  init(of applicant: PodSignature, in snapshot: ClusterSnapshot) {
    self.init(of: applicant.cohort, namespaceLabels: snapshot.namespaceLabels)
    let terms = own.neighbours?.spread ?? []
    spreads = SpreadCount.all(of: terms, for: applicant, snapshot.nodes)
    for cohort in snapshot.cohorts(near: own) {
      let (bearings, spreading) = (bearings(of: cohort), spreads(counting: cohort))
      guard !bearings.isEmpty || !spreading.isEmpty else { continue }
      for (place, pods) in snapshot.cohorts[cohort] ?? [:] {
        count(bearings, spreading, on: snapshot.nodes[place], by: pods)
      }
    }
  }

  /// No other pod matters.
  var isEmpty: Bool { own.neighbours == nil && tallies.isEmpty }

  var requiredNear: [PodTerm] { own.neighbours?.near ?? [] }

  /// Nobody meets the required affinities yet, but the pod itself does: it may be the first.
  var mayBeFirst: Bool {
    tallies.allSatisfy { $0.role != .near || $0.byDomain.isEmpty }
      && requiredNear.allSatisfy { selects($0, own) }
  }

  /// Tells whether a pod of that cohort, by coming or going, can change what a filter says.
  func isBound(by cohort: Cohort) -> Bool {
    bearings(of: cohort).contains { $0.role != .preferred && $0.role != .attached }
      || (own.neighbours?.spread ?? []).contains { $0.isRequired && counts(cohort, for: $0) }
  }

  /// Counts pods that come to a node, or with a negative step pods that leave it.
  mutating func count(_ cohort: Cohort, on node: NodeState, by step: Int64) {
    guard own.neighbours != nil || cohort.neighbours != nil else { return }
    count(bearings(of: cohort), spreads(counting: cohort), on: node, by: step)
  }

  private mutating func count(
    _ bearings: [Bearing], _ spreading: [Int], on node: NodeState, by step: Int64
  ) {
    for index in spreading { spreads[index].count(on: node, by: step) }
    for (role, key, weight) in bearings {
      guard let domain = node.domain(key) else { continue }
      let known = tallies.firstIndex { $0.role == role && $0.topologyKey == key }
      if known == nil { tallies.append(Tally(role: role, topologyKey: key)) }
      tallies[known ?? tallies.count - 1].byDomain.count(domain, by: weight * step)
    }
  }

  private func bearings(of other: Cohort) -> [Bearing] {
    var found: [Bearing] = []
    func note(_ role: Role, _ terms: [PodTerm]?, about pod: Cohort, weight: Int64 = 1) {
      for term in terms ?? [] where selects(term, pod) {
        found.append((role, term.topologyKey, weight))
      }
    }
    if other.standing != .nominated, requiredNear.allSatisfy({ selects($0, other) }) {
      note(.near, requiredNear, about: other)
    }
    note(.apart, own.neighbours?.apart, about: other)
    note(.repelling, other.neighbours?.apart, about: own)
    note(.attached, other.neighbours?.near, about: own)
    for (holder, object) in [(own, other), (other, own)] {
      for preference in holder.neighbours?.preferences ?? [] {
        note(.preferred, [preference.term], about: object, weight: preference.weight)
      }
    }
    return found
  }

  private func spreads(counting cohort: Cohort) -> [Int] {
    spreads.indices.filter { counts(cohort, for: spreads[$0].term) }
  }

  private func counts(_ cohort: Cohort, for term: SpreadTerm) -> Bool {
    cohort.namespace == own.namespace && cohort.standing != .leaving && term.selects(cohort.labels)
  }

  private func selects(_ term: PodTerm, _ pod: Cohort) -> Bool {
    term.selects(pod.labels, in: pod.namespace, labelled: namespaceLabels[pod.namespace] ?? [:])
  }
}
