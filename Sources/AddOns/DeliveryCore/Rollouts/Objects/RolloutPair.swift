import ControllerRuntimeCore
import JSON
import KubeClientCore
import Objects

/// A Rollout and the Deployment of the same name. The user makes either, and it owns the other.
///
/// So there is one mechanism for both: the Deployment has the pods and the strategy, and the
/// Rollout's status has the progress, out of the reach of `kubectl replace` and `rollout undo`.
struct RolloutPair {
  let rollout: JSONValue
  let deployment: JSONValue?
  /// The progress as it is stored. Effects follow only from this, so none runs ahead of a crash.
  let progress: RolloutProgress?
  /// This is nil while there is no Deployment that the Rollout can steer.
  private(set) var workload: RolloutTarget?

  /// This annotation of a Deployment says which generation of its Rollout it was made from.
  private static let generationAnnotation = "keelson.dev/rollout-generation"

  /// Returns nil unless the Rollout exists and is not being deleted.
  init?(named name: String, in namespace: String, _ cache: ControllerCache) {
    guard let rollout = cache.object(of: .rollouts, named: name, in: namespace),
      !rollout.isBeingDeleted
    else { return nil }
    self.rollout = rollout
    deployment = cache.object(of: .deployments, named: name, in: namespace)
    progress = rollout["status"].flatMap(RolloutProgress.init(status:))
    guard let deployment, blocker == nil else { return }
    workload = RolloutTarget(
      deployment, sets: cache.objects(of: .replicaSets, controlledBy: deployment))
    if isDeploymentStale { workload?.target = nil }
  }

  /// Returns whether the Rollout was made for an annotated Deployment.
  var isGenerated: Bool { deployment.map { rollout.controllerUID == $0.uid } ?? false }

  /// Whether several versions have pods or may get some, so that Services need weights.
  var needsWeights: Bool { workload.flatMap { progress?.isSteady(in: $0) } == false }

  /// Says why the two cannot work together.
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

  // MARK: - Keeping the two together

  /// Gives an annotated Deployment its Rollout, and frees one that has lost the annotation.
  static func attachWrites(of deployment: JSONValue, in cache: ControllerCache) -> [APIWrite] {
    guard deployment.annotation(ReplicaOverride.strategyAnnotation) != nil else {
      return detachWrites(of: deployment, in: cache)
    }
    guard rollout(of: deployment, in: cache) == nil, !deployment.isBeingDeleted,
      deployment.controllerUID == nil || deployment.annotation(generationAnnotation) == nil
    else { return [] }
    let reference: JSONValue = [
      "apiVersion": "apps/v1", "kind": "Deployment", "name": .string(deployment.name),
    ]
    return [
      .create(
        FollowedCollection.rollouts.address(like: deployment),
        ["metadata": ["ownerReferences": deployment.asOwner], "spec": ["workloadRef": reference]])
    ]
  }

  /// Removes the Deployment's order, and the Rollout that was made for it.
  static func detachWrites(of deployment: JSONValue, in cache: ControllerCache) -> [APIWrite] {
    let writes = FollowedCollection.deployments.annotate(
      deployment, ReplicaOverride.annotation, nil)
    guard rollout(of: deployment, in: cache)?.controllerUID == deployment.uid else { return writes }
    return [.delete(FollowedCollection.rollouts.address(like: deployment))] + writes
  }

  private static func rollout(of deployment: JSONValue, in cache: ControllerCache) -> JSONValue? {
    cache.object(of: .rollouts, named: deployment.name, in: deployment.namespace)
  }

  /// Brings the spec of a user's Rollout into its Deployment.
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
    let address = FollowedCollection.deployments.address(like: rollout)
    return [.apply(address, fields, manager: "keelson-rollouts")]
  }

  /// Replaces a withdrawn template: first in the Rollout if that has one, then in the Deployment.
  var templateRevertWrites: [APIWrite] {
    guard let progress, let deployment, let target = workload?.target,
      target == progress.rolledBack,
      let template = workload?[progress.desiredVersion]?.template
    else { return [] }
    return [
      FollowedCollection.rollouts.setTemplate(of: rollout, to: template),
      FollowedCollection.deployments.setTemplate(of: deployment, to: template),
    ].compactMap(\.self)
  }

  /// Tells the Deployment's controller the sizes, or puts back the template of a withdrawn version.
  var replicaOverrideWrites: [APIWrite] {
    guard let progress, let deployment, let workload else { return [] }
    // Whoever waits in `kubectl rollout status` has to see the failure before the template returns.
    if progress.failure == nil || workload.showsFailure, let write = templateRevertWrites.first {
      return [write]
    }
    var replicaOverride = ReplicaOverride(
      percents: progress.percents, message: progress.summary(in: workload).message,
      rejected: progress.failure == nil ? nil : progress.rolledBack)
    var isNeeded = !progress.isSteady(in: workload)
    if !isNeeded, case .failure = workload.strategy {
      guard let target = workload.target else { return [] }
      (replicaOverride.rejected, isNeeded) = (target, target != progress.stable)
    }
    return FollowedCollection.deployments.annotate(
      deployment, ReplicaOverride.annotation, isNeeded ? replicaOverride.text : nil)
  }
}
