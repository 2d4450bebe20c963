import Base
import JSON
import Objects

/// Puts into words what a node has reported of one container.
struct ContainerReport {
  private let pod: StoredObject
  private let status: JSONValue
  private let spec: JSONValue?
  private let name: String
  let isInit: Bool

  /// Init containers come first.
  static func all(of pod: StoredObject) -> [ContainerReport] {
    let json = pod.json
    let lists = [("initContainerStatuses", "initContainers"), ("containerStatuses", "containers")]
    return lists.flatMap { statuses, specs in
      (json["status"]?[statuses]?.array ?? []).map { status in
        ContainerReport(
          pod: pod, status: status,
          spec: json["spec"]?[specs]?.array?.first { $0["name"] == status["name"] },
          name: status["name"]?.string ?? "", isInit: specs != "containers")
      }
    }
  }

  var title: String { "\(isInit ? "init " : "")container \(name)" }
  var isReady: Bool { status["ready"] == true }
  var isRunning: Bool { status["state"]?["running"] != nil }
  var hasSucceeded: Bool { status["state"]?["terminated"]?["exitCode"]?.int64 == 0 && !isLooping }
  var waitingMessage: String? { status["state"]?["waiting"]?["message"]?.string.map(clause) }

  /// The probe that must succeed next, where the container's spec puts its first question off.
  var delayedProbe: (name: String, seconds: Int64)? {
    let name = status["started"] != true && spec?["startupProbe"] != nil ? "startup" : "readiness"
    let seconds = spec?["\(name)Probe"]?["initialDelaySeconds"]?.int64 ?? 0
    return seconds > 0 ? (name, seconds) : nil
  }

  private var restarts: Int64 { status["restartCount"]?.int64 ?? 0 }
  private var exit: JSONValue? {
    status["state"]?["terminated"] ?? status["lastState"]?["terminated"]
  }

  /// A container that keeps ending is seen in any state, and only now and then in its back-off.
  private var isLooping: Bool {
    status["state"]?["waiting"]?["reason"] == "CrashLoopBackOff"
      || (restarts > 1 && !isReady && exit != nil && pod.pod?.hasEnded == false
        && !(isInit && status["state"]?["terminated"]?["exitCode"]?.int64 == 0))
  }

  /// Describes the container's last termination; nil if it has never terminated.
  var ending: String? {
    guard let exit else { return nil }
    switch exit["reason"]?.string {
    case "OOMKilled":
      let limit = spec?["resources"]?["limits"]?["memory"]?.string
      return "was OOMKilled " + (limit.map { "at its memory limit of \($0)" } ?? "(out of memory)")
    case "StartError": return "could not be started (\(clause(of: exit["message"]?.string ?? "")))"
    default: return "exited with code \(exit["exitCode"]?.int64 ?? 0)"
    }
  }

  var remedy: String {
    switch exit?["reason"]?.string {
    case "OOMKilled": "give it more memory"
    case "StartError" where exit?["message"]?.string?.contains(bytes: "cgroup") == true:
      "check that the pod's container runtime supports the node's cgroups"
    case "StartError": "correct its command"
    case _ where exit?["exitCode"]?.int64 == 0: "use a Job for a task that runs to completion"
    default: "run 'keelson logs\(pod.namespaceFlag) \(pod.meta.name) -c \(name)'"
    }
  }

  /// Explains a container failure that will not resolve automatically; nil if there is none.
  var trouble: Explanation? {
    let image = spec?["image"]?.string ?? ""
    switch status["state"]?["waiting"]?["reason"]?.string {
    case "ErrImagePull", "ImagePullBackOff", "InvalidImageName":
      return Explanation(
        "the image \(image) cannot be pulled", pullFailure,
        remedy: "check the image name, the registry and the pod's imagePullSecrets")
    case "ErrImageNeverPull":
      return Explanation(
        "the image \(image) is not on the node, and imagePullPolicy is Never",
        remedy: "load it with 'keelson image load', or change imagePullPolicy")
    case "CreateContainerConfigError", "CreateContainerError", "RunContainerError":
      return Explanation(
        "\(title) cannot be created", waitingMessage ?? "the node reported no reason")
    default:
      guard isLooping, let ending else { return nil }
      return Explanation(
        "\(title) keeps exiting", "after \(counted(restarts, "restart")) it \(ending)",
        remedy: remedy)
    }
  }

  /// A back-off's message has that of the last pull at its end.
  private var pullFailure: String {
    let message = waitingMessage ?? "the node reported no reason"
    return message.split(separator: "ErrImagePull: ").last.map(String.init) ?? message
  }
}
