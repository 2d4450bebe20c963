import Base
import Objects

/// Keeps the nodes ranked for equivalent pods without inter-pod constraints, so that scheduling a
/// pod only examines the nodes that have changed since the last one.
///
/// Most scores are relative to other nodes, so there is no stable total order. But nodes with the
/// same inputs to those scores differ only in their resource scores, and share a heap. The best
/// node is thus at the top of one of a few heaps.
struct NodeRanking {
  private var heaps: [NodeScoringTraits: Heap<HeapEntry>] = [:]
  private var feasible: Set<Int> = []
  /// The snapshot version that was last read.
  private(set) var version: Int?

  /// Nodes with equal traits get the same scores, apart from those for their resources.
  private struct NodeScoringTraits: Hashable {
    let untoleratedTaints: Int64
    let nodeAffinityWeight: Int64
    let spreadGroupPodCount: Int64
    let zone: String?
    let images: [Int64?]
  }

  /// A heap entry. The best sorts first. It is stale once its node has another version.
  private struct HeapEntry: Comparable {
    let score: Int64
    let tieBreaker: UInt64
    let nodeIndex: Int
    let version: Int

    static func < (left: HeapEntry, right: HeapEntry) -> Bool {
      (right.score, left.tieBreaker) < (left.score, right.tieBreaker)
    }
  }

  /// Returns the best node of each heap. Every call must be for equivalent pods and the same
  /// profile.
  mutating func bestCandidates(
    for signature: PodSchedulingSignature, _ profile: SchedulerProfile,
    in snapshot: SchedulerSnapshot, random: inout PRNG
  ) -> CandidateNodes {
    let siblingCounts = signature.spreadGroup.flatMap { snapshot.spreadGroupCounts[$0]?.byNode }
    if let changed = version.flatMap(snapshot.changedNodeIndexes) {
      for nodeIndex in changed { feasible.remove(nodeIndex) }
      for nodeIndex in changed
      where nodeIndex < snapshot.nodes.count && !feasible.contains(nodeIndex) {
        rankNode(
          nodeIndex, for: signature, profile, in: snapshot,
          siblingCount: siblingCounts?[nodeIndex] ?? 0, tieBreaker: random.next())
      }
    } else {
      (heaps, feasible) = ([:], [])
      for nodeIndex in snapshot.nodes.indices {
        rankNode(
          nodeIndex, for: signature, profile, in: snapshot,
          siblingCount: siblingCounts?[nodeIndex] ?? 0, tieBreaker: random.next())
      }
    }
    version = snapshot.version
    let tops = Array(heaps.keys).compactMap { bestNodeIndex(of: $0, in: snapshot) }
    return CandidateNodes(indexes: tops.sorted(), count: feasible.count)
  }

  private mutating func rankNode(
    _ nodeIndex: Int, for signature: PodSchedulingSignature, _ profile: SchedulerProfile,
    in snapshot: SchedulerSnapshot, siblingCount: Int64, tieBreaker: UInt64
  ) {
    let (pod, node) = (signature.requirements, snapshot.nodes[nodeIndex])
    guard ResourceFilters.fits(pod, on: node),
      NodePropertyFilters.firstFailure(of: pod, by: node) == nil
    else { return }
    feasible.insert(nodeIndex)
    let traits = NodeScoringTraits(
      untoleratedTaints: NodeScores.untoleratedTaintCount(pod, node),
      nodeAffinityWeight: NodeScores.nodeAffinityWeight(pod, node),
      spreadGroupPodCount: siblingCount, zone: node.zone,
      images: signature.images.map { node.findImage($0)?.bytes })
    let score =
      profile.weight(of: .nodeResourcesFit) * profile.resources.fitScore(pod, on: node)
      + profile.weight(of: .balancedAllocation)
      * ResourceScores.balancedAllocationScore(pod, on: node)
    heaps[traits, default: Heap()].insert(
      HeapEntry(score: score, tieBreaker: tieBreaker, nodeIndex: nodeIndex, version: node.version))
  }

  private mutating func bestNodeIndex(of traits: NodeScoringTraits, in snapshot: SchedulerSnapshot)
    -> Int?
  {
    while let entry = heaps[traits]?.first {
      let exists = entry.nodeIndex < snapshot.nodes.count
      if exists, snapshot.nodes[entry.nodeIndex].version == entry.version { return entry.nodeIndex }
      _ = heaps[traits]?.popFirst()
    }
    heaps[traits] = nil
    return nil
  }
}
