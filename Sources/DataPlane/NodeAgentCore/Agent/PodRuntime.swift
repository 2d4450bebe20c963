/// A command from `AgentCore` to the pod runtime, which runs supervisor processes or simulates
/// containers in memory. Each command is followed by these events:
///
///     saveSpec --> specSaved | specSaveFailed                call --> callCompleted
///     saveDesiredState --> desiredStateSaved | desiredStateSaveFailed
public indirect enum PodRuntimeCommand: Hashable, Sendable {
  /// Save the pod's spec to disk, before it takes effect.
  case saveSpec(uid: String, StoredPodSpec)
  /// Save the desired state to disk and notify the supervisor, if there is one.
  case saveDesiredState(uid: String, DesiredPodState)
  /// Start a supervisor, which first cleans up after its predecessor. Any number of `observed`
  /// events follow, and `supervisorExited` when it has exited or could not be started.
  case startSupervisor(uid: String)
  /// Run a probe, hook or inspection on a running container, and complete it within its timeout.
  case call(ProbeOrHookCall)
  /// Remove a deleted pod from the node. None of its containers is running.
  case removePod(uid: String)
}

/// One probe, lifecycle hook or process inspection for a container.
public struct ProbeOrHookCall: Hashable, Sendable {
  public var uid: String
  /// The running container's spec. An exec command gets its environment and working directory.
  public var spec: ContainerSpec
  public var attempt: Int
  public var process: ProcessIdentity
  public var purpose: Purpose
  public var action: ContainerAction
  /// The pod's IP address.
  public var address: String
  public var timeout: Duration

  public enum Purpose: Hashable, Sendable {
    case inspect
    case postStart
    case startup
    case readiness
    case liveness
    case preStop
  }
}

public enum ProbeOrHookResult: Hashable, Sendable {
  case inspected(ProcessRunState)
  case succeeded
  /// The probe counts as successful, but did not check the container.
  case warning(String)
  /// The value is a one-line error message.
  case failed(String)
  /// The command could not be started, which does not indicate the container's health.
  case errored(String)
}

/// The current scheduling state of a container's main process.
public enum ProcessRunState: Hashable, Sendable {
  /// The process is paused before exec.
  case paused
  /// The process, or another thread in its container, is runnable or waiting for disk I/O.
  case busy
  /// The process is sleeping, for example on a timer, a socket or a child.
  case waiting
  /// All threads of all processes in the container are sleeping, so its startup work is done.
  case idle
  case exited
}

public indirect enum PodRuntimeEvent: Hashable, Sendable {
  case specSaved(StoredPod)
  case specSaveFailed(uid: String)
  case desiredStateSaved(uid: String, DesiredPodState)
  case desiredStateSaveFailed(uid: String)
  /// The observed state and whether a supervisor is running, sent after either may have changed.
  case observed(uid: String, ObservedPodState?, isSupervised: Bool)
  /// A process that the observed state lists as running has exited.
  case exitUnrecorded(uid: String, ProcessIdentity)
  case callCompleted(ProbeOrHookCall, ProbeOrHookResult)
  /// The supervisor has exited. An `observed` event with its final state precedes this one.
  case supervisorExited(uid: String, SupervisorExit)
}

/// A pod's state as stored on its node's disk.
public struct StoredPod: Hashable, Sendable {
  public var uid: String
  public var spec: StoredPodSpec
  public var desiredState: DesiredPodState?
  public var observedState: ObservedPodState?
  public var isSupervised: Bool

  public init(
    uid: String, spec: StoredPodSpec, desiredState: DesiredPodState? = nil,
    observedState: ObservedPodState? = nil, isSupervised: Bool = false
  ) {
    self.uid = uid
    self.spec = spec
    self.desiredState = desiredState
    self.observedState = observedState
    self.isSupervised = isSupervised
  }
}
