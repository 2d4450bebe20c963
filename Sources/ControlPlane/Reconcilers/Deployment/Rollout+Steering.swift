import JSON
import Objects
import ReconcilerKit

/// Leaves the sizes of the sets to another controller: see `SteeringOrder`.
extension Rollout {
  static let steeringSwitch = ObjectKey(
    .configMap, namespace: SteeringOrder.switchNamespace, name: SteeringOrder.switchName)
  static let steeredReason = "RolloutSteered"

  /// A first rollout and one without pods have no traffic to protect, and wait for no order.
  var isSteered: Bool {
    spec.wishes.isSteered && spec.isRolling && view[Self.steeringSwitch] != nil
      && (order != nil || oldSets.contains(where: \.isActive))
  }

  /// An order counts only if it keeps a set at full size. One that came with a copied manifest, or
  /// whose sets were deleted, would leave the Deployment without pods.
  private var order: SteeringOrder? {
    let order = deployment.meta.annotations[SteeringOrder.annotation].flatMap(SteeringOrder.init)
    return sets.contains { order?.percents[$0.hash] == 100 } ? order : nil
  }

  /// Gives each set its ordered size. Without an order each keeps its part of the replicas.
  func steering() -> [Step] {
    let order = order
    return sets.filter { !$0.isBeingDeleted }.compactMap { set in
      let size: Int64
      if let order {
        size = SteeringOrder.pods(atPercent: order.percents[set.hash] ?? 0, of: spec.replicas)
      } else {
        let whole = max(set.desired ?? 0, set.replicas, 1)
        size = (spec.replicas * set.replicas + whole - 1) / whole
      }
      return size > 0 || set.isActive ? scaling(set, to: size) : nil
    }
  }

  /// `kubectl rollout status` knows only one reason for a failure, so a rejection gives that one.
  var steeringNews: Condition {
    let order = order
    let message = order?.message ?? "Waiting for the rollout strategy controller"
    guard let newSet, newSet.hash == order?.rejected else {
      return .init(Self.progressing, "Unknown", Self.steeredReason, message)
    }
    return .init(Self.progressing, "False", "ProgressDeadlineExceeded", message)
  }
}
