import JSON
public import KubeClientCore
import Objects

extension APIObjectReference {
  /// The ConfigMap that enables replica overrides. While it exists, the Deployment controller lets
  /// this add-on scale the ReplicaSets of Deployments that have a rollout strategy.
  public static let replicaOverrideSwitch = Self(
    "v1", "ConfigMap", namespace: ReplicaOverride.switchNamespace, name: ReplicaOverride.switchName)
}

/// The collections that the rollout controller watches.
extension WatchedCollection {
  static let rollouts = Self("keelson.dev/v1", "Rollout")
  static let deployments = Self("apps/v1", "Deployment")
  static let replicaSets = Self("apps/v1", "ReplicaSet", label: RolloutWorkloadState.hashLabel)
  static let services = Self("v1", "Service")
  static let gateJobs = Self("batch/v1", "Job", label: RolloutGateChecks.attemptLabel)

  public static let ofRollouts = [rollouts, deployments, replicaSets, services, gateJobs]

  func objectReference(like object: JSONValue) -> APIObjectReference {
    objectReference(of: object.name, in: object.namespace)
  }

  /// Returns the write that sets an annotation, or removes it if `value` is nil. Returns no write
  /// if nothing would change.
  func annotationWrites(_ object: JSONValue, _ key: String, _ value: String?) -> [APIWrite] {
    guard object.annotation(key) != value else { return [] }
    return [
      .patch(
        objectReference(like: object), ["metadata": ["annotations": [key: .optionalString(value)]]])
    ]
  }

  /// Returns the write that replaces the pod template. It fails if the object has changed since it
  /// was read.
  func podTemplateWrite(of object: JSONValue, to template: JSONValue) -> APIWrite? {
    guard let old = object["spec"]?["template"]?.object, let new = template.object, old != new
    else { return nil }
    let patch: JSONValue = [
      "metadata": ["resourceVersion": object.at("metadata", "resourceVersion")],
      "spec": ["template": .object(JSONMergePatch.difference(from: old, to: new))],
    ]
    return .patch(objectReference(like: object), patch)
  }
}
