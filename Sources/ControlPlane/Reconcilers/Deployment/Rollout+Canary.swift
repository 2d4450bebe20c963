import Objects

/// Tries new configuration on one pod before the others get it.
extension Rollout {
  /// Holds a rollout back until a pod of the newest set has been ready for long enough.
  struct Canary {
    /// The time until it has; nil while no pod is ready.
    let remaining: Duration?
  }

  /// Nil where the rollout may go on. Nothing of this is stored: it follows from the pods.
  var canary: Canary? {
    guard spec.options.rollsOnChange, spec.isRolling, spec.replicas > 0, introducesNewConfiguration
    else { return nil }
    // A sound canary must pass before the rollout is called late.
    let seconds = min(spec.options.canarySeconds, (spec.progressDeadlineSeconds ?? .max) / 2)
    let pods = newSet.map { ControllerRefManager.controlled(.pod, by: $0.object, in: view) } ?? []
    let counts = PodCounts(of: pods, minReadySeconds: max(seconds, spec.minReadySeconds), now: now)
    return counts.available > 0 ? nil : Canary(remaining: counts.nextAvailable)
  }

  /// A rollback pins an older copy than the latest, and so is not held up.
  private var introducesNewConfiguration: Bool {
    let running = oldSets.filter(\.isActive).map { ConfigurationPins(of: $0.template) }
    let latest = latestPins
    return ConfigurationPins(of: spec.template).copies.contains { source, copy in
      latest.copies[source] == copy && running.contains { $0.copies[source] != copy }
    }
  }

  /// The old pods that stay beside a canary: all, unless there is no surge to give it a place.
  var oldReplicasDuringCanary: Int64 { min(spec.replicas, spec.podsMax - 1) }

  /// The size up to which the newest set may grow for now.
  var newSetReplicasMax: Int64 { canary == nil ? spec.replicas : 1 }
}
