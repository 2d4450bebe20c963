import Base
import Objects

/// Keeps the nodes ranked for equivalent pods without inter-pod constraints, so that scheduling a
/// pod only examines the nodes that have changed since the last one.
///
/// Most scores are relative to other nodes, so there is no stable total order. But nodes with the
/// same inputs to those scores differ only in their resource scores, and share a heap. The best
/// node is thus at the top of one of a few heaps.
struct NodeRanking {
  private var heaps: [Traits: Heap<Entry>] = [:]
  private var feasible: Set<Int> = []
  /// The snapshot version that was last read.
  private(set) var version: Int?

  /// Nodes with equal traits get the same scores, apart from those for their resources.
  private struct Traits: Hashable {
    let untoleratedTaints: Int64
    let nodeAffinityWeight: Int64
    let siblings: Int64
    let zone: String?
    let images: [Int64?]
  }

  /// A heap entry. The best sorts first. It is stale once its node has another version.
  private struct Entry: Comparable {
    let score: Int64
    let tieBreaker: UInt64
    let nodeIndex: Int
    let version: Int

    static func < (left: Entry, right: Entry) -> Bool {
      (right.score, left.tieBreaker) < (left.score, right.tieBreaker)
    }
  }

  /// Returns the best node of each heap. Every call must be for equivalent pods and the same
  /// profile.
  mutating func candidates(
    for signature: PodSignature, _ profile: SchedulerProfile, in snapshot: SchedulerSnapshot,
    random: inout PRNG
  ) -> CandidateNodes {
    if let changed = version.flatMap(snapshot.changes) {
      for nodeIndex in changed { feasible.remove(nodeIndex) }
      for nodeIndex in changed
      where nodeIndex < snapshot.nodes.count && !feasible.contains(nodeIndex) {
        rank(nodeIndex, for: signature, profile, in: snapshot, tieBreaker: random.next())
      }
    } else {
      (heaps, feasible) = ([:], [])
      for nodeIndex in snapshot.nodes.indices {
        rank(nodeIndex, for: signature, profile, in: snapshot, tieBreaker: random.next())
      }
    }
    version = snapshot.version
    let tops = Array(heaps.keys).compactMap { top(of: $0, in: snapshot) }
    return CandidateNodes(indexes: tops.sorted(), count: feasible.count)
  }

  private mutating func rank(
    _ nodeIndex: Int, for signature: PodSignature, _ profile: SchedulerProfile,
    in snapshot: SchedulerSnapshot, tieBreaker: UInt64
  ) {
    let (pod, node) = (signature.requirements, snapshot.nodes[nodeIndex])
    guard ResourceFilters.fits(pod, on: node), StaticFilters.failure(of: pod, by: node) == nil
    else { return }
    feasible.insert(nodeIndex)
    let traits = Traits(
      untoleratedTaints: NodeScores.untoleratedTaints(pod, node),
      nodeAffinityWeight: NodeScores.nodeAffinityWeight(pod, node),
      siblings: signature.siblings.flatMap { snapshot.siblingCounts[$0]?.byNode[nodeIndex] } ?? 0,
      zone: node.zone, images: signature.images.map { node.image($0)?.bytes })
    let score =
      profile.weight(of: .nodeResourcesFit) * profile.resources.fit(pod, on: node)
      + profile.weight(of: .balancedAllocation) * ResourceScores.balance(pod, on: node)
    heaps[traits, default: Heap()].insert(
      Entry(score: score, tieBreaker: tieBreaker, nodeIndex: nodeIndex, version: node.version))
  }

  private mutating func top(of traits: Traits, in snapshot: SchedulerSnapshot) -> Int? {
    while let entry = heaps[traits]?.first {
      let exists = entry.nodeIndex < snapshot.nodes.count
      if exists, snapshot.nodes[entry.nodeIndex].version == entry.version { return entry.nodeIndex }
      _ = heaps[traits]?.popFirst()
    }
    heaps[traits] = nil
    return nil
  }
}
