public import Base

/// The input events and output effects of the supervisor's state machine.
extension PodSupervisorCore {
  public enum Event: CoreEvent, Hashable, Sendable {
    /// The first event, with the current boot ID and the state of each container that an earlier
    /// supervisor left.
    case start(boot: String, found: [String: RecoveredContainer] = [:])
    case desiredStateChanged(DesiredPodState)
    /// The process exists and is paused before exec.
    case spawned(name: String, attempt: Int, ProcessIdentity, runtimeID: String = "")
    /// The process could not be created, or its command could not be executed.
    case startFailed(name: String, attempt: Int, message: String)
    /// The exit status is nil if the exit was not observed.
    case exited(name: String, ProcessExitStatus?)
    case resized(failure: String?)
    /// The node is shutting down: stop all containers within this grace period, and then exit.
    case shutdown(graceMilliseconds: Int64)
    case tick
  }

  public enum Effect: Hashable, Sendable {
    /// Create the process, paused before exec.
    case spawn(ContainerSpec, attempt: Int)
    /// Save the observed state durably, before any of the following effects.
    case save
    /// Let the paused process execute. It has no effect on a process that has already started.
    case unpause(name: String)
    case signal(name: String, StopSignal)
    /// Kill the container, even while it is being spawned, and remove its resources. The identity
    /// is that of its process in the observed state, if any.
    case cleanUp(name: String, ProcessIdentity?)
    case resize(PodResources, containers: [String: ContainerResources])
    /// Deliver a `tick` event no later than this time. Every update emits this effect again.
    case wake(at: Instant)
    /// Exit, because nothing is running and nothing more is expected.
    case exit
  }

  /// The state in which a new supervisor finds a container.
  public enum RecoveredContainer: Hashable, Sendable {
    /// The process in the observed state is running, and is now monitored.
    case alive
    case exited(ProcessExitStatus)
    /// A container that cannot be adopted, such as one that is not in the observed state.
    case needsCleanup
  }

  public enum StopSignal: Hashable, Sendable {
    /// The container's own stop signal, or SIGTERM.
    case terminate
    case kill
  }
}
