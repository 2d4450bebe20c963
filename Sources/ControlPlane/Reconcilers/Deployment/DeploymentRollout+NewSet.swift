import Base
import JSON
import Objects
import ReconcilerKit

/// Creates and updates the ReplicaSet for the Deployment's current template.
extension DeploymentRollout {
  enum ReplicaSetCreationResult {
    case create(WriteStep, ObjectKey)
    /// Another object has the name. Incrementing `status.collisionCount` produces a new name.
    case collision
  }

  func planReplicaSetCreation(collisions: Int64) -> ReplicaSetCreationResult {
    let hash = TemplateHash.hashString(of: spec.template.value, collisions: collisions)
    // A name has 253 characters at most (RFC 1123 subdomain).
    let base = String(decoding: key.name.utf8.prefix(253 - 1 - hash.utf8.count), as: UTF8.self)
    let setKey = ObjectKey(.replicaSet, namespace: key.namespace, name: "\(base)-\(hash)")
    guard view[setKey] == nil else { return .collision }
    // If the number of pods that may be added is unknown, start at 0 and scale up later.
    let replicas =
      usesReplicaOverride ? 0 : min(newSetReplicasMax, maxAllowedReplicas(for: nil) ?? 0)
    let message = "Scaled up replica set \(setKey.name) from 0 to \(replicas)"
    let step = WriteStep(
      [.create(.replicaSet, makeReplicaSet(setKey, hash: hash, replicas: replicas))],
      guards: [.unchanged(deployment)],
      event: replicas > 0 ? .normal(deployment, "ScalingReplicaSet", message) : nil)
    return .create(step, setKey)
  }

  private func makeReplicaSet(_ setKey: ObjectKey, hash: String, replicas: Int64) -> JSONObject {
    var template = spec.template
    template.metadata.labels[TemplateHash.label] = hash
    var selector = spec.rawSelector
    selector.matchLabels[TemplateHash.label] = hash
    var replicaSet = AppsV1.ReplicaSet.empty
    (replicaSet.apiVersion, replicaSet.kind) = (Kind.replicaSet.apiVersion, Kind.replicaSet.name)
    replicaSet.metadata = MetaV1.ObjectMeta {
      ($0.name, $0.namespace) = (setKey.name, setKey.namespace)
      $0.labels = template.metadata.labels
      $0.ownerReferences = deployment.controllerReferences
    }
    replicaSet.spec = AppsV1.ReplicaSetSpec {
      ($0.replicas, $0.minReadySeconds) = (replicas, spec.minReadySeconds)
      ($0.selector, $0.template) = (selector, template)
    }
    replicaSet.annotate(
      copiedAnnotations + [(DeploymentAnnotation.revision, String(nextRevision))] + sizeAnnotations)
    return replicaSet.json
  }

  /// The Deployment's annotations that are copied to its newest set, in their original order.
  private var copiedAnnotations: [(name: String, value: String)] {
    AppsV1.Deployment(deployment).metadata.annotations.entries.filter {
      !DeploymentAnnotation.notCopied.contains($0.name)
    }
  }

  /// Updates the newest set with the Deployment's annotations and the highest revision, so that
  /// reusing an old template is a rollback (deploymentutil.SetNewReplicaSetAnnotations). Returns
  /// nil if it is up to date.
  func syncNewReplicaSetStep(of set: OwnedReplicaSet) -> WriteStep? {
    let before = set.object.meta.annotations
    var changes = copiedAnnotations.filter { before[$0.name] != $0.value }
    if set.revision < nextRevision {
      changes.append((DeploymentAnnotation.revision, String(nextRevision)))
      if let old = before[DeploymentAnnotation.revision] {
        changes.append(
          (DeploymentAnnotation.revisionHistory, revisionHistoryText(before, adding: old)))
      }
    }
    guard !changes.isEmpty || set.minReadySeconds != spec.minReadySeconds else { return nil }
    var updated = AppsV1.ReplicaSet(set.object)
    updated.annotate(changes)
    updated.spec.minReadySeconds = spec.minReadySeconds
    return WriteStep(
      [.update(from: set.object, to: updated.json)], guards: [.unchanged(deployment)])
  }

  /// The earlier revisions of a ReplicaSet, limited to the last 2,000 bytes.
  private func revisionHistoryText(_ annotations: [String: String], adding revision: String)
    -> String
  {
    var revisions = (annotations[DeploymentAnnotation.revisionHistory] ?? "").split(byte: ",")[...]
    revisions.append(revision[...])
    var length = revisions.reduce(-1) { $0 + $1.utf8.count + 1 }
    while revisions.count > 1, length > 2000 { length -= revisions.removeFirst().utf8.count + 1 }
    return revisions.joined(separator: ",")
  }

  /// Copies the newest set's revision to the Deployment. Returns nil if it has that revision.
  func syncRevisionStep(_ set: OwnedReplicaSet) -> WriteStep? {
    guard let revision = set.object.meta.annotations[DeploymentAnnotation.revision],
      deployment.meta.annotations[DeploymentAnnotation.revision] != revision
    else { return nil }
    var updated = AppsV1.Deployment(deployment)
    updated.metadata.annotations[DeploymentAnnotation.revision] = revision
    return WriteStep([.update(from: deployment, to: updated.json)])
  }

  /// Deletes the old sets beyond the history limit, lowest revisions first. Sets with pods are
  /// retained.
  func cleanupSteps() -> [WriteStep] {
    guard let limit = spec.revisionHistoryLimit else { return [] }
    let old = oldSets.filter { !$0.isBeingDeleted }.sorted {
      $0.revision != $1.revision ? $0.revision < $1.revision : OwnedReplicaSet.isOlder($0, $1)
    }
    return old.prefix(max(0, old.count - Int(limit)))
      .filter { $0.status.replicas == 0 && $0.replicas == 0 && $0.isObserved }
      .map { WriteStep([.delete($0.object)], guards: [.unchanged(deployment)]) }
  }
}
