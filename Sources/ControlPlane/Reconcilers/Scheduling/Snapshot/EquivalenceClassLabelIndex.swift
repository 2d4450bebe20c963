import Objects

/// An index of pod classes by their labels and by the labels that their affinities select. Without
/// it, scheduling a pod with an affinity would test every application in the cluster.
struct EquivalenceClassLabelIndex {
  private struct Label: Hashable {
    let name: String
    let value: String
  }

  private typealias Requirements = [(key: String, values: [String])]

  private var byLabel: [Label: Set<PodEquivalenceClass>] = [:]
  /// Each term is stored under one label that it requires: the one with the fewest entries so far.
  /// A term that requires no single value is stored under nil.
  private var bySelectedLabel: [Label?: Set<PodEquivalenceClass>] = [:]

  mutating func insert(_ podClass: PodEquivalenceClass) {
    for label in Self.labels(of: podClass) { byLabel[label, default: []].insert(podClass) }
    for term in podClass.interPodTerms?.terms ?? [] {
      let label = Self.labels(requiredBy: term).min {
        bySelectedLabel[$0]?.count ?? 0 < bySelectedLabel[$1]?.count ?? 0
      }
      bySelectedLabel[label, default: []].insert(podClass)
    }
  }

  mutating func remove(_ podClass: PodEquivalenceClass) {
    for label in Self.labels(of: podClass) { Self.remove(podClass, from: &byLabel, at: label) }
    for term in podClass.interPodTerms?.terms ?? [] {
      for label in Self.labels(requiredBy: term) + [nil] {
        Self.remove(podClass, from: &bySelectedLabel, at: label)
      }
    }
  }

  /// Returns a superset of the classes that have an affinity relation to or from `podClass`.
  /// Returns nil if one of its terms requires no label value, and so may select any class.
  func possiblyRelatedClasses(for podClass: PodEquivalenceClass) -> Set<PodEquivalenceClass>? {
    var found = bySelectedLabel[nil] ?? []
    for label in Self.labels(of: podClass) { found.formUnion(bySelectedLabel[label] ?? []) }
    guard let own = podClass.interPodTerms else { return found }
    for requirements in own.terms.map(\.requiredValues) + own.spread.map(\.requiredValues) {
      guard let sets = smallestCandidateSets(meetingOneOf: requirements) else { return nil }
      for set in sets { found.formUnion(set) }
    }
    return found
  }

  private func smallestCandidateSets(meetingOneOf requirements: Requirements)
    -> [Set<PodEquivalenceClass>]?
  {
    func totalCount(_ sets: [Set<PodEquivalenceClass>]) -> Int { sets.reduce(0) { $0 + $1.count } }
    return requirements.map { name, values in
      values.compactMap { byLabel[Label(name: name, value: $0)] }
    }.min { totalCount($0) < totalCount($1) }
  }

  private static func labels(of podClass: PodEquivalenceClass) -> [Label] {
    podClass.labels.map(Label.init)
  }

  private static func labels(requiredBy term: ParsedPodAffinityTerm) -> [Label] {
    term.requiredValues.filter { $0.values.count == 1 }.map {
      Label(name: $0.key, value: $0.values[0])
    }
  }

  private static func remove<Key>(
    _ podClass: PodEquivalenceClass, from index: inout [Key: Set<PodEquivalenceClass>], at key: Key
  ) {
    index[key]?.remove(podClass)
    if index[key]?.isEmpty == true { index[key] = nil }
  }
}
