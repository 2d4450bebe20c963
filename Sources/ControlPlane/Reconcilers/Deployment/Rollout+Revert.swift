import JSON
import Objects
import ReconcilerKit

/// Takes back a rollout that is late, for a Deployment that asks for it.
///
/// The set whose rollout was complete last bears a mark. A revert takes that mark off in its own
/// transaction, and only a complete rollout gives it again: two broken revisions never take turns.
extension Rollout {
  private var fallbacks: [OwnedReplicaSet] {
    sets.filter { $0.object.meta.annotations[DeploymentAnnotation.fallback] != nil }
  }

  /// Moves the mark by one write; nil if it is in its place.
  func fallbackAnnotationStep() -> Step? {
    guard spec.options.revertsOnFailure else {
      return fallbacks.first.map { Step([setFallback($0, false)]) }
    }
    guard let stableSet else { return nil }
    if let other = fallbacks.first(where: { $0.key != stableSet.key }) {
      return Step([setFallback(other, false)], guards: [.unchanged(stableSet.object)])
    }
    return fallbacks.isEmpty
      ? Step([setFallback(stableSet, true)], guards: [.unchanged(deployment)]) : nil
  }

  /// The set that has all pods while no rollout is under way. It need not be the newest: the wish
  /// for reverts may come together with a new template.
  private var stableSet: OwnedReplicaSet? {
    let active = sets.filter(\.isActive)
    guard ["NewReplicaSetAvailable", "DeploymentPaused"].contains(progressingCondition?.reason),
      active.count == 1, let set = active.first,
      set.status.available >= set.desired ?? set.replicas
    else { return nil }
    return set
  }

  /// Gives the Deployment the marked set's template, as `kubectl rollout undo` would. Without its
  /// copies that revision would get the latest configuration, which may be the very fault.
  func revertStep() -> Step? {
    guard spec.options.revertsOnFailure, !spec.isPaused, hasTimedOut, let set = fallbacks.first,
      set.key != newSet?.key, !set.isBeingDeleted, !hasMissingCopy(set.template),
      !set.template.isEmpty
    else { return nil }
    var updated = AppsV1.Deployment(deployment)
    updated.spec.template = set.template
    updated.spec.template.metadata.labels[TemplateHash.label] = nil
    let cause = DeploymentAnnotation.changeCause
    updated.metadata.annotations[cause] = set.object.meta.annotations[cause]
    let event = PlannedEvent(
      regarding: deployment, type: .warning, reason: "RolloutReverted",
      message: "\(subject) has timed out progressing: rolled back to revision \(set.revision)")
    return Step(
      [.update(from: deployment, to: updated.json), setFallback(set, false)], event: event)
  }

  private func setFallback(_ set: OwnedReplicaSet, _ isFallback: Bool) -> Intent {
    var updated = AppsV1.ReplicaSet(set.object)
    updated.metadata.annotations[DeploymentAnnotation.fallback] = isFallback ? "true" : nil
    return .update(from: set.object, to: updated.json)
  }
}
