import Objects
import ReconcilerKit

/// The additions to Kubernetes' rollouts that a Deployment asks for by its annotations.
struct RolloutOptions {
  /// A rollout that passes its progress deadline is taken back.
  let revertsOnFailure: Bool
  /// A change of a ConfigMap or Secret is rolled out as a revision.
  let rollsOnChange: Bool
  /// The first pod with new configuration must stay ready for so long.
  let canarySeconds: Int64
  /// Another controller is to say how the rollout proceeds.
  let usesReplicaOverride: Bool

  init(of deployment: StoredObject) {
    revertsOnFailure = deployment.meta[.revertOnFailure] == "true"
    rollsOnChange = deployment.meta[.rolloutOnChange] == "true"
    canarySeconds = OwnedReplicaSet.number(deployment.meta[.canarySeconds]) ?? 10
    usesReplicaOverride = deployment.meta.annotations[ReplicaOverride.strategyAnnotation] != nil
  }
}
