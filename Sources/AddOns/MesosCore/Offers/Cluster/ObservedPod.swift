import Base
import JSON
import KubeClientCore
import Objects

/// A pod that the add-on watches: a pod that reserves capacity for an offer, the pod of a task, or
/// an ordinary pod.
struct ObservedPod {
  let meta: ObjectMeta
  let info: PodSummary
  private let status: CoreV1.PodStatus

  private static let launchFailures: Set<String> = [
    "ErrImagePull", "ImagePullBackOff", "InvalidImageName", "CreateContainerError",
    "CreateContainerConfigError",
  ]

  init(_ pod: JSONObject) {
    meta = ObjectMeta(of: pod)
    info = PodSummary(pod)
    status = CoreV1.Pod(pod).status
  }

  /// The ID of the pod's framework, or nil for an ordinary pod.
  var framework: String? {
    let isOurs = [OffersObjectNames.ownNamespace, OffersObjectNames.taskNamespace].contains(
      meta.namespace)
    return isOurs ? meta.labels[OffersObjectNames.frameworkLabel] : nil
  }

  var objectReference: APIObjectReference {
    WatchedCollection.pods.objectReference(of: meta.name, in: meta.namespace)
  }
  var requests: OfferResources { OfferResources(info.requirements.requests) }
  var isBound: Bool { !info.node.isEmpty }
  /// Whether this is an ordinary pod that waits for the scheduler.
  var isWaiting: Bool { framework == nil && !isBound && !info.isGated }

  /// The time from which newly created pods are certain to be scheduled after this pod. Creation
  /// times are whole seconds, and the scheduler orders pods with the same creation time by name.
  var endOfCreationSecond: WallTime? { meta.creationTime?.adding(seconds: 1) }

  var unschedulableReason: String? {
    status.conditions.first { $0.reason == "Unschedulable" }?.message.nonEmpty
  }

  var taskStatus: TaskStatus {
    let container = status.containerStatuses.first ?? .empty
    if info.isTerminal { return terminalStatus(exit: container.state.terminated) }
    if info.phase == .running {
      return TaskStatus(state: .running, address: status.podIP.nonEmpty)
    }
    guard let waiting = container.state.waiting, Self.launchFailures.contains(waiting.reason)
    else { return TaskStatus(state: .staging) }
    let parts = [container.image, waiting.reason, waiting.message]
    let message = parts.filter { !$0.isEmpty }.joined(separator: ": ")
    return TaskStatus(state: .failed, reason: .launchFailed, message: message)
  }

  private func terminalStatus(exit: CoreV1.ContainerStateTerminated?) -> TaskStatus {
    if meta.isBeingDeleted { return TaskStatus(state: .killed) }
    let code = exit.map { "Command exited with status \($0.exitCode)" }
    return TaskStatus(
      state: info.phase == .succeeded ? .finished : .failed,
      reason: exit?.reason == "OOMKilled" ? .memoryLimit : nil,
      message: status.message.nonEmpty ?? exit?.message.nonEmpty ?? code)
  }
}
