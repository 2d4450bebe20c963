import Base
public import JSON
import KubeClientCore
import Objects

/// The one container of a service's pod, as its node reports it.
public struct Container: Hashable, Sendable {
  public let pod: String
  public let service: String
  public let node: String
  public let state: State
  public let restarts: Int
  /// Whether the pod has terminated, so that its container will not start again.
  public let isFinished: Bool
  public let isTerminating: Bool
  let version: String?
  /// Whether the pod has `ContainerControl.stopAnnotation`.
  public let isSuspended: Bool
  /// Whether the container has failed repeatedly, and the node is waiting to restart it.
  let isBackingOff: Bool
  let deletionCost: Int?
  let imageID: String
  let spec: JSONValue
  let hostAddress: String
  let startTime: WallTime?

  public enum State: Hashable, Sendable {
    case waiting(reason: String)
    /// The container will not start without user action.
    case stuck(reason: String)
    case running(isReady: Bool)
    case exited(code: Int)
  }

  private static let permanentReasons: Set = [
    "ErrImagePull", "ImagePullBackOff", "ErrImageNeverPull", "InvalidImageName",
    "CreateContainerConfigError",
  ]

  public init(pod object: JSONValue) {
    let status = object["status"] ?? [:]
    pod = object["metadata"]?["name"]?.string ?? ""
    service = object.label(ComposeMetadata.service) ?? ""
    node = object["spec"]?["nodeName"]?.string ?? ""
    version = object.label(ComposeMetadata.version)
    isTerminating = object["metadata"]?["deletionTimestamp"]?.string != nil
    isFinished = ["Succeeded", "Failed"].contains(status["phase"]?.string)
    restarts = Int(status["containerStatuses"]?[0]?["restartCount"]?.int64 ?? 0)
    state = Self.state(status)
    isSuspended = object.annotation(ContainerControl.stopAnnotation) != nil
    deletionCost = object.annotation(ComposeMetadata.deletionCost).flatMap { Int($0) }
    let own = status["containerStatuses"]?[0] ?? [:]
    (isBackingOff, imageID) = (
      own.at("state", "waiting", "reason") == "CrashLoopBackOff", own["imageID"]?.string ?? ""
    )
    spec = object["spec"]?["containers"]?[0] ?? [:]
    startTime = own.at("state", "running", "startedAt").string.flatMap(WallTime.init(rfc3339:))
    hostAddress = status["hostIP"]?.string ?? ""
  }

  private static func state(_ status: JSONValue) -> State {
    let container = status["containerStatuses"]?[0]
    let (now, before) = (container?["state"], container?["lastState"])
    if now?["running"]?.object != nil { return .running(isReady: container?["ready"] == true) }
    if let end = now?["terminated"] ?? before?["terminated"] {
      if end["reason"] == "StartError" { return .stuck(reason: explanation(end)) }
      return .exited(code: Int(end["exitCode"]?.int64 ?? 0))
    }
    if status["phase"] == "Failed" { return .stuck(reason: explanation(status)) }
    let unscheduled = status["conditions"]?.array?.first { $0["reason"] == "Unschedulable" }
    let cause = now?["waiting"] ?? unscheduled ?? [:]
    let reason = explanation(cause)
    let isPermanent =
      permanentReasons.contains(cause["reason"]?.string ?? "")
      || reason.contains(bytes: ContainerControl.privateSubnetConflict)
    return isPermanent ? .stuck(reason: reason) : .waiting(reason: reason)
  }

  private static func explanation(_ cause: JSONValue) -> String {
    cause["message"]?.string ?? cause["reason"]?.string ?? "Pending"
  }

  public var isStuck: Bool {
    if case .stuck = state { true } else { false }
  }

  public var isRunning: Bool {
    if case .running = state { true } else { false }
  }

  /// Whether commands can choose their user.
  public var allowsAnyUser: Bool {
    spec.at("env").elements.contains { $0["name"]?.string == ContainerControl.anyUserVariable }
  }

  public var exitCode: Int? {
    if case .exited(let code) = state { code } else { nil }
  }

  public var hasRun: Bool {
    switch state {
    case .running, .exited: true
    case .waiting, .stuck: false
    }
  }

  public var statusText: String {
    switch state {
    case .waiting(let reason), .stuck(let reason): "waiting: \(reason)"
    case .running where isTerminating: "stopping"
    case .running where spec["readinessProbe"]?.object == nil: "running"
    case .running(let isReady): isReady ? "running (healthy)" : "running (not healthy)"
    case .exited(let code): "exited (\(code))"
    }
  }
}
