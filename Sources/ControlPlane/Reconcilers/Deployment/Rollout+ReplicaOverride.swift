import JSON
import Objects
import ReconcilerKit

/// Leaves the sizes of the sets to another controller: see `ReplicaOverride`.
extension Rollout {
  static let replicaOverrideSwitch = ObjectKey(
    .configMap, namespace: ReplicaOverride.switchNamespace, name: ReplicaOverride.switchName)
  static let replicaOverrideReason = "RolloutSteered"

  /// A first rollout and one without pods have no traffic to protect, and wait for no order.
  var usesReplicaOverride: Bool {
    spec.options.usesReplicaOverride && spec.isRolling && view[Self.replicaOverrideSwitch] != nil
      && (replicaOverride != nil || oldSets.contains(where: \.isActive))
  }

  /// An order counts only if it keeps a set at full size. One that came with a copied manifest, or
  /// whose sets were deleted, would leave the Deployment without pods.
  private var replicaOverride: ReplicaOverride? {
    let replicaOverride = deployment.meta.annotations[ReplicaOverride.annotation].flatMap(
      ReplicaOverride.init)
    return sets.contains { replicaOverride?.percents[$0.hash] == 100 } ? replicaOverride : nil
  }

  /// Gives each set its ordered size. Without an order each keeps its part of the replicas.
  func replicaOverrideSteps() -> [Step] {
    let replicaOverride = replicaOverride
    return sets.filter { !$0.isBeingDeleted }.compactMap { set in
      let size: Int64
      if let replicaOverride {
        size = ReplicaOverride.pods(
          atPercent: replicaOverride.percents[set.hash] ?? 0, of: spec.replicas)
      } else {
        let total = max(set.desired ?? 0, set.replicas, 1)
        size = (spec.replicas * set.replicas + total - 1) / total
      }
      return size > 0 || set.isActive ? scaleStep(set, to: size) : nil
    }
  }

  /// `kubectl rollout status` knows only one reason for a failure, so a rejection gives that one.
  var replicaOverrideCondition: Condition {
    let replicaOverride = replicaOverride
    let message = replicaOverride?.message ?? "Waiting for the rollout strategy controller"
    guard let newSet, newSet.hash == replicaOverride?.rejected else {
      return .init(Self.progressing, "Unknown", Self.replicaOverrideReason, message)
    }
    return .init(Self.progressing, "False", "ProgressDeadlineExceeded", message)
  }
}
