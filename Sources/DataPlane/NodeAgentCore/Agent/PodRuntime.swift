/// The border between the agent's core and what runs the pods: processes under supervisors, or
/// containers in memory. Commands out, events in.
///
///     keep --> kept | notKept        order --> ordered | notOrdered
///     startSupervisor --> (observed)* --> supervisorEnded        call --> called
public indirect enum PodCommand: Hashable, Sendable {
  /// Make the desired pod durable; nothing follows from it before. Answered by `kept` or `notKept`.
  case keep(uid: String, DesiredPodFile)
  /// Make these orders durable and let the supervisor read them, if there is one. Answered by
  /// `ordered` or `notOrdered`.
  case order(uid: String, DesiredPodState)
  /// Start a supervisor; it cleans up what a lost one left behind before it obeys the orders.
  /// Answered by `supervisorEnded` once it has ended or could not be started.
  case startSupervisor(uid: String)
  /// Do something to a container that runs. Answered by `called`, at the latest at its time-out.
  case call(ContainerCall)
  /// Nothing of the pod runs and nobody wants it: it is no pod of this node any more.
  case forget(uid: String)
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
    case look
    case postStart
    case startup
    case readiness
    case liveness
    case preStop
  }
}

public enum CallOutcome: Hashable, Sendable {
  /// What `ContainerAction.look` found.
  case seen(ProcessSight)
  case succeeded
  /// The probe counts as successful, but did not check the container.
  case warning(String)
  /// Why, in one line.
  case failed(String)
  /// The command could not be started, which says nothing about the container's health.
  case errored(String)
}

/// What a process does at this moment.
public enum ProcessSight: Hashable, Sendable {
  /// It waits at its gate and has not begun with its program.
  case held
  /// It, or another thread of its container, is runnable or waits for a disk.
  case busy
  /// It waits for something: time, a peer, a child.
  case waiting
  /// Every thread of every process in its container waits: it has done what it does at its start.
  case resting
  case gone
}

public indirect enum PodEvent: Hashable, Sendable {
  case kept(KeptPod)
  case notKept(uid: String)
  case ordered(uid: String, DesiredPodState)
  case notOrdered(uid: String)
  /// What the supervisor wrote and whether one holds the pod, after either may have changed.
  case observed(uid: String, ObservedPodState?, isSupervised: Bool)
  /// A process that the record lists as running has exited.
  case exitUnrecorded(uid: String, ProcessIdentity)
  case called(ContainerCall, CallOutcome)
  /// Sent after an `observed` that was read after the end.
  case supervisorEnded(uid: String, SupervisorEnd)
}

/// A pod as it is kept on its node.
public struct KeptPod: Hashable, Sendable {
  public var uid: String
  public var desired: DesiredPodFile
  public var orders: DesiredPodState?
  public var record: ObservedPodState?
  public var isSupervised: Bool

  public init(
    uid: String, desired: DesiredPodFile, orders: DesiredPodState? = nil,
    record: ObservedPodState? = nil,
    isSupervised: Bool = false
  ) {
    self.uid = uid
    self.desired = desired
    self.orders = orders
    self.record = record
    self.isSupervised = isSupervised
  }
}
