import Base
import JSON
import KubeClientCore
import Objects

/// A pod as the add-on sees it: a reservation, a task or an ordinary pod.
struct ObservedPod {
  let meta: ObjectMeta
  let info: PodSummary
  private let status: JSONValue

  private static let launchFailures: Set<String> = [
    "ErrImagePull", "ImagePullBackOff", "InvalidImageName", "CreateContainerError",
    "CreateContainerConfigError",
  ]

  init(_ pod: JSONObject) {
    meta = ObjectMeta(of: pod)
    info = PodSummary(pod)
    status = pod["status"] ?? .null
  }

  /// The ID of the pod's framework, or nil for an ordinary pod.
  var framework: String? {
    let isOurs = [OfferNames.ownNamespace, OfferNames.taskNamespace].contains(meta.namespace)
    return isOurs ? meta.labels[OfferNames.frameworkLabel] : nil
  }

  var address: ObjectAddress { FollowedCollection.pods.address(of: meta.name, in: meta.namespace) }
  var requests: Resources { Resources(info.requirements.requests) }
  var isBound: Bool { !info.node.isEmpty }
  /// Whether this is an ordinary pod that waits for the scheduler.
  var isWaiting: Bool { framework == nil && !isBound && !info.isGated }

  /// The time from which a new pod is scheduled after this one. Creation times are whole seconds,
  /// and the scheduler orders the pods of one second by name.
  var endOfCreationSecond: WallTime? { meta.creationTime?.adding(seconds: 1) }

  /// The scheduler's message, if the pod is unschedulable.
  var unschedulableReason: String? {
    status["conditions"]?.array?.first { $0["reason"] == "Unschedulable" }?["message"]?.string
  }

  var taskStatus: TaskStatus {
    let container = status["containerStatuses"]?[0]?["state"] ?? .null
    if info.isTerminal { return terminalStatus(exit: container["terminated"] ?? .null) }
    if info.phase == .running {
      return TaskStatus(state: .running, address: status["podIP"]?.string)
    }
    guard let waiting = container["waiting"],
      Self.launchFailures.contains(waiting["reason"]?.string ?? "")
    else { return TaskStatus(state: .staging) }
    let parts = [status["containerStatuses"]?[0]?["image"], waiting["reason"], waiting["message"]]
    let message = parts.compactMap { $0?.string }.joined(separator: ": ")
    return TaskStatus(state: .failed, reason: .launchFailed, message: message)
  }

  private func terminalStatus(exit: JSONValue) -> TaskStatus {
    if meta.isBeingDeleted { return TaskStatus(state: .killed) }
    let code = exit["exitCode"]?.int64.map { "Command exited with status \($0)" }
    return TaskStatus(
      state: info.phase == .succeeded ? .finished : .failed,
      reason: exit["reason"] == "OOMKilled" ? .memoryLimit : nil,
      message: status["message"]?.string ?? exit["message"]?.string ?? code)
  }
}
