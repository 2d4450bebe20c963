import Objects

/// Tries new configuration on one pod before the others get it.
extension DeploymentRollout {
  /// A pause in a rollout until one pod of the newest ReplicaSet has been ready for long enough.
  struct CanaryState {
    /// The remaining time, or nil while no pod is ready.
    let remaining: Duration?
  }

  /// The canary that the rollout waits for, or nil if it may proceed. Derived from the pods, not
  /// stored.
  var canary: CanaryState? {
    guard spec.options.rollsOnChange, spec.isRolling, spec.replicas > 0, introducesNewConfiguration
    else { return nil }
    // Limit the wait, so that a healthy canary finishes before the progress deadline.
    let seconds = min(spec.options.canarySeconds, (spec.progressDeadlineSeconds ?? .max) / 2)
    let pods = newSet.map { view.controlledObjects(.pod, by: $0.object) } ?? []
    let counts = PodCounts(of: pods, minReadySeconds: max(seconds, spec.minReadySeconds), now: now)
    return counts.available > 0 ? nil : CanaryState(remaining: counts.nextAvailable)
  }

  /// Whether the rollout introduces the latest copy of a ConfigMap or Secret. A rollback uses an
  /// older copy, so it needs no canary.
  private var introducesNewConfiguration: Bool {
    let running = oldSets.filter(\.isActive).map { PinnedConfigCopies(of: $0.template) }
    let latest = latestPinnedCopies
    return PinnedConfigCopies(of: spec.template).copies.contains { source, copy in
      latest.copies[source] == copy && running.contains { $0.copies[source] != copy }
    }
  }

  /// The number of old pods that remain during a canary: all of them, or one fewer if there is no
  /// surge.
  var oldReplicasDuringCanary: Int64 { min(spec.replicas, spec.podsMax - 1) }

  /// The replica count that the newest ReplicaSet may currently be scaled up to.
  var newSetReplicasMax: Int64 { canary == nil ? spec.replicas : 1 }
}
