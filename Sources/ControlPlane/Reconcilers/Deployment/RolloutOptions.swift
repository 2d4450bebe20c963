import Objects
import ReconcilerKit

/// The rollout extensions that a Deployment enables with annotations.
struct RolloutOptions {
  /// Whether a rollout that exceeds its progress deadline is rolled back.
  let revertsOnFailure: Bool
  /// Whether a change of a ConfigMap or Secret is rolled out as a new revision.
  let rollsOnChange: Bool
  /// How long the first pod with new configuration must stay ready.
  let canarySeconds: Int64
  /// Whether an annotation lets another controller set the replica counts of the ReplicaSets.
  let usesReplicaOverride: Bool

  init(of deployment: StoredObject) {
    revertsOnFailure = deployment.meta[.revertOnFailure] == "true"
    rollsOnChange = deployment.meta[.rolloutOnChange] == "true"
    canarySeconds = OwnedReplicaSet.parseNonNegativeInt(deployment.meta[.canarySeconds]) ?? 10
    usesReplicaOverride = deployment.meta.annotations[ReplicaOverride.strategyAnnotation] != nil
  }
}
