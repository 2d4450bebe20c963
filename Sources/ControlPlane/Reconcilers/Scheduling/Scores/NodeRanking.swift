import Base
import Objects

/// Keeps the nodes in order for pods that are alike and mind no others, so that a pod costs as much
/// as the nodes that have changed since the last one, and not as all nodes.
///
/// Most scores compare a node with the others, so nodes have no lasting order. But nodes that are
/// alike to all those scores differ only by their resources, and lie on one heap by these. The best
/// node is thus on top of one of a few heaps.
struct NodeRanking {
  private var heaps: [Traits: Heap<Entry>] = [:]
  private var feasible: Set<Int> = []
  /// The snapshot's version that was read last.
  private(set) var version: Int?

  /// Nodes with equal traits get the same scores, apart from those for their resources.
  private struct Traits: Hashable {
    let avoidedTaints: Int64
    let liking: Int64
    let siblings: Int64
    let zone: String?
    let images: [Int64?]
  }

  /// The best one comes first. It is out of date once its node has another version.
  private struct Entry: Comparable {
    let score: Int64
    let lot: UInt64
    let place: Int
    let version: Int

    static func < (left: Entry, right: Entry) -> Bool {
      (right.score, left.lot) < (left.score, right.lot)
    }
  }

  /// Every call must be for pods that are alike, by the same profile.
  mutating func candidates(
    for applicant: PodSignature, _ profile: SchedulerProfile, in snapshot: ClusterSnapshot,
    random: inout PRNG
  ) -> Candidates {
    if let changed = version.flatMap(snapshot.changes) {
      for place in changed { feasible.remove(place) }
      for place in changed where place < snapshot.nodes.count && !feasible.contains(place) {
        rank(place, for: applicant, profile, in: snapshot, lot: random.next())
      }
    } else {
      (heaps, feasible) = ([:], [])
      for place in snapshot.nodes.indices {
        rank(place, for: applicant, profile, in: snapshot, lot: random.next())
      }
    }
    version = snapshot.version
    let tops = Array(heaps.keys).compactMap { top(of: $0, in: snapshot) }
    return Candidates(places: tops.sorted(), count: feasible.count)
  }

  private mutating func rank(
    _ place: Int, for applicant: PodSignature, _ profile: SchedulerProfile,
    in snapshot: ClusterSnapshot, lot: UInt64
  ) {
    let (pod, node) = (applicant.demands, snapshot.nodes[place])
    guard MomentaryFilters.fits(pod, on: node), StandingFilters.refusal(of: pod, by: node) == nil
    else { return }
    feasible.insert(place)
    let traits = Traits(
      avoidedTaints: NodeScores.avoidedTaints(pod, node), liking: NodeScores.liking(pod, node),
      siblings: applicant.siblings.flatMap { snapshot.crowds[$0]?.byPlace[place] } ?? 0,
      zone: node.zone, images: applicant.images.map { node.image($0)?.bytes })
    let score =
      profile.weight(of: .nodeResourcesFit) * profile.resources.fit(pod, on: node)
      + profile.weight(of: .balancedAllocation) * ResourceScores.balance(pod, on: node)
    heaps[traits, default: Heap()].insert(
      Entry(score: score, lot: lot, place: place, version: node.version))
  }

  private mutating func top(of traits: Traits, in snapshot: ClusterSnapshot) -> Int? {
    while let entry = heaps[traits]?.first {
      let isThere = entry.place < snapshot.nodes.count
      if isThere, snapshot.nodes[entry.place].version == entry.version { return entry.place }
      _ = heaps[traits]?.popFirst()
    }
    heaps[traits] = nil
    return nil
  }
}
