import JSON
import Objects
import ReconcilerKit

/// Lets another controller decide the replica counts of the ReplicaSets; see `ReplicaOverride`.
extension DeploymentRollout {
  static let replicaOverrideSwitch = ObjectKey(
    .configMap, namespace: ReplicaOverride.switchNamespace, name: ReplicaOverride.switchName)
  static let replicaOverrideReason = "RolloutSteered"

  /// Whether another controller scales the ReplicaSets. A first rollout, or one without pods, has
  /// no traffic to protect and does not wait for an override.
  var usesReplicaOverride: Bool {
    spec.options.usesReplicaOverride && spec.isRolling && view[Self.replicaOverrideSwitch] != nil
      && (replicaOverride != nil || oldSets.contains(where: \.isActive))
  }

  /// The replica override, or nil unless it keeps one existing ReplicaSet at the full replica
  /// count. An override from a copied manifest, or one whose ReplicaSets were deleted, would leave
  /// the Deployment without pods.
  private var replicaOverride: ReplicaOverride? {
    let replicaOverride = deployment.meta.annotations[ReplicaOverride.annotation].flatMap(
      ReplicaOverride.init)
    return sets.contains { replicaOverride?.percents[$0.hash] == 100 } ? replicaOverride : nil
  }

  /// Scales each set as the override specifies. Without an override, each set keeps its share of
  /// the replicas.
  func replicaOverrideSteps() -> [WriteStep] {
    let replicaOverride = replicaOverride
    return sets.filter { !$0.isBeingDeleted }.compactMap { set in
      let size: Int64
      if let replicaOverride {
        size = ReplicaOverride.podCount(
          atPercent: replicaOverride.percents[set.hash] ?? 0, of: spec.replicas)
      } else {
        let total = max(set.desired ?? 0, set.replicas, 1)
        size = (spec.replicas * set.replicas + total - 1) / total
      }
      return size > 0 || set.isActive ? scaleStep(set, to: size) : nil
    }
  }

  /// `kubectl rollout status` recognizes only one failure reason, so a rejected revision reports
  /// that reason.
  var replicaOverrideCondition: Condition {
    let replicaOverride = replicaOverride
    let message = replicaOverride?.message ?? "Waiting for the rollout strategy controller"
    guard let newSet, newSet.hash == replicaOverride?.rejected else {
      return .init(Self.progressing, "Unknown", Self.replicaOverrideReason, message)
    }
    return .init(Self.progressing, "False", "ProgressDeadlineExceeded", message)
  }
}
