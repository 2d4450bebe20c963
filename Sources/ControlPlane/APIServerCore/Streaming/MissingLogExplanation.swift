import Base
import Objects

/// Explains from the pod's status why a container has no log, with the kubelet's messages
/// (validateContainerLogStatus).
///
/// A node would return the same message. But it may not know the pod yet or may have rejected it,
/// and then cannot explain why the container has not started.
struct MissingLogExplanation {
  let pod: StoredObject
  let container: String
  /// Whether the log of the previous container instance is requested.
  let previous: Bool

  /// Nil if a log exists, or if only the node can determine that.
  var reason: String? {
    let subject =
      "container \(GoStringFormatting.quoted(container)) in pod \(GoStringFormatting.quoted(pod.meta.name))"
    let pod = CoreV1.Pod(pod)
    let status = pod.status.allContainerStatuses.first { $0.name == container }
    let (state, last) = (status?.state, status?.lastState.terminated)
    if previous {
      return last == nil ? "previous terminated \(subject) not found" : nil
    }
    if state?.running != nil || last != nil { return nil }
    if let end = state?.terminated {
      // A container that never started has no start time.
      let hasRun = end.startedAt != nil || !end.containerID.isEmpty
      return hasRun ? nil : "\(subject) is terminated"
    }
    guard status == nil || state?.waiting != nil else {
      return "\(subject) is waiting to start - no logs yet"
    }
    let isFinished = ["Succeeded", "Failed"].contains(pod.status.phase)
    if status == nil, isFinished { return "\(subject) is not available" }
    // The default is that of the kubelet's convertToAPIContainerStatuses.
    let defaultReason = pod.spec.initContainers.isEmpty ? "ContainerCreating" : "PodInitializing"
    let reason = state?.waiting?.reason ?? ""
    return
      "\(subject) is waiting to start: \(Self.waitingMessage(of: reason.isEmpty ? defaultReason : reason))"
  }

  private static func waitingMessage(of reason: String) -> String {
    switch reason {
    case "ErrImagePull": "image can't be pulled"
    case "ImagePullBackOff": "trying and failing to pull image"
    default: reason
    }
  }
}
