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

  /// Says how it ended last; nil if it never did.
  var ending: String? {
    guard let exit else { return nil }
    switch exit["reason"]?.string {
    case "OOMKilled":
      let limit = spec?["resources"]?["limits"]?["memory"]?.string
      return "was killed " + (limit.map { "at its memory limit of \($0)" } ?? "for lack of memory")
    case "StartError": return "could not be started (\(clause(of: exit["message"]?.string ?? "")))"
    default: return "ended with exit code \(exit["exitCode"]?.int64 ?? 0)"
    }
  }

  var remedy: String {
    switch exit?["reason"]?.string {
    case "OOMKilled": "give it more memory"
    case "StartError": "correct its command"
    case _ where exit?["exitCode"]?.int64 == 0: "work that is meant to end belongs in a Job"
    default: "see 'kubectl logs\(pod.namespaceFlag) \(pod.meta.name) -c \(name)'"
    }
  }

  /// Returns nil unless it waits or ends for a reason that will not pass by itself.
  var trouble: Explanation? {
    let image = spec?["image"]?.string ?? ""
    switch status["state"]?["waiting"]?["reason"]?.string {
    case "ErrImagePull", "ImagePullBackOff", "InvalidImageName":
      return Explanation(
        "the image \(image) cannot be pulled", pullFailure,
        remedy: "check its name, its registry and the pod's imagePullSecrets")
    case "ErrImageNeverPull":
      return Explanation(
        "its node lacks the image \(image), and imagePullPolicy is Never",
        remedy: "load it with 'keelson image load', or allow the pull")
    case "CreateContainerConfigError", "CreateContainerError", "RunContainerError":
      return Explanation("\(title) cannot be made", waitingMessage ?? "its node gives no reason")
    default:
      guard isLooping, let ending else { return nil }
      return Explanation(
        "\(title) keeps ending", "after \(counted(restarts, "restart")) it \(ending)",
        remedy: remedy)
    }
  }

  /// A back-off's message has that of the last pull at its end.
  private var pullFailure: String {
    let message = waitingMessage ?? "its node gives no reason"
    return message.split(separator: "ErrImagePull: ").last.map(String.init) ?? message
  }
}
