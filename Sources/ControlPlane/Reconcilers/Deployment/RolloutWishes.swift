import Objects

/// The additions to Kubernetes' rollouts that a Deployment asks for by its annotations.
struct RolloutWishes {
  /// A rollout that passes its progress deadline is taken back.
  let reverts: Bool
  /// A change of a ConfigMap or Secret is rolled out as a revision.
  let rollsOnChange: Bool
  /// The first pod with new configuration must stay ready for so long.
  let canarySeconds: Int64

  init(of deployment: StoredObject) {
    let notes = deployment.meta.annotations
    reverts = notes["keelson.dev/revert-on-failure"] == "true"
    rollsOnChange = notes["keelson.dev/rollout-on-change"] == "true"
    canarySeconds = OwnedReplicaSet.number(notes["keelson.dev/canary-seconds"]) ?? 10
  }
}
