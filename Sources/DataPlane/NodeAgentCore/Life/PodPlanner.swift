public import Base

/// Decides what to do next about one pod: desired + observed + now -> ordered effects.
///
///     desired  ---\
///     supplies ----+--> plan --> prepare, order, start the supervisor, look again,
///     orders   ----|             tear down, forget
///     record   ---/
///
/// Level-triggered: planning twice on the same view gives the same plan, and every crash between
/// two effects leaves a view from which the next plan goes on.
public struct PodPlanner: Sendable {
  public var backoff: RestartBackoff

  public init(backoff: RestartBackoff = RestartBackoff()) {
    self.backoff = backoff
  }

  /// What the node must do about a pod.
  public indirect enum Intent: Equatable, Sendable {
    case run(Pod)
    /// The object is being deleted and still there: stop, and report the end.
    case stop(Pod)
    /// The key is gone: stop, then forget.
    case remove(graceSeconds: Int)
    /// The value cannot be run; what ran before is stopped, unless something is only absent.
    /// `isDeleted`: its end is waited for.
    case invalid(PodError, isDeleted: Bool)
  }

  /// All that a plan looks at.
  public struct View: Equatable, Sendable {
    public var intent: Intent
    /// The last orders written; nil before the first.
    @IndirectOptional public var desiredState: DesiredPodState?
    public var observedState: ObservedPodState?
    /// The supervisor holds the pod's lock, or was started and has not answered yet.
    public var isSupervised: Bool
    /// When this agent saw each container's last exit; the restart's wait counts from there.
    public var exitObservedTimes: [String: Instant]
    /// Why the node does not take a pod that it has never ordered anything of.
    @IndirectOptional public var rejection: PodFailure?
    /// When this life of the agent took the pod.
    public var admittedAt: WallTime?
    /// When the pod has been active for as long as it may.
    public var activeDeadline: Instant?
    /// What is known of the containers that run.
    public var health = Health()
    /// Init containers that go on beside the others, in order.
    public var sidecars: [String] = []
    /// The start of the grace period. It lies ahead while the pod waits to leave its Services.
    public var gracePeriodStart: Instant?
    /// Why nothing of the pod can be started now.
    @IndirectOptional public var waitingReason: WaitingReason?
    /// Why single containers cannot, by their names.
    public var containerWaitingReasons: [String: WaitingReason] = [:]
    /// Nil until containers have a place to begin in, and for processes of the host.
    public var readySandbox: ReadySandbox?
    /// The specs that were made for `Effect.prepare`, by the containers' names.
    public var preparedSpecs: [String: ContainerSpec] = [:]
    /// Nothing of the pod stands on the host beside its folder.
    public var hasNoHostResources = true
    /// Why the pod must leave the node although it runs.
    public var eviction: PodFailure?
    /// The terms on which the containers are stopped until the node starts again.
    public var suspension: DisruptionSettings?
    /// Why the node does not give the pod the resources that it asks for by now.
    public var resizeRejection: WaitingReason?
    public var runtime = RuntimeClass.process

    public init(
      intent: Intent, desiredState: DesiredPodState? = nil, observedState: ObservedPodState? = nil,
      isSupervised: Bool = false, exitObservedTimes: [String: Instant] = [:]
    ) {
      self.intent = intent
      self.desiredState = desiredState
      self.observedState = observedState
      self.isSupervised = isSupervised
      self.exitObservedTimes = exitObservedTimes
    }
  }

  /// A sandbox with its network and its volumes.
  public struct ReadySandbox: Equatable, Sendable {
    public var sandbox: Sandbox
    public var addresses: [String]
  }

  /// Names of containers whose present attempt ...
  public struct Health: Equatable, Sendable {
    /// ... has started: what waits for it may begin.
    public var started: Set<String> = []
    public var ready: Set<String> = []
    /// ... failed a probe, so that it is to be started anew.
    public var failing: Set<String> = []
    /// ... failed a probe that has a grace period of its own, in seconds.
    public var probeGracePeriods: [String: Int] = [:]
    /// ... wants something done before it is told to end.
    public var preStops: [String: PreStopState] = [:]

    public init() {}
  }

  /// How far what a container wants done before its end is.
  public enum PreStopState: Equatable, Sendable {
    case pending
    case running(since: Instant)
    case done(since: Instant)
  }

  public enum Effect: Hashable, Sendable {
    /// This attempt is due: make its spec, and plan again with it.
    case prepare(container: String, attempt: Int)
    /// Write these orders durably, then wake the supervisor if there is one.
    case saveDesiredState(DesiredPodState)
    /// Start a supervisor; it cleans up what a lost one left behind before it obeys the orders.
    case startSupervisor
    /// Do what the container wants done before it ends, unless that is under way.
    case preStop(container: String)
    /// Plan again at this time, if nothing else happens before.
    case wake(at: Instant)
    /// Nothing of the pod runs or will: remove what stands of it on the host.
    case tearDown
    /// Nothing of the pod runs and nobody wants it: remove its folder and its reported status.
    case removePod
  }

  public func plan(_ view: View, now: Instant) -> [Effect] {
    var builder = PodPlanBuilder(view: view, now: now, backoff: backoff)
    switch view.intent {
    case .run(let pod): builder.run(pod)
    case .stop(let pod): builder.stop(pod)
    case .remove(let graceSeconds): builder.stopAll(graceSeconds: graceSeconds)
    // It may still come: what the pod's other containers do goes on.
    case .invalid(.unavailable, isDeleted: false) where view.eviction == nil: break
    case .invalid: builder.stopAll(graceSeconds: Pod.graceSecondsDefault)
    }
    return builder.finalEffects
  }
}
