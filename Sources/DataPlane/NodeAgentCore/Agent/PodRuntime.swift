/// The border between the agent's core and what runs the pods: processes under supervisors, or
/// containers in memory. Commands out, events in.
///
///     keep --> kept | notKept        order --> ordered | notOrdered
///     startSupervisor --> (observed)* --> supervisorEnded        call --> called
public indirect enum PodRuntimeCommand: Hashable, Sendable {
  /// Make the desired pod durable; nothing follows from it before. Answered by `specSaved` or `specSaveFailed`.
  case saveSpec(uid: String, StoredPodSpec)
  /// Make these orders durable and let the supervisor read them, if there is one. Answered by
  /// `desiredStateSaved` or `desiredStateSaveFailed`.
  case saveDesiredState(uid: String, DesiredPodState)
  /// Start a supervisor; it cleans up what a lost one left behind before it obeys the orders.
  /// Answered by `supervisorExited` once it has ended or could not be started.
  case startSupervisor(uid: String)
  /// Do something to a container that runs. Answered by `callCompleted`, at the latest at its time-out.
  case call(ContainerCall)
  /// Nothing of the pod runs and nobody wants it: it is no pod of this node any more.
  case removePod(uid: String)
}

/// One question to a container, or one thing done to it.
public struct ContainerCall: Hashable, Sendable {
  public var uid: String
  /// As it runs: a command beside it gets the same variables and folder.
  public var spec: ContainerSpec
  public var attempt: Int
  /// The container's first process.
  public var process: ProcessIdentity
  public var purpose: Purpose
  public var action: ContainerAction
  /// The pod's own address.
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

public enum ContainerCallResult: Hashable, Sendable {
  /// What `ContainerAction.inspect` found.
  case inspected(ProcessActivity)
  case succeeded
  /// The probe counts as successful, but did not check the container.
  case warning(String)
  /// Why, in one line.
  case failed(String)
  /// The command could not be started, which says nothing about the container's health.
  case errored(String)
}

/// What a process does at this moment.
public enum ProcessActivity: Hashable, Sendable {
  /// It waits at its gate and has not begun with its program.
  case paused
  /// It, or another thread of its container, is runnable or waits for a disk.
  case busy
  /// It waits for something: time, a peer, a child.
  case waiting
  /// Every thread of every process in its container waits: it has done what it does at its start.
  case idle
  case exited
}

public indirect enum PodRuntimeEvent: Hashable, Sendable {
  case specSaved(StoredPod)
  case specSaveFailed(uid: String)
  case desiredStateSaved(uid: String, DesiredPodState)
  case desiredStateSaveFailed(uid: String)
  /// What the supervisor wrote and whether one holds the pod, after either may have changed.
  case observed(uid: String, ObservedPodState?, isSupervised: Bool)
  /// A process that the record lists as running has exited.
  case exitUnrecorded(uid: String, ProcessIdentity)
  case callCompleted(ContainerCall, ContainerCallResult)
  /// Sent after an `observed` that was read after the end.
  case supervisorExited(uid: String, SupervisorExit)
}

/// A pod as it is kept on its node.
public struct StoredPod: Hashable, Sendable {
  public var uid: String
  public var spec: StoredPodSpec
  public var desiredState: DesiredPodState?
  public var observedState: ObservedPodState?
  public var isSupervised: Bool

  public init(
    uid: String, spec: StoredPodSpec, desiredState: DesiredPodState? = nil,
    observedState: ObservedPodState? = nil,
    isSupervised: Bool = false
  ) {
    self.uid = uid
    self.spec = spec
    self.desiredState = desiredState
    self.observedState = observedState
    self.isSupervised = isSupervised
  }
}
