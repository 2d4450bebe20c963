/// Chooses the framework that is offered a node's free resources.
///
/// The lowest dominant share wins (Ghodsi et al., "Dominant Resource Fairness", NSDI 2011). As in
/// Mesos, the frameworks' demand is unknown, and an open offer counts toward the share.
struct OfferAllocator {
  let pool: OfferResources
  var candidates: [Candidate]

  struct Candidate {
    let id: String
    var allocated = OfferResources.zero
    /// The resources that the framework has declined, by node. The framework gets another offer for
    /// a node only if more resources are free there.
    var declined: [String: OfferResources] = [:]
    /// Whether the framework let its last offer expire. Such frameworks get offers last, because
    /// two of them with low shares would otherwise receive all offers in turn.
    var isIdle = false
  }

  /// Returns the framework that is offered these resources, or nil if they are too small for an
  /// offer or all frameworks have declined them.
  mutating func chooseFramework(_ free: OfferResources, on node: String) -> String? {
    guard free.covers(OfferLimits.offerMin) else { return nil }
    let eligible = candidates.indices.filter { candidates[$0].declined[node]?.covers(free) != true }
    guard let first = eligible.min(by: { sortKey(candidates[$0]) < sortKey(candidates[$1]) }) else {
      return nil
    }
    candidates[first].allocated += free
    return candidates[first].id
  }

  private func sortKey(_ candidate: Candidate) -> (Int, Double, String) {
    (candidate.isIdle ? 1 : 0, candidate.allocated.dominantShare(of: pool), candidate.id)
  }
}
