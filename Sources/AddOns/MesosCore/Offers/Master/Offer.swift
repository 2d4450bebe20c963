import Base

/// Resources of one node that are reserved for one framework.
///
///     reserving --(the scheduler binds its pod)--> open --(ACCEPT)--> accepted
///
/// The pod is deleted when the offer is removed. An accepted offer is retained until the pods of
/// its tasks exist. They have a higher priority than all waiting pods, so only they get the
/// capacity.
struct Offer {
  /// The offer ID, which is also the name of the reservation pod.
  let id: String
  let node: String
  let nodeLabels: [String: String]
  let resources: Resources
  let expiry: WallTime
  var stage = Stage.reserving

  enum Stage: Equatable {
    case reserving
    case open
    case accepted(tasks: [String])
  }

  var isOutstanding: Bool { stage == .reserving || stage == .open }
}
