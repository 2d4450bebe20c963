import Base
public import JSON
import KubeClientCore
import Objects

/// A Deployment or a Rollout to which an image is deployed.
public struct DeployTarget: Sendable {
  private let object: JSONValue
  /// The Rollout that manages the workload, which may be the workload itself.
  private let rollout: JSONValue?

  /// `rollout` is the Rollout of the same name, if there is one.
  public init(_ object: JSONValue, rollout: JSONValue? = nil) {
    self.object = object
    let isManagedByRollout =
      rollout?.controllerUID == object.uid && object.at("spec", "strategy", "type") != "Recreate"
    self.rollout = isManagedByRollout || object["kind"] == "Rollout" ? rollout : nil
  }

  /// The kind of the object from which this workload was generated, or nil if the user created it.
  /// A canary rollout has both a Deployment and a Rollout, and one is generated from the other.
  public var primaryKind: String? {
    if containers.isEmpty { return "Deployment" }
    return workload.metadata.ownerReferences.contains { $0.kind == "Rollout" } ? "Rollout" : nil
  }

  public var containerNames: [String] { containers.map(\.name) }

  public func image(of container: String) -> String? {
    containers.first { $0.name == container }?.image.nonEmpty
  }

  /// Returns a merge patch that sets a container's image, and applies only if the workload has not
  /// changed since it was read. `cause` is the text that `kubectl rollout history` shows.
  public func patch(setting image: String, of container: String, cause: String) -> JSONValue {
    let changed = containers.map {
      $0.name == container ? $0.value.merging(["image": .string(image)]) : $0.value
    }
    return [
      "metadata": [
        "resourceVersion": object.at("metadata", "resourceVersion"),
        "annotations": ["kubernetes.io/change-cause": .string(cause)],
      ],
      "spec": ["template": ["spec": ["containers": .array(changed)]]],
    ]
  }

  public func rolloutOutcome(of image: String, in container: String) -> StepOutcome {
    guard self.image(of: container) == image else {
      let reason = rollout?.at("status", "failure").string
      return .failed(reason: reason ?? "\(object.name) was rolled back, or its image was changed")
    }
    guard object.isObserved else { return .running(waitingFor: nil) }
    return rollout.map { outcome(ofRollout: $0.at("status")) } ?? deploymentOutcome
  }

  /// Returns the outcome that a Rollout's status reports. A canary succeeds as soon as it serves
  /// traffic, even if the previous version's pods are still running.
  private func outcome(ofRollout status: JSONValue) -> StepOutcome {
    let observed = status["workloadObservedGeneration"]?.int64 ?? 0
    guard object["kind"] == "Rollout" || observed >= object.generation else {
      return .running(waitingFor: "waiting for the rollouts add-on")
    }
    let message = status["message"]?.string
    return switch status["phase"]?.string {
    case "Healthy": .succeeded
    case "Degraded": .failed(reason: message ?? "the Rollout is degraded")
    default: .running(waitingFor: message)
    }
  }

  /// The outcome according to the rule of `kubectl rollout status`.
  private var deploymentOutcome: StepOutcome {
    let deployment = AppsV1.Deployment(value: object)
    let status = deployment.status
    let counts = [status.replicas, status.updatedReplicas, status.availableReplicas]
    if counts.allSatisfy({ $0 == deployment.spec.replicas }) { return .succeeded }
    let progress = status.conditions["Progressing"]
    let message = progress?.message.nonEmpty
    guard progress?.reason == "ProgressDeadlineExceeded" else {
      return .running(waitingFor: message)
    }
    return .failed(reason: message ?? "the Deployment is not progressing")
  }

  private var workload: AnyKind.Workload { AnyKind.Workload(value: object) }
  private var containers: [CoreV1.Container] { workload.spec.template.spec.containers }
}
