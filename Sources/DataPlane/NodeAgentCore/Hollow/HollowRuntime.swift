public import Base

/// Simulates the pod runtime in memory. Containers start after small random delays, stop on
/// request, and may exit by themselves, as init containers always do. Each pod is driven by the
/// real `PodSupervisorCore`. It is deterministic for a given seed.
public struct HollowRuntime: Sendable {
  public struct Settings: Equatable, Sendable {
    /// The maximum random start time of a container. With 0, it starts immediately.
    public var startMillisecondsMax = 20
    /// The maximum time that a container takes to exit after SIGTERM, within its grace period. With
    /// 0, it exits immediately.
    public var stopMillisecondsMax = 20
    /// The fraction of containers that exit by themselves, in addition to init containers.
    public var exits = Probability.never
    /// The fraction of those exits that are failures.
    public var failures = Probability(1, in: 2)
    /// The maximum run time of a container that exits by itself.
    public var runMillisecondsMax = 60_000
    /// The probability that a supervisor is killed after one of its effects.
    public var supervisorLosses = Probability.never
    /// The supervisor that performs the effect with this number is killed immediately afterwards.
    public var crashAfterEffect: Int?
    /// The fraction of exits that go unobserved, among containers whose supervisor was killed.
    public var unobservedExits = Probability.never

    public init() {}
  }

  public struct RunningContainer: Hashable, Sendable {
    public let uid: String
    public let container: String
    public let attempt: Int
    public let pid: Int32
  }

  private var settings: Settings
  private var random: PRNG
  private var boot: String
  private var pods: [String: HollowPod] = [:]
  private var lastPID: Int32 = 1
  private var schedule = Heap<ScheduledEvent>()
  private var lastNumber: UInt64 = 0
  /// The number of effects of all supervisors.
  public private(set) var effectCount = 0
  /// The attempts that were started more than once. Any entry indicates a bug.
  public private(set) var duplicateStarts: [RunningContainer] = []

  /// A change that the agent must be notified of.
  public enum RuntimeChange: Hashable, Sendable {
    case observed(uid: String)
    case supervisorExited(uid: String, SupervisorExit)
  }

  private struct ScheduledEvent: Comparable, Sendable {
    let due: Instant
    /// The sequence number, which orders events that are due at the same time.
    let number: UInt64
    let uid: String
    let kind: SimulatedEvent

    static func < (left: ScheduledEvent, right: ScheduledEvent) -> Bool {
      (left.due, left.number) < (right.due, right.number)
    }

    static func == (left: ScheduledEvent, right: ScheduledEvent) -> Bool {
      left.number == right.number
    }
  }

  private enum SimulatedEvent: Equatable, Sendable {
    case spawned(container: String, ProcessIdentity)
    case exited(container: String, ProcessIdentity, ProcessExitStatus)
    case runTimeElapsed(container: String, ProcessIdentity, HollowContainerExitSettings)
    case tick
  }

  public init(settings: Settings = Settings(), seed: UInt64) {
    self.settings = settings
    random = PRNG(seed: seed)
    boot = Hex.zeroPadded(random.next())
  }

  /// All running containers, in start order.
  public var running: [RunningContainer] {
    pods.flatMap { uid, pod in
      pod.processes.filter { $1.stage == .running }.map {
        RunningContainer(uid: uid, container: $0, attempt: $1.attempt, pid: $1.identity.pid)
      }
    }.sorted { $0.pid < $1.pid }
  }

  public func observedState(of uid: String) -> ObservedPodState? { pods[uid]?.observedState }
  public func isSupervised(_ uid: String) -> Bool { pods[uid]?.supervision != nil }

  /// Returns the started attempts of a container in order, since its pod was last removed.
  public func startedAttempts(of container: String, in uid: String) -> [Int] {
    pods[uid]?.startedAttempts[container] ?? []
  }

  /// Returns the containers of a pod that were spawned and not cleaned up, whether or not they run.
  public func containersNeedingCleanup(in uid: String) -> [String] {
    pods[uid]?.processes.keys.sorted() ?? []
  }

  public var nextDue: Instant? { schedule.first?.due }

  // MARK: - Commands

  /// Marks containers as run-to-completion. They exit after about as long as a start takes.
  public mutating func setRunToCompletion(of containers: Set<String>, in uid: String) {
    pods[uid, default: HollowPod()].runToCompletionContainers = containers
  }

  /// Sets when and how the pod's containers exit, including those that are already running.
  mutating func setExitSettings(_ exitPlan: HollowContainerExitSettings?, in uid: String) {
    guard exitPlan != pods[uid]?.exitSettings else { return }
    pods[uid, default: HollowPod()].exitSettings = exitPlan
    for name in exitPlan?.containers ?? [] { schedulePlannedExit(of: name, in: uid) }
  }

  public mutating func startSupervisor(
    _ uid: String, desiredState: DesiredPodState?, at moment: ClockReading,
    into changes: inout [RuntimeChange]
  ) {
    // The lock is held, so the second supervisor exits immediately.
    guard !isSupervised(uid) else { return changes.append(.supervisorExited(uid: uid, .normal)) }
    var pod = pods[uid] ?? HollowPod()
    pod.supervision = PodSupervisorCore(observedState: pod.observedState ?? ObservedPodState())
    pods[uid] = pod
    changes.append(.observed(uid: uid))
    stepSupervisor(
      uid, .start(boot: boot, found: pod.recoveredContainers), at: moment, into: &changes)
    if let desiredState { updateDesiredState(uid, desiredState, at: moment, into: &changes) }
  }

  public mutating func updateDesiredState(
    _ uid: String, _ desiredState: DesiredPodState, at moment: ClockReading,
    into changes: inout [RuntimeChange]
  ) {
    stepSupervisor(uid, .desiredStateChanged(desiredState), at: moment, into: &changes)
  }

  public mutating func advanceClock(to moment: ClockReading, into changes: inout [RuntimeChange]) {
    while let first = schedule.first, first.due <= moment.instant {
      _ = schedule.popFirst()
      fireEvent(first, at: moment, into: &changes)
    }
  }

  /// Removes the pod's files. Its processes stay, so that a simulation can detect leaks.
  public mutating func removePod(_ uid: String) {
    guard let pod = pods.removeValue(forKey: uid), !pod.processes.isEmpty || pod.supervision != nil
    else { return }
    pods[uid] = HollowPod(supervision: pod.supervision, processes: pod.processes)
  }

  /// All probes and hooks succeed.
  public func simulateCallResult(_ call: ProbeOrHookCall) -> ProbeOrHookResult {
    guard case .inspect = call.action else { return .succeeded }
    switch findProcess(call.process, of: call.spec.name, in: call.uid)?.stage {
    case .spawning, .paused: return .inspected(.paused)
    case .running: return .inspected(call.spec.oci == nil ? .waiting : .idle)
    case .dead, nil: return .inspected(.exited)
    }
  }

  private func findProcess(
    _ identity: ProcessIdentity, of container: String, in uid: String
  ) -> HollowPod.HollowProcess? {
    pods[uid]?.processes[container].flatMap { $0.identity == identity ? $0 : nil }
  }

  // MARK: - Fault injection

  /// The pod's containers keep running, and the next supervisor adopts them.
  public mutating func killSupervisor(_ uid: String, into changes: inout [RuntimeChange]) {
    guard isSupervised(uid) else { return }
    pods[uid]?.simulateSupervisorLoss()
    changes += [.observed(uid: uid), .supervisorExited(uid: uid, .killed)]
  }

  /// Simulates a power failure: all processes exit, and the saved state remains.
  public mutating func reboot() {
    for uid in pods.keys { pods[uid]?.reboot() }
    schedule = Heap()
    boot = Hex.zeroPadded(random.next())
  }

  /// A disabled fault consumes no random number, so it does not change a seed's simulation.
  private mutating func shouldInjectFault(_ probability: Probability) -> Bool {
    probability != .never && random.randomBool(probability)
  }

  // MARK: - One supervisor

  private mutating func stepSupervisor(
    _ uid: String, _ event: PodSupervisorCore.Event, at moment: ClockReading,
    into changes: inout [RuntimeChange]
  ) {
    var effects: [PodSupervisorCore.Effect] = []
    pods[uid]?.supervision?.step([event], at: moment, into: &effects)
    var responses: [PodSupervisorCore.Event] = []
    for effect in effects where isSupervised(uid) {
      switch effect {
      case .spawn(let spec, let attempt): spawn(spec, attempt: attempt, of: uid, at: moment)
      case .save:
        let observedState = pods[uid]?.supervision?.observedState
        pods[uid]?.observedState = observedState
        changes.append(.observed(uid: uid))
      case .unpause(let name): unpauseContainer(name, of: uid, at: moment)
      case .signal(let name, .terminate):
        let exit = ProcessExitStatus(code: 0, signal: 15)
        scheduleExit(exit, of: name, in: uid, within: settings.stopMillisecondsMax, at: moment)
      case .signal(let name, .kill):
        scheduleExit(
          ProcessExitStatus(code: 0, signal: 9), of: name, in: uid, within: 0, at: moment)
      case .cleanUp(let name, _): pods[uid]?.processes[name] = nil
      case .resize: responses.append(.resized(failure: nil))
      case .wake(let due): scheduleEvent(.tick, of: uid, due: due)
      case .exit:
        pods[uid]?.supervision = nil
        changes += [.observed(uid: uid), .supervisorExited(uid: uid, .normal)]
      }
      countEffectAndMaybeCrash(of: uid, into: &changes)
    }
    for result in responses { stepSupervisor(uid, result, at: moment, into: &changes) }
  }

  private mutating func countEffectAndMaybeCrash(
    of uid: String, into changes: inout [RuntimeChange]
  ) {
    effectCount += 1
    if effectCount == settings.crashAfterEffect || shouldInjectFault(settings.supervisorLosses) {
      killSupervisor(uid, into: &changes)
    }
  }

  private mutating func fireEvent(
    _ scheduled: ScheduledEvent, at moment: ClockReading, into changes: inout [RuntimeChange]
  ) {
    let uid = scheduled.uid
    let event: PodSupervisorCore.Event
    switch scheduled.kind {
    case .spawned(let name, let identity):
      guard let process = findProcess(identity, of: name, in: uid), process.stage == .spawning
      else { return }
      pods[uid]?.processes[name]?.stage = .paused
      countEffectAndMaybeCrash(of: uid, into: &changes)
      let id = process.isContainer ? boot + Hex.zeroPadded(UInt64(identity.pid)) : ""
      event = .spawned(name: name, attempt: process.attempt, identity, runtimeID: id)
    case .exited(let name, let identity, let exit):
      guard let process = findProcess(identity, of: name, in: uid), process.stage != .dead
      else { return }
      pods[uid]?.processes[name]?.stage = .dead
      let isObserved = !(process.isOrphan && shouldInjectFault(settings.unobservedExits))
      if isObserved { pods[uid]?.exitRecords[name] = ExitRecord(process: identity, status: exit) }
      event = .exited(name: name, isObserved ? exit : nil)
    case .runTimeElapsed(let name, let identity, let exitPlan):
      guard exitPlan == pods[uid]?.exitSettings else { return }
      return scheduleEvent(
        .exited(container: name, identity, exitPlan.exit), of: uid, due: scheduled.due)
    case .tick: event = .tick
    }
    stepSupervisor(uid, event, at: moment, into: &changes)
  }

  private mutating func spawn(
    _ spec: ContainerSpec, attempt: Int, of uid: String, at moment: ClockReading
  ) {
    precondition(pods[uid]?.processes[spec.name] == nil, "a container is swept before its spawn")
    lastPID += 1
    let identity = ProcessIdentity(
      pid: lastPID, startTicks: UInt64(moment.instant.nanoseconds.magnitude), boot: boot)
    pods[uid]?.processes[spec.name] = HollowPod.HollowProcess(
      identity: identity, attempt: attempt, isContainer: spec.oci != nil)
    scheduleAfterRandomDelay(
      settings.startMillisecondsMax, at: moment, uid, .spawned(container: spec.name, identity))
  }

  /// Starts the container's program, and schedules an exit for some containers.
  private mutating func unpauseContainer(_ name: String, of uid: String, at moment: ClockReading) {
    guard let process = pods[uid]?.processes[name], process.stage == .paused else { return }
    pods[uid]?.processes[name]?.stage = .running
    pods[uid]?.processes[name]?.startedAt = moment.instant
    schedulePlannedExit(of: name, in: uid)
    if startedAttempts(of: name, in: uid).contains(process.attempt) {
      duplicateStarts += running.filter { $0.pid == process.identity.pid }
    }
    pods[uid]?.startedAttempts[name, default: []].append(process.attempt)
    let runsToCompletion = pods[uid]?.runToCompletionContainers.contains(name) == true
    let isChosen = random.randomBool(settings.exits)
    guard runsToCompletion || isChosen else { return }
    let exit = ProcessExitStatus(code: isChosen && random.randomBool(settings.failures) ? 1 : 0)
    let longest = runsToCompletion ? settings.startMillisecondsMax : settings.runMillisecondsMax
    scheduleExit(exit, of: name, in: uid, within: longest, at: moment)
  }

  private mutating func schedulePlannedExit(of name: String, in uid: String) {
    guard let exitPlan = pods[uid]?.exitSettings, exitPlan.containers.contains(name),
      let process = pods[uid]?.processes[name], let startedAt = process.startedAt
    else { return }
    scheduleEvent(
      .runTimeElapsed(container: name, process.identity, exitPlan), of: uid,
      due: startedAt + exitPlan.runTime)
  }

  private mutating func scheduleExit(
    _ exit: ProcessExitStatus, of name: String, in uid: String, within milliseconds: Int,
    at moment: ClockReading
  ) {
    guard let process = pods[uid]?.processes[name] else { return }
    scheduleAfterRandomDelay(
      milliseconds, at: moment, uid, .exited(container: name, process.identity, exit))
  }

  private mutating func scheduleAfterRandomDelay(
    _ millisecondsMax: Int, at moment: ClockReading, _ uid: String, _ kind: SimulatedEvent
  ) {
    let microseconds = millisecondsMax == 0 ? 0 : random.randomBelow(millisecondsMax * 1000)
    scheduleEvent(kind, of: uid, due: moment.instant + .microseconds(microseconds))
  }

  private mutating func scheduleEvent(_ kind: SimulatedEvent, of uid: String, due: Instant) {
    lastNumber += 1
    schedule.insert(ScheduledEvent(due: due, number: lastNumber, uid: uid, kind: kind))
  }
}
