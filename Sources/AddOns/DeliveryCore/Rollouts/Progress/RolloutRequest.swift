public import JSON

/// A person's wish. It lies in `status.request` until the controller has granted it.
public enum RolloutRequest: String, Sendable {
  /// Ends a pause, or acknowledges that the last attempt was taken back.
  case promote
  case promoteFully
  case abort
  case undo

  /// Says why the request would do nothing to this Rollout. Returns nil if it makes sense.
  public func objection(to rollout: JSONValue) -> String? {
    let progress = rollout["status"].flatMap(Progress.init(status:))
    if let attempt = progress?.attempt {
      guard self == .promote, !attempt.isAtPause else { return nil }
      return "it is not at a pause step; --full skips all steps and gates"
    }
    switch self {
    case .promote where progress?.failure != nil: return nil
    case .promote, .promoteFully: return "no rollout is under way"
    case .abort: return "no rollout is under way; undo returns to the previous version"
    case .undo:
      guard progress?.previous == nil else { return nil }
      return "no previous version is known; apply the template that you want"
    }
  }
}
