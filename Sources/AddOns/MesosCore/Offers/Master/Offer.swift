import Base

/// Resources of one node that are held for one framework.
///
///     reserving --(the scheduler binds its pod)--> open --(ACCEPT)--> accepted
///
/// The pod is deleted once the offer is forgotten. An accepted offer is kept until the pods of its
/// tasks exist. They outrank all waiting pods, so the room passes to them and to no other.
struct Offer {
  /// This is also the name of the pod that holds the room.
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
