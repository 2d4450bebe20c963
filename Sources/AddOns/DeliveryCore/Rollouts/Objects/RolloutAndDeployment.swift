import ControllerRuntimeCore
import JSON
import KubeClientCore
import Objects

/// A Rollout and the Deployment of the same name. The user creates one of the two, and the
/// controller generates the other, which is owned by the first.
///
/// In both cases, the Deployment has the pods and the strategy. The Rollout's status has the
/// progress, so that `kubectl replace` and `rollout undo` cannot change it.
struct RolloutAndDeployment {
  let rollout: JSONValue
  let deployment: JSONValue?
  /// The progress that is stored in the Rollout's status. The controller acts only on stored
  /// progress, so that a crash cannot lose the reason for an action.
  let progress: RolloutProgress?
  /// The Deployment's state, or nil while there is no Deployment that the Rollout can control.
  private(set) var workload: RolloutWorkloadState?

  /// The Deployment annotation with the generation of the Rollout from which it was generated.
  private static let generationAnnotation = "keelson.dev/rollout-generation"

  init?(named name: String, in namespace: String, _ cache: ControllerCache) {
    guard let rollout = cache.object(of: .rollouts, named: name, in: namespace),
      !rollout.isBeingDeleted
    else { return nil }
    self.rollout = rollout
    deployment = cache.object(of: .deployments, named: name, in: namespace)
    progress = rollout["status"].flatMap(RolloutProgress.init(status:))
    guard let deployment, blocker == nil else { return }
    workload = RolloutWorkloadState(
      deployment, sets: cache.objects(of: .replicaSets, controlledBy: deployment))
    if isDeploymentStale { workload?.target = nil }
  }

  /// Whether the Rollout was generated for an annotated Deployment.
  var isGenerated: Bool { deployment.map { rollout.controllerUID == $0.uid } ?? false }

  /// Whether several versions have pods or may get some, so that Services need weights.
  var needsWeights: Bool { workload.flatMap { progress?.hasOnlyStablePods(in: $0) } == false }

  var blocker: String? {
    if isGenerated {
      guard AppsV1.Deployment(value: deployment).spec.strategy.type == "Recreate" else {
        return nil
      }
      return "the Recreate strategy cannot run two versions at the same time; use RollingUpdate"
    }
    guard rollout["spec"]?["template"]?.object != nil else {
      return "spec.template is missing; to use an existing Deployment, delete this Rollout and "
        + "annotate the Deployment with \(ReplicaOverride.strategyAnnotation)"
    }
    guard let deployment, deployment.controllerUID != rollout.uid else { return nil }
    return "a Deployment with this name already exists; "
      + "annotate the Deployment instead, or choose another name"
  }

  private var isDeploymentStale: Bool {
    !isGenerated && deployment?.annotation(Self.generationAnnotation) != String(rollout.generation)
  }

  // MARK: - Synchronizing the Rollout and the Deployment

  /// Returns the writes that create the Rollout for a Deployment with a strategy annotation, or
  /// that delete it after the annotation was removed.
  static func rolloutCreationWrites(of deployment: JSONValue, in cache: ControllerCache)
    -> [APIWrite]
  {
    guard deployment.annotation(ReplicaOverride.strategyAnnotation) != nil else {
      return rolloutRemovalWrites(of: deployment, in: cache)
    }
    guard rollout(of: deployment, in: cache) == nil, !deployment.isBeingDeleted,
      deployment.controllerUID == nil || deployment.annotation(generationAnnotation) == nil
    else { return [] }
    let reference: JSONValue = [
      "apiVersion": "apps/v1", "kind": "Deployment", "name": .string(deployment.name),
    ]
    let fields = deployment.ownerMetadata.merging(["spec": ["workloadRef": reference]])
    return [.create(WatchedCollection.rollouts.objectReference(like: deployment), fields)]
  }

  static func rolloutRemovalWrites(of deployment: JSONValue, in cache: ControllerCache)
    -> [APIWrite]
  {
    let writes = WatchedCollection.deployments.annotationWrites(
      deployment, ReplicaOverride.annotation, nil)
    guard rollout(of: deployment, in: cache)?.controllerUID == deployment.uid else { return writes }
    return [.delete(WatchedCollection.rollouts.objectReference(like: deployment))] + writes
  }

  private static func rollout(of deployment: JSONValue, in cache: ControllerCache) -> JSONValue? {
    cache.object(of: .rollouts, named: deployment.name, in: deployment.namespace)
  }

  /// The writes that copy the spec of a user's Rollout to its Deployment.
  var deploymentUpdate: [APIWrite] {
    guard blocker == nil, isDeploymentStale, let spec = rollout["spec"] else { return [] }
    let annotations: JSONValue = [
      Self.generationAnnotation: .string(String(rollout.generation)),
      ReplicaOverride.strategyAnnotation: .string(spec["strategy"]?.text() ?? ""),
    ]
    let fields: JSONValue = [
      "metadata": ["ownerReferences": rollout.asOwner, "annotations": annotations],
      "spec": spec.merging(["strategy": .null, "workloadRef": .null]),
    ]
    let address = WatchedCollection.deployments.objectReference(like: rollout)
    return [.apply(address, fields, manager: "keelson-rollouts")]
  }

  /// The writes that restore the previous pod template after a rollback: first in the Rollout, if
  /// it has a template, and then in the Deployment.
  var templateRevertWrites: [APIWrite] {
    guard let progress, let deployment, let target = workload?.target,
      target == progress.rolledBack, let template = workload?[progress.desiredVersion]?.template
    else { return [] }
    return [
      WatchedCollection.rollouts.podTemplateWrite(of: rollout, to: template),
      WatchedCollection.deployments.podTemplateWrite(of: deployment, to: template),
    ].compactMap(\.self)
  }

  /// The writes that pass the replica count of each ReplicaSet to the Deployment controller, or
  /// revert the template of a rolled-back version.
  var replicaOverrideWrites: [APIWrite] {
    guard let progress, let deployment, let workload else { return [] }
    // `kubectl rollout status` must see the failure before the template is reverted.
    if progress.failure == nil || workload.showsFailure, let write = templateRevertWrites.first {
      return [write]
    }
    var replicaOverride = ReplicaOverride(
      percents: progress.percents, message: progress.summary(in: workload).message,
      rejected: progress.failure == nil ? nil : progress.rolledBack)
    var isNeeded = !progress.hasOnlyStablePods(in: workload)
    if !isNeeded, case .failure = workload.strategy {
      guard let target = workload.target else { return [] }
      (replicaOverride.rejected, isNeeded) = (target, target != progress.stable)
    }
    return WatchedCollection.deployments.annotationWrites(
      deployment, ReplicaOverride.annotation, isNeeded ? replicaOverride.text : nil)
  }
}
