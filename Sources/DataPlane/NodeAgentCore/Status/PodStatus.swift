public import Base

/// A pod's status as this node reports it: core/v1 PodStatus, the part that a node decides.
public struct PodStatus: Equatable, Sendable {
  public var phase: Phase
  /// For a pod that was refused or given up: why, in one word and in one sentence.
  public var reason: String
  public var message: String
  public var startTime: WallTime?
  /// The node's addresses and the pod's own; empty until they are known.
  public var hostAddresses: [String] = []
  public var addresses: [String] = []
  public var conditions: [Condition]
  public var initContainers: [ContainerStatus] = []
  public var containers: [ContainerStatus]
  public var ephemeralContainers: [ContainerStatus] = []

  /// core/v1 PodPhase.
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
    /// The image as the pod names it.
    public var image = ""
    /// The image by its digest; empty until it is known, and for a process of the host.
    public var imageID = ""
    /// The image's root and `VOLUME` paths, reported only if the container asks for them.
    var imagePaths: [String] = []
    var imageHealthCheck = ""
    /// The resources that the node has granted, and those that are in force.
    public var allocated: ResourceLimits?
    public var resources: ContainerResources?
    public var state: State
    /// How the attempt before this one ended.
    public var lastExit: ContainerExit?
    public var restartCount: Int
    public var containerID: String
    public var isStarted = false
    public var isReady = false

    public var isRunning: Bool {
      switch state {
      case .running: true
      case .waiting, .terminated, .neverBegan: false
      }
    }
  }

  public enum State: Hashable, Sendable {
    case waiting(reason: String, message: String)
    case running(since: WallTime)
    case terminated(ContainerExit)
    /// The pod ended before the container had begun.
    case neverBegan
  }

  public var isReady: Bool { conditions.contains { $0.type == "Ready" && $0.isTrue } }

  /// Containers are on their way up and none has ended yet.
  public var isBeginning: Bool {
    guard phase == .pending else { return false }
    return (initContainers + containers).allSatisfy { container in
      switch container.state {
      case .waiting, .running: container.lastExit == nil
      case .terminated, .neverBegan: false
      }
    }
  }

  /// The status that follows from what is wanted and what was recorded. Times come from the record,
  /// so that the same view always reads the same.
  public init(_ view: PodPlanner.View, backoff: RestartBackoff) {
    switch view.desire {
    case .run(let pod), .stop(let pod):
      if let failure = view.orders?.failure, view.orders?.containers.isEmpty == true,
        failure != .deadlineExceeded, failure.disruption == nil
      {
        self.init(refusedBy: failure)
      } else {
        self.init(pod, view: view, backoff: backoff)
      }
    case .gone:
      self.init(phase: .pending, reason: "", message: "", view: view)
    case .invalid(let error, let isDeleted):
      // It waits, as under the kubelet: one that failed would be replaced by its controller at
      // once, by another that fails, without end.
      let obstacle = WaitingReason(error, of: view.runtime)
      self.init(
        phase: isDeleted ? .failed : .pending, reason: obstacle.reason, message: obstacle.message,
        view: view)
    }
  }

  /// Where no pod object says what to show: the containers that were ordered.
  private init(phase: Phase, reason: String, message: String, view: PodPlanner.View) {
    self.phase = phase
    self.reason = reason
    self.message = message
    conditions = []
    let reading = ContainerReading(view: view, waiting: .waiting(reason: "", message: ""))
    containers = (view.orders?.containers ?? []).map { reading.status(of: $0.spec.name) }
    startTime = view.record?.firstStart
  }

  /// A pod that the node did not take, in the kubelet's words (rejectPod).
  private init(refusedBy failure: PodFailure) {
    phase = .failed
    reason = failure.reason
    message = "Pod was rejected: " + failure.message
    conditions = []
    containers = []
  }

  private init(_ pod: Pod, view: PodPlanner.View, backoff: RestartBackoff) {
    let failure = view.orders?.failure
    let reason =
      view.obstacle?.reason
      ?? (pod.initContainers.isEmpty ? "ContainerCreating" : "PodInitializing")
    var reading = ContainerReading(
      view: view, waiting: .waiting(reason: reason, message: view.obstacle?.message ?? ""))
    reading.backoff = backoff
    reading.isEnding = failure != nil
    if case .stop = view.desire { reading.isEnding = true }
    let standing = PodStanding(orders: view.orders, record: view.record)
    reading.isPodOver = standing.isOver(pod)
    let initial = pod.initContainers.map { reading.status(of: $0.name, in: pod, isInitial: true) }
    let cannotBegin = standing.cannotBegin(pod)
    let hasBegun = standing.hasBegun(pod) && !cannotBegin
    let missing =
      hasBegun ? [] : initial.filter { !Self.isDone($0, isSidecar: pod.isSidecar($0.name)) }
    let main = pod.containers.map {
      reading.status(of: $0.name, in: pod, isInitial: false)
    }
    let all = initial + main
    let areOver = all.allSatisfy(\.hasEnded)
    var phase = Self.phase(main)
    if !missing.isEmpty {
      // A pod that ran before its node's reboot stays Running while it is initialized again.
      phase = cannotBegin || areOver ? .failed : phase == .running ? .running : .pending
    }
    // A sidecar that has yet to end keeps the pod.
    if phase == .succeeded || phase == .failed, all.contains(where: \.isRunning) {
      phase = .running
    }
    if failure != nil, areOver { phase = .failed }
    self.phase = phase
    self.reason = areOver ? failure?.reason ?? "" : ""
    message = areOver ? failure?.message ?? "" : ""
    startTime = view.record?.firstStart
    initContainers = initial
    containers = main
    ephemeralContainers = pod.ephemeralContainers.map {
      reading.status(ofEphemeral: $0.name, in: pod)
    }
    conditions =
      PodConditions(
        phase: phase, uninitialized: missing.map(\.name),
        containers: initial.filter { pod.isSidecar($0.name) } + main, view: view
      ).all
  }

  /// Whether what stands behind an init container may begin.
  private static func isDone(_ container: ContainerStatus, isSidecar: Bool) -> Bool {
    if isSidecar { return container.isStarted }
    if case .terminated(let exit) = container.state { return !exit.isFailure }
    return false
  }

  /// core/v1 pod lifecycle, as the kubelet's getPhase decides it: Pending until every container has
  /// begun, Succeeded or Failed once everything has ended for good, Running between.
  private static func phase(_ containers: [ContainerStatus]) -> Phase {
    var ended = 0
    var failed = 0
    for container in containers {
      switch container.state {
      case .running:
        break
      case .waiting:
        if container.lastExit == nil { return .pending }
      case .terminated(let exit):
        ended += 1
        if exit.isFailure { failed += 1 }
      case .neverBegan:
        ended += 1
        failed += 1
      }
    }
    guard ended == containers.count else { return .running }
    return failed == 0 ? .succeeded : .failed
  }
}

extension PodStatus.ContainerStatus {
  fileprivate var hasEnded: Bool {
    switch state {
    case .terminated, .neverBegan: true
    case .running, .waiting: false
    }
  }
}
