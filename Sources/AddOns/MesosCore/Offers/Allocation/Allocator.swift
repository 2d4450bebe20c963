/// Chooses the framework that is offered a node's free resources.
///
/// It is the one with the lowest dominant share: Ghodsi et al., "Dominant Resource Fairness",
/// NSDI 2011. As in Mesos, demands are not known, and an open offer counts toward the share.
struct Allocator {
  let pool: Resources
  var candidates: [Candidate]

  /// A framework that wants offers.
  struct Candidate {
    let id: String
    /// This is the sum of its tasks and open offers.
    var allocated = Resources.zero
    /// It has declined so much of these nodes, and is asked again only if there is more.
    var declined: [String: Resources] = [:]
    /// It has let its last offer expire. Such frameworks come last, since two of them with low
    /// shares would otherwise pass the pool to and fro for ever.
    var isIdle = false
  }

  /// Returns the framework that gets the offer, or nil if it is too small or all have refused it.
  mutating func allocate(_ free: Resources, on node: String) -> String? {
    guard free.covers(OfferLimits.offerMin) else { return nil }
    let eligible = candidates.indices.filter { candidates[$0].declined[node]?.covers(free) != true }
    guard let first = eligible.min(by: { rank(candidates[$0]) < rank(candidates[$1]) }) else {
      return nil
    }
    candidates[first].allocated += free
    return candidates[first].id
  }

  private func rank(_ candidate: Candidate) -> (Int, Double, String) {
    (candidate.isIdle ? 1 : 0, candidate.allocated.dominantShare(of: pool), candidate.id)
  }
}
