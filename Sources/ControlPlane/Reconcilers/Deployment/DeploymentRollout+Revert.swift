import JSON
import Objects
import ReconcilerKit

/// Rolls back a rollout that exceeds its progress deadline, if the Deployment enables this.
///
/// The set that last completed a rollout has the fallback annotation. A rollback removes it in the
/// same transaction, and only a complete rollout sets it again, so two broken revisions never
/// alternate.
extension DeploymentRollout {
  private var fallbacks: [OwnedReplicaSet] {
    sets.filter { $0.object.meta.annotations[DeploymentAnnotation.fallback] != nil }
  }

  /// Returns the next step that moves the fallback annotation, or nil if it is on the right set.
  func fallbackAnnotationStep() -> WriteStep? {
    guard spec.options.revertsOnFailure else {
      return fallbacks.first.map { WriteStep([fallbackAnnotationIntent($0, false)]) }
    }
    guard let stableSet else { return nil }
    if let other = fallbacks.first(where: { $0.key != stableSet.key }) {
      return WriteStep(
        [fallbackAnnotationIntent(other, false)], guards: [.unchanged(stableSet.object)])
    }
    return fallbacks.isEmpty
      ? WriteStep([fallbackAnnotationIntent(stableSet, true)], guards: [.unchanged(deployment)])
      : nil
  }

  /// The set that has all pods while no rollout is in progress. It may not be the newest, because
  /// automatic rollbacks may be enabled together with a new template.
  private var stableSet: OwnedReplicaSet? {
    let active = sets.filter(\.isActive)
    guard ["NewReplicaSetAvailable", "DeploymentPaused"].contains(progressingCondition?.reason),
      active.count == 1, let set = active.first, set.status.available >= set.desired ?? set.replicas
    else { return nil }
    return set
  }

  /// Restores the template of the last completed rollout, like `kubectl rollout undo`. Skipped if
  /// its ConfigMap or Secret copies are missing, because it would then use the latest
  /// configuration, which may be the cause of the failure.
  func revertStep() -> WriteStep? {
    guard spec.options.revertsOnFailure, !spec.isPaused, hasTimedOut, let set = fallbacks.first,
      set.key != newSet?.key, !set.isBeingDeleted, !referencesDeletedCopy(set.template),
      !set.template.isEmpty
    else { return nil }
    var updated = AppsV1.Deployment(deployment)
    updated.spec.template = set.template
    updated.spec.template.metadata.labels[TemplateHash.label] = nil
    let cause = DeploymentAnnotation.changeCause
    updated.metadata.annotations[cause] = set.object.meta.annotations[cause]
    let event = PlannedEvent.warning(
      deployment, "RolloutReverted",
      "\(subject) has timed out progressing: rolled back to revision \(set.revision)")
    return WriteStep(
      [.update(from: deployment, to: updated.json), fallbackAnnotationIntent(set, false)],
      event: event)
  }

  private func fallbackAnnotationIntent(_ set: OwnedReplicaSet, _ isFallback: Bool) -> WriteIntent {
    var updated = AppsV1.ReplicaSet(set.object)
    updated.metadata.annotations[DeploymentAnnotation.fallback] = isFallback ? "true" : nil
    return .update(from: set.object, to: updated.json)
  }
}
