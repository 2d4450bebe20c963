import Base
import JSON
import Objects
import ReconcilerKit

/// Computes the replica count of each ReplicaSet. After every write, there are at most `replicas`
/// plus `maxSurge` pods, and at least as many available pods as the strategy requires.
extension DeploymentRollout {
  // MARK: - Scaling the Deployment

  /// Whether the Deployment's replica count changed since a ReplicaSet was scaled (isScalingEvent).
  var isScalingEvent: Bool {
    sets.contains { $0.isActive && $0.desired != nil && $0.desired != spec.replicas }
  }

  /// Scales without advancing the rollout: the only active set, or all active sets proportionally
  /// (deployment controller, scale).
  func scalingSteps() -> [WriteStep] {
    let active = sets.indices.filter { sets[$0].isActive }
    if active.count <= 1 {
      guard let index = active.first ?? newSetIndex ?? sets.indices.last else { return [] }
      return scaleReplicaSet(index, to: spec.replicas).map { [$0] } ?? []
    }
    if let newSetIndex, isFullyScaledAndAvailable(sets[newSetIndex]) {
      return oldSets.filter(\.isActive).compactMap { scaleStep($0, to: 0) }
    }
    if let newSet, newSet.replicas == 1, canary != nil {
      return scaleProportionally(active.filter { $0 != newSetIndex }, to: oldReplicasDuringCanary)
        + [scaleStep(newSet, to: 1)].compactMap(\.self)
    }
    return spec.isRolling
      ? scaleProportionally(active, to: spec.replicas > 0 ? spec.podsMax : 0) : []
  }

  /// Scaling up is limited by the number of pods that `maxSurge` still allows.
  private func scaleReplicaSet(_ index: Int, to replicas: Int64) -> WriteStep? {
    let set = sets[index]
    if set.isBeingDeleted { return nil }
    guard replicas > set.replicas else { return scaleStep(set, to: replicas) }
    guard let capacity = maxAllowedReplicas(for: index) else { return nil }
    let reachable = max(set.replicas, min(replicas, capacity))
    // If no pod may be added, leave the ReplicaSet unchanged, because updating its annotations
    // would make the scaling look complete.
    return reachable > set.replicas ? scaleStep(set, to: reachable) : nil
  }

  private func isFullyScaledAndAvailable(_ set: OwnedReplicaSet) -> Bool {
    set.desired == spec.replicas && set.replicas == spec.replicas
      && set.status.available == spec.replicas
  }

  private func scaleProportionally(_ active: [Int], to targetTotal: Int64) -> [WriteStep] {
    let total = active.reduce(0) { $0 + sets[$1].replicas }
    let toAdd = targetTotal - total
    // Most replicas first. On a tie, the newest first when scaling up, and the oldest first when
    // scaling down.
    let order = active.sorted { lhs, rhs in
      if sets[lhs].replicas != sets[rhs].replicas {
        return sets[lhs].replicas > sets[rhs].replicas
      }
      return toAdd > 0 ? lhs > rhs : lhs < rhs
    }
    var added: Int64 = 0
    var sizes = order.map { index in
      let share = proportionalShare(of: sets[index], toAdd: toAdd, added: added)
      added += share
      return sets[index].replicas + share
    }
    if let first = sizes.first { sizes[0] = max(0, first + toAdd - added) }
    var steps: [WriteStep] = []
    var spare = toAdd > 0 ? maxAllowedReplicas(for: nil) ?? 0 : 0
    // Limit the replica count. With a surge far above 100%, a ReplicaSet would otherwise create
    // pods that the next step deletes.
    let sizeMax = min(2 * spec.replicas, Int64(Int32.max))
    for (index, proportionalSize) in zip(order, sizes) {
      let set = sets[index]
      let size = min(proportionalSize, max(set.replicas, sizeMax))
      let growth = min(max(0, size - set.replicas), spare)
      spare -= growth
      let reachable = size > set.replicas ? set.replicas + growth : size
      // A ReplicaSet that cannot grow yet keeps its annotations, so that its scaling is retried.
      if reachable < size && growth == 0 { continue }
      if let step = scaleStep(set, to: reachable) { steps.append(step) }
    }
    return steps
  }

  /// Returns a set's proportional share of the replicas that are added or removed
  /// (deploymentutil.GetReplicaSetProportion).
  private func proportionalShare(of set: OwnedReplicaSet, toAdd: Int64, added: Int64) -> Int64 {
    guard toAdd != 0, toAdd != added else { return 0 }
    let remaining = toAdd - added
    guard spec.replicas > 0 else { return max(-set.replicas, remaining) }
    var before = set.maxAtDesired ?? 0
    if before == 0 { before = status.replicas }
    guard before > 0 else { return 0 }
    // Rounds half up. Counts fit in 32 bits, so the product cannot overflow.
    let (product, divisor) = (set.replicas * spec.podsMax, before)
    let size = (product / divisor) + (product % divisor >= divisor - divisor / 2 ? 1 : 0)
    let share = min(size, Int64(Int32.max)) - set.replicas
    return toAdd > 0 ? min(share, remaining) : max(share, remaining)
  }

  // MARK: - Rolling update

  func rollingUpdateSteps() -> [WriteStep] {
    guard let newSetIndex, !sets[newSetIndex].isBeingDeleted else { return [] }
    var steps: [WriteStep] = []
    let set = sets[newSetIndex]
    if set.replicas > spec.replicas {
      if let step = scaleStep(set, to: spec.replicas) { steps.append(step) }
    } else if set.replicas < spec.replicas, let capacity = maxAllowedReplicas(for: newSetIndex) {
      let reachable = min(newSetReplicasMax, capacity)
      if reachable > set.replicas, let step = scaleStep(set, to: reachable) { steps.append(step) }
    }
    return steps + scaleDownOldSets(newSet: set)
  }

  /// Scales down the old sets as far as the strategy allows: unready pods first, then available
  /// pods as long as enough remain (reconcileOldReplicaSets).
  ///
  /// Kubernetes uses the available counts in the sets' statuses, which include pods that are about
  /// to be deleted. Here only pods that are certain to remain are counted.
  private func scaleDownOldSets(newSet new: OwnedReplicaSet) -> [WriteStep] {
    var old = oldSets.filter { $0.isActive }
    guard !old.isEmpty else { return [] }
    let total = sets.reduce(0) { $0 + $1.replicas }
    // A canary pod does not count as a replacement for an old pod. The ReplicaSets of earlier
    // canaries are scaled down first.
    let hasCanary = canary != nil
    if hasCanary { old.sort { $0.revision > $1.revision } }
    let availableMin = hasCanary ? oldReplicasDuringCanary : spec.availableMin
    let newAvailable =
      hasCanary ? 0 : podCountBounds(new).minAvailablePods(at: min(new.replicas, spec.replicas))
    let newUnavailable = new.replicas - min(newAvailable, new.replicas)
    let scaleDownMax = total - availableMin - newUnavailable
    guard scaleDownMax > 0 else { return [] }
    let pods = old.map(podCountBounds)
    var sizes: [Int64] = []
    var removed: Int64 = 0
    for (set, pods) in zip(old, pods) {
      let part = min(max(0, set.replicas - pods.ready), scaleDownMax - removed)
      removed += part
      sizes.append(set.replicas - part)
    }
    var stillAvailable = zip(pods, sizes).reduce(newAvailable) {
      $0 + $1.0.minAvailablePods(at: $1.1)
    }
    for index in old.indices {
      let spare = stillAvailable - availableMin
      guard spare > 0 else { break }
      // Removing one pod reduces the available count by at most one.
      let size = max(0, sizes[index] - spare)
      stillAvailable -=
        pods[index].minAvailablePods(at: sizes[index]) - pods[index].minAvailablePods(at: size)
      sizes[index] = size
    }
    return zip(old, sizes).compactMap { set, size in
      size < set.replicas ? scaleStep(set, to: size, guards: unreadyPodPreconditions(of: set)) : nil
    }
  }

  /// The maximum number of pod preconditions in a transaction. With more unready pods, it has none.
  private static let preconditionsMax = 40

  /// Returns preconditions that the unready pods are unchanged, because the cache may be stale.
  private func unreadyPodPreconditions(of set: OwnedReplicaSet) -> [StepPrecondition] {
    let unready = view.controlledObjects(.pod, by: set.object).filter {
      $0.isActivePod && $0.pod?.isReady == false
    }
    return unready.count <= Self.preconditionsMax ? unready.map { .unchanged($0) } : []
  }

  // MARK: - Recreate

  /// Returns the next steps of the Recreate strategy: all old pods terminate before new ones are
  /// created.
  func recreateSteps() -> [WriteStep] {
    let old = oldSets.filter { $0.isActive }
    guard old.isEmpty else { return old.compactMap { scaleStep($0, to: 0) } }
    guard !oldPodsRemain, let newSetIndex, !sets[newSetIndex].isBeingDeleted,
      sets[newSetIndex].replicas != spec.replicas
    else { return [] }
    return scaleReplicaSet(newSetIndex, to: spec.replicas).map { [$0] } ?? []
  }
}
