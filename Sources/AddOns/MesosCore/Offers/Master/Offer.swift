import Base

/// Resources of one node that are reserved for one framework.
///
///     reserving --(the scheduler binds its pod)--> open --(ACCEPT)--> accepted
///
/// Each offer has a pod that reserves the resources, and is deleted with the offer. An accepted
/// offer is retained until its tasks' pods exist. Their high priority ensures that they get the
/// freed capacity.
struct Offer {
  /// The offer ID, which is also the name of the reservation pod.
  let id: String
  let node: String
  let nodeLabels: [String: String]
  let resources: OfferResources
  let expiry: WallTime
  var stage = Stage.reserving

  enum Stage: Equatable {
    case reserving
    case open
    case accepted(tasks: [String])
  }

  var isOutstanding: Bool { stage == .reserving || stage == .open }
}
