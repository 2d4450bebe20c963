import Base
import Objects

/// Finds the best node for a pod without looking at all nodes each time.
struct NodeSearch {
  private var rankings: [Template: NodeRanking] = [:]
  /// How many nodes were looked at for pods that have no ranking yet.
  private var efforts: [Template: Int] = [:]
  /// A sample begins where the last one ended, so that every node has its turn.
  private var nextPlace = 0

  /// The part of an applicant that a ranking depends on.
  private struct Template: Hashable {
    let demands: PodDemands
    let siblings: Siblings?
    let images: [String]
    let scheduler: String
  }

  private static let rankingsMax = 16
  private static let effortsMax = 4096

  /// Returns a place with the highest score; nil if no node takes the pod.
  mutating func best(
    for applicant: PodSignature, _ filters: NodeFilters, _ profile: SchedulerProfile,
    in snapshot: ClusterSnapshot, random: inout PRNG
  ) -> Int? {
    for name in [applicant.nominatedNode, applicant.demands.pinnedNode] {
      guard let place = name.flatMap({ snapshot.places[$0] }) else { continue }
      if filters.admits(snapshot.nodes[place]) { return place }
    }
    guard applicant.demands.pinnedNode == nil else { return nil }
    let template = Template(
      demands: applicant.demands, siblings: applicant.siblings, images: applicant.images,
      scheduler: applicant.scheduler)
    let isPlain = filters.volumes == nil && filters.devices == nil && filters.around.isEmpty
    let ranked =
      isPlain
      ? rankings[template]?.candidates(for: applicant, profile, in: snapshot, random: &random) : nil
    let candidates = ranked ?? sample(filters, profile, in: snapshot, for: isPlain ? template : nil)
    let best = NodeScores(
      applicant: applicant, around: filters.around, profile: profile, candidates: candidates,
      snapshot: snapshot
    ).best
    return best.count > 1 ? best[random.below(best.count)] : best.first
  }

  private mutating func sample(
    _ filters: NodeFilters, _ profile: SchedulerProfile, in snapshot: ClusterSnapshot,
    for template: Template?
  ) -> Candidates {
    let count = snapshot.nodes.count
    let wanted = profile.sampleSize(of: count)
    var (places, looked) = ([Int](), 0)
    while looked < count, places.count < wanted {
      let place = (nextPlace + looked) % count
      if filters.admits(snapshot.nodes[place]) { places.append(place) }
      looked += 1
    }
    nextPlace = (nextPlace + looked) % max(1, count)
    if let template { note(effort: looked, for: template, nodeCount: count) }
    return Candidates(places: places, count: places.count)
  }

  /// A ranking costs a look at every node, so it is made once samples have cost as much.
  private mutating func note(effort: Int, for template: Template, nodeCount: Int) {
    if efforts.count == Self.effortsMax { efforts = [:] }
    efforts[template, default: 0] += effort
    guard efforts[template, default: 0] >= nodeCount else { return }
    efforts[template] = nil
    if rankings.count == Self.rankingsMax {
      let oldest = rankings.values.map { $0.version ?? 0 }.min()
      rankings = rankings.filter { ($0.value.version ?? 0) != oldest }
    }
    rankings[template] = NodeRanking()
  }
}
