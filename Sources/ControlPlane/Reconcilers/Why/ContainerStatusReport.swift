import Base
import JSON
import Objects

/// Describes the status that a node has reported for one container.
struct ContainerStatusReport {
  private let pod: StoredObject
  private let status: CoreV1.ContainerStatus
  private let spec: CoreV1.Container?
  let isInit: Bool

  /// Returns the reports of a pod's containers, init containers first.
  static func containerReports(of pod: StoredObject) -> [ContainerStatusReport] {
    func makeReports(
      _ statuses: [CoreV1.ContainerStatus], _ specs: [CoreV1.Container], isInit: Bool
    ) -> [ContainerStatusReport] {
      statuses.map { status in
        ContainerStatusReport(
          pod: pod, status: status, spec: specs.first { $0.name == status.name }, isInit: isInit)
      }
    }
    let (spec, status) = (CoreV1.Pod(pod).spec, CoreV1.Pod(pod).status)
    return makeReports(status.initContainerStatuses, spec.initContainers, isInit: true)
      + makeReports(status.containerStatuses, spec.containers, isInit: false)
  }

  var title: String { "\(isInit ? "init " : "")container \(status.name)" }
  var isReady: Bool { status.ready }
  var isRunning: Bool { status.state.running != nil }
  var hasSucceeded: Bool { status.state.terminated?.exitCode == 0 && !isCrashLooping }

  var waitingMessage: String? {
    status.state.waiting.flatMap { $0.message.isEmpty ? nil : formatAsClause(of: $0.message) }
  }

  /// The probe that must succeed next, if it has an initial delay.
  var delayedProbe: (name: String, seconds: Int64)? {
    let startup = status.started == true ? nil : spec?.startupProbe
    let seconds = (startup ?? spec?.readinessProbe)?.initialDelaySeconds ?? 0
    return seconds > 0 ? (startup == nil ? "readiness" : "startup", seconds) : nil
  }

  private var restarts: Int64 { status.restartCount }
  private var exit: CoreV1.ContainerStateTerminated? {
    status.state.terminated ?? status.lastState.terminated
  }

  /// A crash loop can be observed in any state, not only in CrashLoopBackOff.
  private var isCrashLooping: Bool {
    status.state.waiting?.reason == "CrashLoopBackOff"
      || (restarts > 1 && !isReady && exit != nil && pod.pod?.isTerminal == false
        && !(isInit && status.state.terminated?.exitCode == 0))
  }

  /// Describes the container's last termination; nil if it has never terminated.
  var terminationDescription: String? {
    guard let exit else { return nil }
    switch exit.reason {
    case "OOMKilled":
      let limit = spec?.resources.limits["memory"]
      return "was OOMKilled " + (limit.map { "at its memory limit of \($0)" } ?? "(out of memory)")
    case "StartError": return "could not be started (\(formatAsClause(of: exit.message)))"
    default: return "exited with code \(exit.exitCode)"
    }
  }

  /// The exit code after SIGSYS.
  private static let seccompExitCode: Int64 = 159

  var suggestion: String {
    switch exit?.reason {
    case "OOMKilled": "give it more memory"
    case "StartError" where exit?.message.contains(bytes: "cgroup") == true:
      "check that the pod's container runtime supports the node's cgroups"
    case "StartError": "correct its command"
    case _ where exit?.exitCode == Self.seccompExitCode:
      "the seccomp profile kills 32-bit programs; see 'keelson help containers'"
    case _ where exit?.exitCode == 0 && (spec?.livenessProbe ?? spec?.startupProbe) != nil:
      "check its \(spec?.livenessProbe == nil ? "startup" : "liveness") probe, because a failure "
        + "of that probe stops the container"
    case _ where exit?.exitCode == 0: "use a Job for a task that runs to completion"
    default: "run 'keelson logs\(pod.namespaceFlag) \(pod.meta.name) -c \(status.name)'"
    }
  }

  /// Explains a container failure that will not resolve automatically; nil if there is none.
  var problem: StatusExplanation? {
    let image = awaitedVolumeImage ?? spec?.image ?? ""
    let policy = awaitedVolumeImage == nil ? "imagePullPolicy" : "the volume's pullPolicy"
    switch status.state.waiting?.reason {
    case "ErrImagePull", "ImagePullBackOff", "InvalidImageName":
      if pullFailure.contains(bytes: "only root can run containers") {
        return StatusExplanation("its node cannot run images", pullFailure)
      }
      return StatusExplanation(
        "the image \(image) cannot be pulled", pullFailure,
        suggestion: "check the image name, the registry and the pod's imagePullSecrets")
    case "ErrImageNeverPull":
      return StatusExplanation(
        "the image \(image) is not on the node, and \(policy) is Never",
        suggestion: "load it with 'keelson image load', or change \(policy)")
    case "CreateContainerConfigError", "CreateContainerError", "RunContainerError":
      return StatusExplanation(
        "\(title) cannot be created", waitingMessage ?? "the node reported no reason")
    default:
      guard isCrashLooping, let terminationDescription else { return nil }
      return StatusExplanation(
        "\(title) keeps exiting",
        "after \(pluralize(restarts, "restart")) it \(terminationDescription)",
        suggestion: suggestion)
    }
  }

  /// The image of a volume, if the container is waiting for that image instead of its own.
  private var awaitedVolumeImage: String? {
    let volumes = CoreV1.Pod(pod).spec.value["volumes"]?.array ?? []
    return volumes.compactMap { $0["image"]?["reference"]?.string }.first {
      $0 != spec?.image && waitingMessage?.contains(bytes: "image \"\($0)\"") == true
    }
  }

  /// The error of the last pull, which is at the end of a backoff message.
  private var pullFailure: String {
    let message = waitingMessage ?? "the node reported no reason"
    return message.split(separator: "ErrImagePull: ").last.map(String.init) ?? message
  }
}
