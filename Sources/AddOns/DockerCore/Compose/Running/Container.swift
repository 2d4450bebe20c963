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
  /// Whether the pod has `DockerCompatibility.stopAnnotation`.
  public let isSuspended: Bool
  /// Whether the container has failed repeatedly, and the node is waiting to restart it.
  let isBackingOff: Bool
  let deletionCost: Int?
  let imageID: String
  private let specJSON: JSONObject
  let hostAddress: String
  /// The host ports that the node has allocated.
  let allocatedPorts: [DockerCompatibility.PortBinding]
  let creationTime: WallTime?
  let startTime: WallTime?
  let finishTime: WallTime?
  /// The exit code of the previous run in this pod.
  let previousExitCode: Int?
  /// The runtime's ID, which differs for each run.
  let runtimeID: String
  public let isPaused: Bool
  /// The pod's index among the replicas, starting at 0. Nil if the pods are not indexed.
  let index: Int?
  /// The number of earlier replicas that had this index.
  let generation: UInt32
  /// The random name from which the container's ID is derived.
  let identity: String?
  /// The name, number and ID by which Docker would know the container. `ServiceWorkload` sets them.
  public internal(set) var name: String
  public internal(set) var number = 1
  public internal(set) var id = ""
  /// The name without the project, such as `web-1`.
  public internal(set) var shortName: String
  /// False if the service is stopped or has never been started, so that only its workload exists.
  public internal(set) var hasPod = true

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

  private static let sysctlAdvice =
    "an administrator can allow it on the node with `keelson up --agent-flag "
    + "allowed-unsafe-sysctls=NAME`, or for a Compose project with the namespace label "
    + "\(DockerCompatibility.unsafeSysctlsLabel)=true"

  public init(pod object: JSONValue) {
    let view = CoreV1.Pod(value: object)
    let status = view.status
    let own = status.containerStatuses.first ?? .empty
    (pod, node) = (view.metadata.name, view.spec.nodeName)
    service = object.label(ComposeMetadata.service) ?? ""
    version = object.label(ComposeMetadata.version)
    isTerminating = object.isBeingDeleted
    isFinished = ["Succeeded", "Failed"].contains(status.phase)
    restarts = Int(own.restartCount)
    state = Self.parseState(of: own, in: status)
    isSuspended = object.annotation(DockerCompatibility.stopAnnotation) != nil
    deletionCost = object.annotation(ComposeMetadata.deletionCost).flatMap { Int($0) }
    isBackingOff = own.state.waiting?.reason == "CrashLoopBackOff"
    (imageID, runtimeID, hostAddress) = (own.imageID, own.containerID, status.hostIP)
    let end = own.state.running == nil ? own.state.terminated ?? own.lastState.terminated : nil
    (startTime, finishTime) = (own.state.running?.startedAt ?? end?.startedAt, end?.finishedAt)
    creationTime = view.metadata.creationTimestamp
    let allocation = status.conditions.first { $0.type == DockerCompatibility.hostPortsCondition }
    allocatedPorts = DockerCompatibility.PortBinding.parseList(allocation?.message ?? "") ?? []
    previousExitCode = own.lastState.terminated.map { Int($0.exitCode) }
    isPaused =
      own.state.running != nil && object.annotation(ComposeMetadata.paused) == own.containerID
    index = DockerCompatibility.replicaIndex(of: view.metadata).map { Int($0) }
    generation = DockerCompatibility.replicaGeneration(of: view.metadata)
    identity =
      object.annotation(DockerCompatibility.identityAnnotation)
      ?? object.annotation(DockerCompatibility.keepFilesAnnotation)
    (name, shortName) = (view.metadata.name, view.metadata.name)
    specJSON = view.spec.containers.first?.json ?? JSONObject()
  }

  var spec: CoreV1.Container { CoreV1.Container(specJSON) }

  private static func parseState(of container: CoreV1.ContainerStatus, in pod: CoreV1.PodStatus)
    -> State
  {
    if container.state.running != nil { return .running(isReady: container.ready) }
    if let end = container.state.terminated ?? container.lastState.terminated {
      if end.reason == "StartError" {
        return .stuck(reason: messageOrReason(end.message, end.reason))
      }
      return .exited(code: Int(end.exitCode))
    }
    if pod.reason == "SysctlForbidden", pod.message.hasSuffix(bytes: "not allowlisted") {
      return .stuck(reason: pod.message + "; " + sysctlAdvice)
    }
    if pod.phase == "Failed" { return .stuck(reason: messageOrReason(pod.message, pod.reason)) }
    let unscheduled = pod.conditions.first { $0.reason == "Unschedulable" } ?? .empty
    let message = container.state.waiting?.message ?? unscheduled.message
    let cause = container.state.waiting?.reason ?? unscheduled.reason
    let reason = messageOrReason(message, cause)
    let isPermanent =
      permanentReasons.contains(cause)
      || reason.contains(bytes: DockerCompatibility.privateSubnetConflict)
      || reason.contains(bytes: DockerCompatibility.hostPortConflict)
    return isPermanent ? .stuck(reason: reason) : .waiting(reason: reason)
  }

  private static func messageOrReason(_ message: String, _ reason: String) -> String {
    message.nonEmpty ?? reason.nonEmpty ?? "Pending"
  }

  public var isStuck: Bool { if case .stuck = state { true } else { false } }

  /// Whether no host port was free when the node last tried to start the container.
  public var awaitsHostPort: Bool {
    guard case .stuck(let reason) = state, !isFinished else { return false }
    return reason.contains(bytes: DockerCompatibility.hostPortConflict)
  }

  public var isRunning: Bool { if case .running = state { true } else { false } }

  public var allowsAnyUser: Bool {
    spec.env.contains { $0.name == DockerCompatibility.anyUserVariable }
  }

  public var exitCode: Int? { if case .exited(let code) = state { code } else { nil } }

  /// Whether the container has exited or was never started, and will not start by itself.
  public var isInactive: Bool { isFinished || isSuspended && !isRunning }

  public var acceptsInput: Bool { spec.stdin }
  public var hasTerminal: Bool { spec.tty }

  /// Returns the merge patch that records in the pod whether this run is paused.
  public func pausePatch(isPaused: Bool) -> JSONValue {
    ["metadata": ["annotations": [ComposeMetadata.paused: isPaused ? .string(runtimeID) : .null]]]
  }

  /// Returns whether both values describe the same run of a container's program.
  public func isSameRun(as other: Container) -> Bool {
    pod == other.pod && restarts == other.restarts && creationTime == other.creationTime
  }

  public var hasRun: Bool {
    switch state {
    case .running, .exited: true
    case .waiting, .stuck: false
    }
  }

  public var statusText: String {
    switch state {
    case .waiting where !hasPod: "created"
    case .waiting(let reason), .stuck(let reason): "waiting: \(reason)"
    case .running where isTerminating: "stopping"
    case .running where isPaused: "paused"
    case .running where spec.readinessProbe == nil: "running"
    case .running(let isReady): isReady ? "running (healthy)" : "running (not healthy)"
    case .exited(let code): "exited (\(code))"
    }
  }
}
