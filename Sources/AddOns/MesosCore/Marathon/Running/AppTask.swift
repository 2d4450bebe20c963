import Base
import JSON
import KubeClientCore
import Objects

/// A pod of an app, seen as one of Marathon's tasks.
struct AppTask {
  let app: PathID
  let pod: JSONValue
  private let status: CoreV1.PodStatus

  enum State: String {
    case staging = "TASK_STAGING"
    case running = "TASK_RUNNING"
    case killing = "TASK_KILLING"
  }

  /// Returns nil for a pod that belongs to no app or has terminated.
  init?(_ pod: JSONValue) {
    status = CoreV1.Pod(value: pod).status
    guard let app = pod.appID, !["Failed", "Succeeded"].contains(status.phase) else { return nil }
    (self.app, self.pod) = (app, pod)
  }

  var id: String { app.taskPrefix + pod.name }
  var objectReference: APIObjectReference {
    WatchedCollection.taskPods.objectReference(of: pod.name)
  }
  var node: String? { CoreV1.Pod(value: pod).spec.nodeName.nonEmpty }
  /// The task's host. It is the pod's IP address, because clients combine a task's host with its
  /// ports.
  var host: String? { status.podIP.nonEmpty }
  var stagedAt: WallTime? { CoreV1.Pod(value: pod).metadata.creationTimestamp }
  var startedAt: WallTime? { container.state.running?.startedAt }
  var isReady: Bool { state == .running && status.conditions.isTrue("Ready") }

  var state: State { pod.isBeingDeleted ? .killing : startedAt == nil ? .staging : .running }

  var version: WallTime {
    WallTime(milliseconds: pod.label(AppWorkload.MetadataKey.version).flatMap { Int64($0) } ?? 0)
  }

  var ports: [Int] {
    (pod.annotation(AppWorkload.MetadataKey.ports) ?? "").split(byte: ",").compactMap { Int($0) }
  }

  /// Returns whether the task is healthy. Returns nil if the app has no health check, or while
  /// failures are ignored during the grace period.
  func isHealthy(by checks: AppProbes?, now: WallTime) -> Bool? {
    guard let checks, let grace = checks.graceSeconds, state == .running, let startedAt else {
      return nil
    }
    let hasPassed = container.started == true
    if checks.hasReadinessCheck ? hasPassed : isReady { return true }
    let wasReady = hasPassed && (readinessChangedAt ?? startedAt) > startedAt
    return wasReady || now.milliseconds - startedAt.milliseconds > grace * 1000 ? false : nil
  }

  var readinessChangedAt: WallTime? { status.conditions["Ready"]?.lastTransitionTime }

  // MARK: - Failures

  struct Failure: Equatable {
    let time: WallTime
    let message: String
  }

  /// The last exit of the task's program, or else the reason why it cannot start.
  var failure: Failure? {
    guard let end = container.state.terminated ?? container.lastState.terminated,
      let time = end.finishedAt
    else {
      guard let stagedAt, let message = waiting.message.nonEmpty else { return nil }
      return Failure(time: stagedAt, message: message)
    }
    let words = ["Command exited with status \(end.exitCode)", end.reason, end.message].filter {
      !$0.isEmpty
    }
    return Failure(time: time, message: words.joined(separator: ": "))
  }

  var waitingReason: String? {
    waiting.message.nonEmpty ?? status.conditions["PodScheduled"]?.message.nonEmpty
  }

  var isDelayed: Bool {
    ["CrashLoopBackOff", "ImagePullBackOff", "ErrImagePull"].contains(waiting.reason)
  }

  /// Returns the remaining backoff. The node agent reports it only in a message, such as "back-off
  /// 20s restarting".
  func remainingBackoffSeconds(after now: WallTime) -> Int {
    let words = waiting.message.split(byte: " ")
    guard isDelayed, let failure, words.count > 1, let pause = Duration(goText: String(words[1]))
    else { return 0 }
    return Int(max(failure.time.milliseconds + pause.milliseconds - now.milliseconds, 0) / 1000)
  }

  private var waiting: CoreV1.ContainerStateWaiting { container.state.waiting ?? .empty }

  /// The status of the task's container, or of the init container that fetches artifacts if that
  /// has failed.
  private var container: CoreV1.ContainerStatus {
    if status.conditions["Initialized"]?.status == "False",
      let fetcher = status.initContainerStatuses.first, fetcher.state.waiting != nil
    {
      return fetcher
    }
    return status.containerStatuses.first ?? .empty
  }
}
