import APICalls
public import JSON

/// A Deployment or a Rollout, as far as deploying an image to it goes.
public struct Workload: Sendable {
  private let object: JSONValue

  public init(_ object: JSONValue) {
    self.object = object
  }

  /// A canary has both a Deployment and a Rollout. This is the kind of the one that the user wrote,
  /// if that is the other one.
  public var leadingKind: String? {
    if containers.isEmpty { return "Deployment" }
    let owners = object.at("metadata", "ownerReferences").elements
    return owners.contains { $0["kind"] == "Rollout" } ? "Rollout" : nil
  }

  public var containerNames: [String] { containers.compactMap { $0["name"]?.string } }

  public func image(of container: String) -> String? {
    containers.first { $0["name"]?.string == container }?["image"]?.string
  }

  /// Returns a merge patch that holds only while the workload is as it was seen. `kubectl rollout
  /// history` shows the cause.
  public func patch(setting image: String, of container: String, cause: String) -> JSONValue {
    let changed = containers.map {
      $0["name"]?.string == container ? $0.merging(["image": .string(image)]) : $0
    }
    return [
      "metadata": [
        "resourceVersion": object.at("metadata", "resourceVersion"),
        "annotations": ["kubernetes.io/change-cause": .string(cause)],
      ],
      "spec": ["template": ["spec": ["containers": .array(changed)]]],
    ]
  }

  /// Tells how far the rollout of the present template has come.
  public var outcome: StepOutcome {
    let status = object.at("status")
    guard status["observedGeneration"] == object.at("metadata", "generation") else {
      return .running(waitingFor: nil)
    }
    guard object["kind"] == "Rollout" else { return deploymentOutcome }
    let message = status["message"]?.string
    return switch status["phase"]?.string {
    case "Healthy": .succeeded
    case "Degraded": .failed(reason: message ?? "the Rollout is degraded")
    default: .running(waitingFor: message)
    }
  }

  /// This is the rule of `kubectl rollout status`.
  private var deploymentOutcome: StepOutcome {
    let wanted = object.at("spec", "replicas").int64
    let counts = ["replicas", "updatedReplicas", "availableReplicas"]
    if counts.allSatisfy({ object.at("status", $0).int64 ?? 0 == wanted }) { return .succeeded }
    let progress = object.condition("Progressing")
    let message = progress["message"]?.string
    guard progress["reason"] == "ProgressDeadlineExceeded" else {
      return .running(waitingFor: message)
    }
    return .failed(reason: message ?? "the Deployment makes no progress")
  }

  private var containers: [JSONValue] {
    object.at("spec", "template", "spec", "containers").elements
  }
}
