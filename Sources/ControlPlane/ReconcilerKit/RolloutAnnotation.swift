public import Objects

/// The Deployment annotations that enable Keelson's extensions to Kubernetes rollouts.
public enum RolloutAnnotation: String, CaseIterable, Sendable {
  case revertOnFailure = "keelson.dev/revert-on-failure"
  case rolloutOnChange = "keelson.dev/rollout-on-change"
  case restartOnChange = "keelson.dev/restart-on-change"
  case canarySeconds = "keelson.dev/canary-seconds"

  /// Returns how to fix an invalid or misplaced annotation, or nil if it is valid.
  public func validationMessage(on value: String, in kind: Kind) -> String? {
    guard kind == .deployment else { return "set it in the top-level metadata of a Deployment" }
    if self == .canarySeconds {
      return Int64(value) ?? -1 >= 0 ? nil : "the value must be a non-negative integer"
    }
    return value == "true" || value == "false" ? nil : #"the value must be "true" or "false""#
  }
}

extension ObjectMeta {
  public subscript(annotation: RolloutAnnotation) -> String? { annotations[annotation.rawValue] }
}
