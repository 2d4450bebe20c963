import JSON
import Objects
import ReconcilerKit

/// Derives Events from a node's report: a pod or container has started waiting because of an error.
///
/// There is one event for each change of reason, not one for each attempt. A transaction records
/// one event, so if a report has several errors, the statuses of the other containers stay
/// unchanged until the next write.
struct PodFailureEvents {
  /// The pod, with its status before the report.
  let pod: StoredObject
  /// The status with the report merged in.
  let status: CoreV1.PodStatus

  private static let normalReasons: Set<String> = [
    "", "ContainerCreating", "PodInitializing", "Stopped",
  ]
  /// The waiting reasons for which the node records Events itself. A failing image pull alternates
  /// between the two.
  private static let reportedByNode: Set<String> = ["ErrImagePull", "ImagePullBackOff"]

  /// The maximum number of containers in each container list of a pod that get Events.
  private static let containersMax = 32

  /// The status to write next, and its event.
  var nextWrite: (status: CoreV1.PodStatus, note: PlannedEvent?) {
    let earlier = CoreV1.Pod(pod).status
    var status = status
    var first = podEvent
    deferExtraEvents(&status.initContainerStatuses, earlier.initContainerStatuses, first: &first)
    deferExtraEvents(&status.containerStatuses, earlier.containerStatuses, first: &first)
    deferExtraEvents(
      &status.ephemeralContainerStatuses, earlier.ephemeralContainerStatuses, first: &first)
    return (status, first)
  }

  /// Stores the first Event in `first`. Other containers that need one keep their earlier status.
  private func deferExtraEvents(
    _ containers: inout [CoreV1.ContainerStatus], _ earlier: [CoreV1.ContainerStatus],
    first: inout PlannedEvent?
  ) {
    // Limit the number of containers, because each Event costs a write and the node controls the
    // length of the list. Skip duplicate names, which would always look like a change.
    var seen: Set<String> = []
    for index in containers.indices.prefix(Self.containersMax) {
      let name = containers[index].name
      guard seen.insert(name).inserted else { continue }
      let before = earlier.first { $0.name == name }
      guard let event = waitingErrorEvent(of: containers[index], before: before) else { continue }
      if first == nil {
        first = event
      } else if let before {
        containers[index] = before
      } else {
        containers[index].state = .init { $0.waiting = .init { $0.reason = "ContainerCreating" } }
      }
    }
  }

  private var podEvent: PlannedEvent? {
    let (reason, message) = (status.reason, status.message)
    guard !reason.isEmpty, reason != CoreV1.Pod(pod).status.reason else { return nil }
    switch status.phase {
    case "Pending": return makeFailureEvent(message, reason: reason)
    case "Failed" where message.hasPrefix(Self.rejectionPrefix):
      return .warning(pod, reason, String(message.dropFirst(Self.rejectionPrefix.count)))
    case "Failed" where reason == "DeadlineExceeded": return .normal(pod, reason, message)
    default: return nil
    }
  }

  /// The prefix of the message with which a node rejects a pod (kubelet rejectPod).
  private static let rejectionPrefix = "Pod was rejected: "

  private func waitingErrorEvent(
    of container: CoreV1.ContainerStatus, before: CoreV1.ContainerStatus?
  ) -> PlannedEvent? {
    guard let waiting = container.state.waiting else { return nil }
    let (name, reason) = (container.name, waiting.reason)
    guard !name.isEmpty, !Self.normalReasons.contains(reason),
      !Self.reportedByNode.contains(reason), before?.state.waiting?.reason != reason
    else { return nil }
    // An error that applies to the whole pod gets one Event for the pod, not one for each
    // container.
    if status.reason == reason, status.message == waiting.message { return nil }
    guard reason == "CrashLoopBackOff" else {
      return makeFailureEvent(waiting.message, reason: reason)
    }
    // The node records this event itself, except for host processes, which have no image.
    guard container.imageID.isEmpty else { return nil }
    let key = pod.objectKey
    let podDescription = "\(key?.name ?? "")_\(key?.namespace ?? "")(\(pod.meta.uid))"
    return .warning(
      pod, "BackOff", "Back-off restarting failed container \(name) in pod \(podDescription)")
  }

  private func makeFailureEvent(_ message: String, reason: String) -> PlannedEvent {
    .warning(pod, "Failed", "Error: \(message.isEmpty ? reason : message)")
  }
}
