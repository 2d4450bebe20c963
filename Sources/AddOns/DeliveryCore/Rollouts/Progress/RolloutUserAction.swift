public import JSON

/// A user's command, such as promote or abort. It stays in `status.request` until it is handled.
public enum RolloutUserAction: String, Sendable {
  /// Ends a pause, or acknowledges that the last attempt was rolled back.
  case promote
  case promoteFully
  case abort
  case undo
  /// Restarts the rollout of the rolled-back version from the first step.
  case retry

  public func rejectionReason(to rollout: JSONValue) -> String? {
    let progress = rollout["status"].flatMap(RolloutProgress.init(status:))
    if let attempt = progress?.attempt {
      if self == .retry { return "a rollout is in progress" }
      guard self == .promote, !attempt.isAtPause else { return nil }
      return "the rollout is not at a pause step; use --full to skip all remaining steps and gates"
    }
    switch self {
    case .promote where progress?.failure != nil: return nil
    case .promote, .promoteFully: return "no rollout is in progress"
    case .abort:
      return
        "no rollout is in progress; to return to the previous version, run 'keelson rollout undo'"
    case .retry:
      return progress?.failed == nil ? "no rolled-back version is available to retry" : nil
    case .undo:
      guard progress?.previous == nil else { return nil }
      return "no previous version is recorded; apply the manifest of the version that you want"
    }
  }
}
