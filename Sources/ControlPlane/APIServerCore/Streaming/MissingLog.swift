import Base
import JSON
import Objects

/// Why a container has no log, by its pod's status, in the kubelet's words
/// (validateContainerLogStatus).
///
/// A node would say the same. But it may not have heard of the pod yet, or refuse to run it, and
/// then has no word for what people ask: why nothing has begun.
struct MissingLog {
  let pod: StoredObject
  let container: String
  /// Of the attempt before the present one.
  let previous: Bool

  /// Nil where there is a log, or where only the node can tell.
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
      // One that never began has no time at which it did.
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

  /// Of a container that its node has said nothing of (kubelet convertToAPIContainerStatuses).
  private var initialReason: String {
    (pod.json["spec"]?["initContainers"]?.array ?? []).isEmpty
      ? "ContainerCreating" : "PodInitializing"
  }
}
