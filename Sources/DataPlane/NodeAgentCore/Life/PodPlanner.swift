public import Base

/// Decides the next actions for one pod, as a pure function of its state and the current time.
///
///     pod spec -------\
///     prerequisites ---+--> plan --> prepare a container, save the desired state,
///     desired state ---|             start the supervisor, requeue, tear down, remove the pod
///     observed state -/
///
/// It is level-triggered: the same input always produces the same plan, and after a crash between
/// any two effects, the next plan continues from the resulting state.
public struct PodPlanner: Sendable {
  public var backoff: RestartBackoff

  public init(backoff: RestartBackoff = RestartBackoff()) {
    self.backoff = backoff
  }

  /// The action that a pod's spec requires of the node.
  public indirect enum DesiredAction: Equatable, Sendable {
    case run(Pod)
    /// The pod is being deleted, but its key still exists: stop it, and report its termination.
    case stop(Pod)
    /// The pod's key was deleted: stop the pod, and then remove it from the node.
    case remove(graceSeconds: Int)
    /// The spec is invalid. Running containers are stopped, unless the error is only a missing
    /// object. `isDeleted` is true if the pod is being deleted.
    case invalid(PodError, isDeleted: Bool)
  }

  public struct PlanInput: Equatable, Sendable {
    public var intent: DesiredAction
    /// The last saved desired state; nil before the first.
    @IndirectOptional public var desiredState: DesiredPodState?
    public var observedState: ObservedPodState?
    /// Whether a supervisor holds the pod's lock, or has been started and has not exited.
    public var isSupervised: Bool
    /// When this agent saw each container's last exit. The restart backoff counts from that time.
    public var exitObservedTimes: [String: Instant]
    /// Why the node does not admit the pod. It applies only if the pod has no desired state yet.
    @IndirectOptional public var rejection: PodFailure?
    public var admittedAt: WallTime?
    public var activeDeadline: Instant?
    public var health = ContainerProbeResults()
    /// The names of the sidecar containers, in order.
    public var sidecars: [String] = []
    /// The start of the grace period. It is in the future while the pod's connections are draining.
    public var gracePeriodStart: Instant?
    /// Why no container of the pod can start now.
    @IndirectOptional public var waitingReason: WaitingReason?
    /// Why individual containers cannot start, by container name.
    public var containerWaitingReasons: [String: WaitingReason] = [:]
    /// Nil until the sandbox is ready for containers, and for host processes.
    public var readySandbox: ReadySandbox?
    /// The specs that were created for `Effect.prepare`, by container name.
    public var preparedSpecs: [String: ContainerSpec] = [:]
    /// Whether the pod has no resources on the host other than its directory.
    public var hasNoHostResources = true
    public var eviction: PodFailure?
    /// Set while the containers are stopped for a node shutdown, after which they restart.
    public var suspension: EvictionTerminationSettings?
    public var resizeRejection: WaitingReason?
    public var runtime = RuntimeClass.process

    public init(
      intent: DesiredAction, desiredState: DesiredPodState? = nil,
      observedState: ObservedPodState? = nil, isSupervised: Bool = false,
      exitObservedTimes: [String: Instant] = [:]
    ) {
      self.intent = intent
      self.desiredState = desiredState
      self.observedState = observedState
      self.isSupervised = isSupervised
      self.exitObservedTimes = exitObservedTimes
    }
  }

  public struct ReadySandbox: Equatable, Sendable {
    public var sandbox: Sandbox
    public var addresses: [String]
  }

  /// The probe and hook state of each container's current attempt, by container name.
  public struct ContainerProbeResults: Equatable, Sendable {
    /// The containers that have started, so that the containers that wait for them may start.
    public var started: Set<String> = []
    public var ready: Set<String> = []
    /// The containers that failed a probe and must be restarted.
    public var failing: Set<String> = []
    /// The grace period in seconds of each failed probe that specifies its own.
    public var probeGracePeriods: [String: Int] = [:]
    public var preStops: [String: PreStopState] = [:]

    public init() {}
  }

  public enum PreStopState: Equatable, Sendable {
    case pending
    case running(since: Instant)
    case done(since: Instant)
  }

  public enum Effect: Hashable, Sendable {
    /// A start of the container is due: create its spec, and plan again with that spec.
    case prepare(container: String, attempt: Int)
    /// Save this desired state durably, and then notify the supervisor if there is one.
    case saveDesiredState(DesiredPodState)
    /// Start a supervisor, which first cleans up after its predecessor.
    case startSupervisor
    /// Run the container's preStop hook, unless it is already running.
    case preStop(container: String)
    /// Plan again at this time, unless an event comes first.
    case wake(at: Instant)
    /// Remove the pod's resources from the host, because no container runs or will run.
    case tearDown
    /// Remove the directory and the reported status of a deleted pod that is no longer running.
    case removePod
  }

  public func plan(_ input: PlanInput, now: Instant) -> [Effect] {
    var builder = PodPlanBuilder(input: input, now: now, backoff: backoff)
    switch input.intent {
    case .run(let pod): builder.planRunningPod(pod)
    case .stop(let pod): builder.stopPod(pod)
    case .remove(let graceSeconds): builder.stopAllContainers(graceSeconds: graceSeconds)
    // The missing object may still be created, so the pod's other containers keep running.
    case .invalid(.unavailable, isDeleted: false) where input.eviction == nil: break
    case .invalid: builder.stopAllContainers(graceSeconds: Pod.graceSecondsDefault)
    }
    return builder.finalEffects
  }
}
