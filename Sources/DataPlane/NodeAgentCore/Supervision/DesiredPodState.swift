public import Base

/// What a pod's supervisor is to do, written by the agent as a whole and durably. Orders are
/// levels, not events: reading them twice, late or after a crash does no harm, because a container
/// is started only while the recorded attempt is lower than the ordered one.
public struct DesiredPodState: Hashable, Sendable {
  /// Counts the orders of this pod upward; the supervisor echoes it in its record.
  public var generation: Int64
  public var containers: [DesiredContainerState]
  /// Nothing more will be ordered soon: the supervisor ends when none of its processes runs.
  public var isReleased: Bool
  /// The node has given the pod up, for ever; of no concern to the supervisor.
  @IndirectOptional public var failure: PodFailure?
  /// Where containers are started; nil for processes of the host.
  @IndirectOptional public var sandbox: Sandbox?
  /// The pod's addresses as the network told them; empty where it has its host's.
  public var addresses: [String] = []
  /// When the node took a pod of containers: its deadline counts from then.
  public var admittedAt: WallTime?
  /// The resources of all containers together; they may change while these run.
  public var resources = PodResources()
  /// See `Pod.oomOverride`.
  var oomOverride: PodResources.QoSClass?
  /// The limit on the pod's processes and threads, applied when a container starts.
  public var pidsMax: Int64?

  /// The class that decides the containers' OOM scores.
  public var oomQoSClass: PodResources.QoSClass { oomOverride ?? resources.qosClass }

  public init(generation: Int64, containers: [DesiredContainerState], isReleased: Bool = false) {
    self.generation = generation
    self.containers = containers
    self.isReleased = isReleased
  }

  public subscript(name: String) -> DesiredContainerState? {
    containers.first { $0.spec.name == name }
  }
}

/// Why a node gave a pod up, as its status tells it: in one word and in one sentence.
public struct PodFailure: Hashable, Sendable {
  public var reason: String
  public var message: String
  /// Set where the cause lies with the node, and not with the pod.
  public var disruption: DisruptionSettings?

  public init(reason: String, message: String, disruption: DisruptionSettings? = nil) {
    self.reason = reason
    self.message = message
    self.disruption = disruption
  }

  /// The kubelet's words (active_deadline.go).
  public static let deadlineExceeded = PodFailure(
    reason: "DeadlineExceeded",
    message: "Pod was active on the node longer than the specified deadline")
}

/// The order for one container.
public struct DesiredContainerState: Hashable, Sendable {
  public var spec: ContainerSpec
  /// 1 for the first start, one more for each later one.
  public var attempt: Int
  /// Restarts in a row without a long enough run between them: the back-off's exponent.
  public var consecutiveRestarts: Int
  /// The attempt is to end (or, not yet begun, is not to begin).
  public var stop: Stop?

  /// SIGTERM now, SIGKILL after the grace period in milliseconds; 0 kills at once.
  public struct Stop: Hashable, Sendable {
    public var graceMilliseconds: Int64
    /// The orders that first said so: a record of this generation or later has taken it up.
    public var generation: Int64
    /// A probe failed: the pod's policy says whether it is started again, as after any end.
    public var isProbeFailure: Bool

    public init(graceMilliseconds: Int64, generation: Int64, isProbeFailure: Bool = false) {
      self.graceMilliseconds = graceMilliseconds
      self.generation = generation
      self.isProbeFailure = isProbeFailure
    }
  }

  /// It was told to end for no fault of its own: where it is wanted again, it is started again,
  /// whatever the pod's policy.
  var isStoppedWithoutFailure: Bool { stop.map { !$0.isProbeFailure } ?? false }

  public init(spec: ContainerSpec, attempt: Int, consecutiveRestarts: Int = 0, stop: Stop? = nil) {
    self.spec = spec
    self.attempt = attempt
    self.consecutiveRestarts = consecutiveRestarts
    self.stop = stop
  }
}

/// What a pod's supervisor did, written by it alone, durably before a process starts and after it
/// ended.
public struct ObservedPodState: Hashable, Sendable {
  /// The orders that this record has taken up.
  public var generation: Int64
  /// When the pod's first process began; it never changes afterwards.
  public var firstStart: WallTime?
  public var containers: [ObservedContainerState]

  public init(
    generation: Int64 = 0, firstStart: WallTime? = nil, containers: [ObservedContainerState] = []
  ) {
    self.generation = generation
    self.firstStart = firstStart
    self.containers = containers
  }

  public subscript(name: String) -> ObservedContainerState? {
    containers.first { $0.name == name }
  }
}

/// What is known of one container.
public struct ObservedContainerState: Hashable, Sendable {
  public var name: String
  public var state: State
  /// How the attempt before this one ended.
  @IndirectOptional public var previous: ContainerExit?
  /// The name that runc knows the last attempt by; empty for a process of the host.
  public var runtimeID = ""
  /// The resources that are in force; nil for a process of the host.
  public var resources: ContainerResources?
  /// Why the ordered resources are not in force. The supervisor tries again by itself.
  public var resizeFailure: String?

  public enum State: Hashable, Sendable {
    case running(RunningProcess)
    case exited(ContainerExit)
  }

  public init(name: String, state: State, previous: ContainerExit? = nil) {
    self.name = name
    self.state = state
    self.previous = previous
  }

  /// Nil once the last attempt has ended.
  public var running: RunningProcess? {
    if case .running(let process) = state { process } else { nil }
  }

  public var attempt: Int {
    switch state {
    case .running(let process): process.attempt
    case .exited(let exit): exit.attempt
    }
  }
}

/// A process named so that no other process can be taken for it: by pid and by start time.
public struct ProcessIdentity: Hashable, Sendable {
  public var pid: Int32
  /// Clock ticks since boot, field 22 of /proc/PID/stat.
  public var startTicks: UInt64
  /// The kernel's boot id: after a reboot the pair above may come again.
  public var boot: String

  public init(pid: Int32, startTicks: UInt64, boot: String) {
    self.pid = pid
    self.startTicks = startTicks
    self.boot = boot
  }
}

public struct RunningProcess: Hashable, Sendable {
  public var attempt: Int
  public var process: ProcessIdentity
  public var startedAt: WallTime

  public init(attempt: Int, process: ProcessIdentity, startedAt: WallTime) {
    self.attempt = attempt
    self.process = process
    self.startedAt = startedAt
  }
}

/// How one attempt ended.
public struct ContainerExit: Hashable, Sendable {
  public var attempt: Int
  /// The exit status, or 128 + the signal's number, as shells and Kubernetes count.
  public var code: Int32
  /// The signal that ended it; 0 for none.
  public var signal: Int32
  public var reason: Reason
  public var message: String
  public var startedAt: WallTime
  public var finishedAt: WallTime
  /// By the monotonic clock; 0 where it is not known.
  public var ranMilliseconds: Int64
  /// It is nil where nobody has measured it.
  public var resourceUsage: AttemptUsage?

  /// Spelled as Kubernetes spells `terminated.reason`.
  public enum Reason: String, Sendable {
    case completed = "Completed"
    case error = "Error"
    case outOfMemory = "OOMKilled"
    /// The command could not be executed at all.
    case startError = "StartError"
    /// It ended while nobody watched, so that its code is not known; reported as 137.
    case unknown = "ContainerStatusUnknown"
    /// The node went down under it, in order or not: its code, even 0, says nothing of its work.
    case nodeShutdown = "NodeShutdown"
  }

  /// Whether the work is not done.
  public var isFailure: Bool { code != 0 || reason == .nodeShutdown }

  public init(
    attempt: Int, code: Int32, signal: Int32 = 0, reason: Reason, message: String = "",
    startedAt: WallTime, finishedAt: WallTime, ranMilliseconds: Int64
  ) {
    self.attempt = attempt
    self.code = code
    self.signal = signal
    self.reason = reason
    self.message = message
    self.startedAt = startedAt
    self.finishedAt = finishedAt
    self.ranMilliseconds = ranMilliseconds
  }
}
