public import Base

/// The part of a core/v1 PodStatus that the node determines.
public struct PodStatus: Equatable, Sendable {
  public var phase: Phase
  /// For a pod that the node has rejected or failed: a one-word reason and a message.
  public var reason: String
  public var message: String
  public var startTime: WallTime?
  /// The addresses of the node and of the pod; empty until they are known.
  public var hostAddresses: [String] = []
  public var addresses: [String] = []
  public var conditions: [Condition]
  public var initContainers: [ContainerStatus] = []
  public var containers: [ContainerStatus]
  public var ephemeralContainers: [ContainerStatus] = []
  var resources: ReportedResources?

  public enum Phase: String, Sendable {
    case pending = "Pending"
    case running = "Running"
    case succeeded = "Succeeded"
    case failed = "Failed"
  }

  public struct Condition: Hashable, Sendable {
    public var type: String
    public var isTrue: Bool
    public var reason: String
    public var message = ""
    public var since: WallTime?
  }

  public struct ContainerStatus: Equatable, Sendable {
    public var name: String
    /// The image as specified in the pod.
    public var image = ""
    /// The image name with digest; empty until it is known, and for a host process.
    public var imageID = ""
    /// `/` and the image's `VOLUME` paths. Set only with `DockerCompatibility.inspectVariable`.
    var imagePaths: [String] = []
    var imageHealthCheck = ""
    var resources: ReportedResources?
    public var state: State
    public var lastExit: ContainerExit?
    public var restartCount: Int
    public var containerID: String
    public var isStarted = false
    public var isReady = false

    public var isRunning: Bool {
      if case .running = state { true } else { false }
    }
  }

  public enum State: Hashable, Sendable {
    case waiting(reason: String, message: String)
    case running(since: WallTime)
    case terminated(ContainerExit)
    /// The pod terminated before the container started.
    case neverStarted
  }

  public var isReady: Bool { conditions.contains { $0.type == "Ready" && $0.isTrue } }

  /// Whether containers are still starting and none has exited yet.
  public var isStarting: Bool {
    guard phase == .pending else { return false }
    return (initContainers + containers).allSatisfy { container in
      switch container.state {
      case .waiting, .running: container.lastExit == nil
      case .terminated, .neverStarted: false
      }
    }
  }

  /// Replaces a terminal phase with the one that preceded it.
  mutating func deferTerminalPhase() {
    guard phase == .succeeded || phase == .failed else { return }
    let hasRun = containers.contains { if case .terminated = $0.state { true } else { false } }
    phase = hasRun ? .running : .pending
  }

  /// Computes the status from the desired and observed state. All times come from the observed
  /// state, so the same input always produces the same status.
  public init(_ input: PodPlanner.PlanInput, backoff: RestartBackoff) {
    switch input.intent {
    case .run(let pod), .stop(let pod):
      if let failure = input.desiredState?.failure, input.desiredState?.containers.isEmpty == true,
        failure != .deadlineExceeded, failure.terminationSettings == nil
      {
        self.init(rejectedWith: failure)
      } else {
        self.init(pod, input: input, backoff: backoff)
      }
    case .remove:
      self.init(phase: .pending, reason: "", message: "", input: input)
    case .invalid(let error, let isDeleted):
      // An invalid pod waits, as in the kubelet. If it failed, its controller would immediately
      // replace it with another one that fails, in an endless loop.
      let waitingReason = WaitingReason(error, of: input.runtime)
      self.init(
        phase: isDeleted ? .failed : .pending, reason: waitingReason.reason,
        message: waitingReason.message, input: input)
    }
  }

  /// Creates a status without a pod object, from the containers in the desired state.
  private init(phase: Phase, reason: String, message: String, input: PodPlanner.PlanInput) {
    self.phase = phase
    self.reason = reason
    self.message = message
    conditions = []
    let builder = ContainerStatusBuilder(input: input, waiting: .waiting(reason: "", message: ""))
    containers = (input.desiredState?.containers ?? []).map { builder.status(of: $0.spec.name) }
    startTime = input.observedState?.firstStart
  }

  /// Creates the status of a rejected pod, with the kubelet's message (rejectPod).
  private init(rejectedWith failure: PodFailure) {
    phase = .failed
    reason = failure.reason
    message = "Pod was rejected: " + failure.message
    conditions = []
    containers = []
  }

  private init(_ pod: Pod, input: PodPlanner.PlanInput, backoff: RestartBackoff) {
    let failure = input.desiredState?.failure
    let reason =
      input.waitingReason?.reason
      ?? (pod.initContainers.isEmpty ? "ContainerCreating" : "PodInitializing")
    var builder = ContainerStatusBuilder(
      input: input, waiting: .waiting(reason: reason, message: input.waitingReason?.message ?? ""))
    builder.backoff = backoff
    builder.isTerminating = failure != nil
    if case .stop = input.intent { builder.isTerminating = true }
    let progress = PodContainerPhases(
      desiredState: input.desiredState, observedState: input.observedState)
    builder.isPodFinished = progress.isFinished(pod)
    let initStatuses = pod.initContainers.map {
      builder.status(of: $0.name, in: pod, isInitContainer: true)
    }
    let cannotStart = progress.hasInitFailed(pod)
    let hasStarted = progress.isInitialized(pod) && !cannotStart
    let incomplete =
      hasStarted
      ? [] : initStatuses.filter { !Self.isInitialized($0, isSidecar: pod.isSidecar($0.name)) }
    let main = pod.containers.map { builder.status(of: $0.name, in: pod, isInitContainer: false) }
    let all = initStatuses + main
    let allTerminated = all.allSatisfy(\.isTerminated)
    var phase = Self.computePhase(main)
    if !incomplete.isEmpty {
      // A pod that ran before its node's reboot stays Running while it is initialized again.
      phase = cannotStart || allTerminated ? .failed : phase == .running ? .running : .pending
    }
    // The pod stays Running until its sidecars have exited.
    if phase == .succeeded || phase == .failed, all.contains(where: \.isRunning) {
      phase = .running
    }
    if failure != nil, allTerminated { phase = .failed }
    self.phase = phase
    self.reason = allTerminated ? failure?.reason ?? "" : ""
    message = allTerminated ? failure?.message ?? "" : ""
    startTime = input.observedState?.firstStart
    initContainers = initStatuses
    containers = main
    ephemeralContainers = pod.ephemeralContainers.map {
      builder.status(ofEphemeral: $0.name, in: pod)
    }
    conditions =
      PodConditions(
        pod: pod, phase: phase, uninitialized: incomplete.map(\.name),
        containers: initStatuses.filter { pod.isSidecar($0.name) } + main, input: input
      ).all
    resources = PodResourceStatus(of: pod, input: input)?.reported
  }

  /// Whether the containers after this init container may start.
  private static func isInitialized(_ container: ContainerStatus, isSidecar: Bool) -> Bool {
    if isSidecar { return container.isStarted }
    if case .terminated(let exit) = container.state { return !exit.isFailure }
    return false
  }

  /// Computes the phase like the kubelet's getPhase: Pending until every container has started,
  /// Succeeded or Failed once all have terminated permanently, and otherwise Running.
  private static func computePhase(_ containers: [ContainerStatus]) -> Phase {
    var hasFailure = false
    for container in containers {
      switch container.state {
      case .running: break
      case .waiting: if container.lastExit == nil { return .pending }
      case .terminated(let exit): if exit.isFailure { hasFailure = true }
      case .neverStarted: hasFailure = true
      }
    }
    guard containers.allSatisfy(\.isTerminated) else { return .running }
    return hasFailure ? .failed : .succeeded
  }
}

extension PodStatus.ContainerStatus {
  fileprivate var isTerminated: Bool {
    switch state {
    case .terminated, .neverStarted: true
    case .running, .waiting: false
    }
  }
}
