public import Base

/// The events that a supervision takes, and the effects that it answers with.
extension PodSupervision {
  public enum Event: CoreEvent, Hashable, Sendable {
    /// Comes first and once, with the host's present boot and with everything that an earlier
    /// supervisor left, by container.
    case start(boot: String, found: [String: RecoveredContainer] = [:])
    case desiredStateChanged(DesiredPodState)
    /// The process exists and waits at its gate.
    case spawned(name: String, attempt: Int, ProcessIdentity, runtimeID: String = "")
    /// The process could not be made, or its command could not be executed.
    case startFailed(name: String, attempt: Int, message: String)
    /// The end is nil where nobody saw it.
    case exited(name: String, ProcessExitStatus?)
    /// Answers `resize`.
    case resized(failure: String?)
    /// The node goes down: end everything within this grace, then end.
    case shutdown(graceMilliseconds: Int64)
    case tick
  }

  public enum Effect: Hashable, Sendable {
    /// Make the process and hold it before its first instruction.
    case spawn(ContainerSpec, attempt: Int)
    /// Make the record durable; what follows waits for it.
    case save
    /// Let the held process go. One that has begun already is not disturbed.
    case unpause(name: String)
    case signal(name: String, StopSignal)
    /// Kill and remove all that there is of the container, a spawn that is under way included. The
    /// process is the one on record, if any is.
    case cleanUp(name: String, ProcessIdentity?)
    /// Put these resources in force, for the pod and for each container that runs.
    case resize(PodResources, containers: [String: ContainerResources])
    /// A `tick` is wanted, at this time at the latest; each step asks anew.
    case wake(at: Instant)
    /// Nothing runs and nothing more is expected.
    case exit
  }

  /// The state in which a new supervisor finds a container.
  public enum RecoveredContainer: Hashable, Sendable {
    /// The process on record lives, and is watched from now on.
    case alive
    /// The process on record has ended, and somebody saw how.
    case exited(ProcessExitStatus)
    /// Something lies there that cannot go on, such as a container that was never recorded.
    case needsCleanup
  }

  public enum StopSignal: Hashable, Sendable {
    /// The container's own stop signal, or SIGTERM.
    case terminate
    case kill
  }
}
