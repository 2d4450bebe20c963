import Base
import JSON
import KubeClientCore

/// A pod of an app, seen as one of Marathon's tasks.
struct AppTask {
  let app: PathID
  let pod: JSONValue

  enum State: String {
    case staging = "TASK_STAGING"
    case running = "TASK_RUNNING"
    case killing = "TASK_KILLING"
  }

  /// Returns nil for a pod that belongs to no app or has terminated.
  init?(_ pod: JSONValue) {
    guard let app = pod.appID, !["Failed", "Succeeded"].contains(pod["status"]?["phase"]?.string)
    else { return nil }
    self.app = app
    self.pod = pod
  }

  var id: String { app.taskPrefix + pod.name }
  var address: ObjectAddress { FollowedCollection.taskPods.address(of: pod.name) }
  var node: String? { pod["spec"]?["nodeName"]?.string }
  /// The pod's IP address, because clients combine a task's host with its ports.
  var host: String? { pod["status"]?["podIP"]?.string }
  var stagedAt: WallTime? { pod["metadata"]?["creationTimestamp"]?.time }
  var startedAt: WallTime? { container["state"]?["running"]?["startedAt"]?.time }
  var isReady: Bool { state == .running && pod.condition("Ready")["status"] == "True" }

  var state: State { pod.isBeingDeleted ? .killing : startedAt == nil ? .staging : .running }

  var version: WallTime {
    let label = pod["metadata"]?["labels"]?[AppWorkload.MetadataKey.version]?.string
    return WallTime(milliseconds: label.flatMap { Int64($0) } ?? 0)
  }

  var ports: [Int] {
    (pod.annotation(AppWorkload.MetadataKey.ports) ?? "").split(byte: ",").compactMap { Int($0) }
  }

  /// Returns nil without a health check, and while its failures do not count yet.
  func isHealthy(by checks: Checks?, now: WallTime) -> Bool? {
    guard let checks, let grace = checks.graceSeconds, state == .running, let startedAt else {
      return nil
    }
    let hasPassed = container["started"] == true
    if checks.hasReadinessCheck ? hasPassed : isReady { return true }
    let wasReady = hasPassed && (readinessChangedAt ?? startedAt) > startedAt
    return wasReady || now.milliseconds - startedAt.milliseconds > grace * 1000 ? false : nil
  }

  var readinessChangedAt: WallTime? { pod.condition("Ready")["lastTransitionTime"]?.time }

  // MARK: - Failures

  struct Failure: Equatable {
    let time: WallTime
    let message: String
  }

  /// The last exit of the task's program, or else the reason why it cannot start.
  var failure: Failure? {
    guard let end = container["state"]?["terminated"] ?? container["lastState"]?["terminated"],
      let time = end["finishedAt"]?.time
    else {
      guard let stagedAt, let message = waiting["message"]?.string else { return nil }
      return Failure(time: stagedAt, message: message)
    }
    let exit = "Command exited with status \(end["exitCode"]?.int64 ?? 0)"
    let words = [exit, end["reason"]?.string, end["message"]?.string].compactMap(\.self)
    return Failure(time: time, message: words.joined(separator: ": "))
  }

  /// The reason why the scheduler or the node agent is waiting.
  var waitingReason: String? {
    (waiting["message"] ?? pod.condition("PodScheduled")["message"])?.string
  }

  /// Whether the task is in backoff between two start attempts.
  var isDelayed: Bool {
    ["CrashLoopBackOff", "ImagePullBackOff", "ErrImagePull"].contains(waiting["reason"]?.string)
  }

  /// Returns the remaining backoff. The node agent reports it only in a message, such as "back-off
  /// 20s restarting".
  func delaySeconds(after now: WallTime) -> Int {
    let words = (waiting["message"]?.string ?? "").split(byte: " ")
    guard isDelayed, let failure, words.count > 1, let pause = Duration(goText: String(words[1]))
    else { return 0 }
    return Int(max(failure.time.milliseconds + pause.milliseconds - now.milliseconds, 0) / 1000)
  }

  private var waiting: JSONValue { container["state"]?["waiting"] ?? [:] }

  /// The status of the task's container, or of the fetcher if that has failed.
  private var container: JSONValue {
    if pod.condition("Initialized")["status"] == "False",
      let fetcher = pod["status"]?["initContainerStatuses"]?[0], fetcher["state"]?["waiting"] != nil
    {
      return fetcher
    }
    return pod["status"]?["containerStatuses"]?[0] ?? [:]
  }
}
