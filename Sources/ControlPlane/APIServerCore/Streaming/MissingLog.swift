import Base
import JSON
import Objects

/// Explains from the pod's status why a container has no log, with the kubelet's messages
/// (validateContainerLogStatus).
///
/// A node would return the same message. But it may not know the pod yet or may have rejected it,
/// and then cannot explain why the container has not started.
struct MissingLog {
  let pod: StoredObject
  let container: String
  /// Whether the log of the previous container instance is requested.
  let previous: Bool

  /// Nil if a log exists, or if only the node can determine that.
  var reason: String? {
    let subject = "container \(GoText.quoted(container)) in pod \(GoText.quoted(pod.meta.name))"
    let status = status
    let state = status?["state"]
    let last = status?["lastState"]?["terminated"]
    if previous {
      return last == nil ? "previous terminated \(subject) not found" : nil
    }
    if state?["running"] != nil || last != nil { return nil }
    if let end = state?["terminated"] {
      // A container that never started has no start time.
      let hasRun = end["startedAt"]?.string != nil || end["containerID"]?.string != nil
      return hasRun ? nil : "\(subject) is terminated"
    }
    guard status == nil || state?["waiting"] != nil else {
      return "\(subject) is waiting to start - no logs yet"
    }
    if status == nil, isPodFinished { return "\(subject) is not available" }
    let reason = state?["waiting"]?["reason"]?.string ?? initialReason
    return "\(subject) is waiting to start: \(Self.text(of: reason))"
  }

  private static func text(of reason: String) -> String {
    switch reason {
    case "ErrImagePull": "image can't be pulled"
    case "ImagePullBackOff": "trying and failing to pull image"
    default: reason
    }
  }

  private var status: JSONValue? {
    for list in ["containerStatuses", "initContainerStatuses", "ephemeralContainerStatuses"] {
      let statuses = pod.json["status"]?[list]?.array ?? []
      if let found = statuses.first(where: { $0["name"]?.string == container }) { return found }
    }
    return nil
  }

  private var isPodFinished: Bool {
    ["Succeeded", "Failed"].contains(pod.json["status"]?["phase"]?.string)
  }

  /// The waiting reason of a container without a reported status (kubelet
  /// convertToAPIContainerStatuses).
  private var initialReason: String {
    (pod.json["spec"]?["initContainers"]?.array ?? []).isEmpty
      ? "ContainerCreating" : "PodInitializing"
  }
}
