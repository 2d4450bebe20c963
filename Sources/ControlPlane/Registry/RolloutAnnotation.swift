public import Objects

/// The annotations by which a Deployment asks for more than Kubernetes' rollouts.
public enum RolloutAnnotation: String, CaseIterable, Sendable {
  case revertOnFailure = "keelson.dev/revert-on-failure"
  case rolloutOnChange = "keelson.dev/rollout-on-change"
  case restartOnChange = "keelson.dev/restart-on-change"
  case canarySeconds = "keelson.dev/canary-seconds"

  /// Says what to change so that the annotation is understood; nil where it is.
  public func advice(on value: String, in kind: Kind) -> String? {
    guard kind == .deployment else { return "it belongs in a Deployment's own metadata" }
    if self == .canarySeconds { return Int64(value) ?? -1 >= 0 ? nil : "write a whole number" }
    return value == "true" || value == "false" ? nil : #"write "true" or "false""#
  }
}

extension ObjectMeta {
  public subscript(annotation: RolloutAnnotation) -> String? { annotations[annotation.rawValue] }
}
