public import Base

/// Runs pods in memory: containers "run" at once or after small seeded delays, end on order, and
/// may end by themselves, as init containers always do. The twin of processes under supervisors;
/// each pod is driven by the same `PodSupervision`. Everything follows from the seed and the
/// events.
public struct HollowRuntime: Sendable {
  public struct Settings: Equatable, Sendable {
    /// The longest a container takes to start; each start draws up to it. 0: at once.
    public var startMillisecondsMax = 20
    /// The longest a container takes to end after SIGTERM, should its grace allow it. 0: at once.
    public var stopMillisecondsMax = 20
    /// How many of the containers end by themselves, beside those that have work to do.
    public var exits = Ratio.never
    /// How many of those that end by themselves fail.
    public var failures = Ratio(1, in: 2)
    /// The longest that one which ends by itself runs.
    public var runMillisecondsMax = 60_000
    /// After how many of its effects a supervisor is killed.
    public var supervisorLosses = Ratio.never
    /// The supervisor that takes the effect of this number is killed right behind it.
    public var crashAfterEffect: Int?
    /// How many ends nobody sees, of the containers whose supervisor was killed.
    public var unobservedExits = Ratio.never

    public init() {}
  }

  /// A container that runs here.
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
  /// Counts the effects of all supervisors.
  public private(set) var effectCount = 0
  /// Every start of an attempt that had begun before. It stays empty unless we made a mistake.
  public private(set) var duplicateStarts: [RunningContainer] = []

  /// What has changed for the agent to see.
  public enum Change: Hashable, Sendable {
    /// The record was written, or the supervisor came or went.
    case observed(uid: String)
    case supervisorExited(uid: String, SupervisorExit)
  }

  private struct ScheduledEvent: Comparable, Sendable {
    let due: Instant
    /// Among equals the first that was asked for.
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
    case runTimeElapsed(container: String, ProcessIdentity, HollowExitPlan)
    case tick
  }

  public init(settings: Settings = Settings(), seed: UInt64) {
    self.settings = settings
    random = PRNG(seed: seed)
    boot = ""
    boot = Hex.digits(random.next())
  }

  /// Every container that runs, in the order of their starts.
  public var running: [RunningContainer] {
    pods.flatMap { uid, pod in
      pod.processes.filter { $1.stage == .running }.map {
        RunningContainer(uid: uid, container: $0, attempt: $1.attempt, pid: $1.identity.pid)
      }
    }.sorted { $0.pid < $1.pid }
  }

  public func observedState(of uid: String) -> ObservedPodState? { pods[uid]?.observedState }
  public func isSupervised(_ uid: String) -> Bool { pods[uid]?.supervision != nil }

  /// The attempts of a container whose programs began, in order, since its pod was last forgotten.
  public func startedAttempts(of container: String, in uid: String) -> [Int] {
    pods[uid]?.startedAttempts[container] ?? []
  }

  /// The containers of a pod that were spawned and have not been swept, whether or not they run.
  public func containersNeedingCleanup(in uid: String) -> [String] {
    pods[uid]?.processes.keys.sorted() ?? []
  }

  /// When something happens here by itself; nil for never.
  public var nextDue: Instant? { schedule.first?.due }

  // MARK: - Commands

  /// These containers of a pod do their work and end; it takes them as long as a start.
  public mutating func setRunToCompletion(of containers: Set<String>, in uid: String) {
    pods[uid, default: HollowPod()].runToCompletionContainers = containers
  }

  /// Replaces the pod's ending, also for the containers that run already.
  mutating func setExitPlan(_ exitPlan: HollowExitPlan?, in uid: String) {
    guard exitPlan != pods[uid]?.exitPlan else { return }
    pods[uid, default: HollowPod()].exitPlan = exitPlan
    for name in exitPlan?.containers ?? [] { schedulePlannedExit(of: name, in: uid) }
  }

  /// A supervisor begins and reads the orders that are kept.
  public mutating func start(
    _ uid: String, desiredState: DesiredPodState?, at moment: Moment, into changes: inout [Change]
  ) {
    // The lock is held: the second one ends at once.
    guard !isSupervised(uid) else {
      changes.append(.supervisorExited(uid: uid, .normal))
      return
    }
    var pod = pods[uid] ?? HollowPod()
    pod.supervision = PodSupervision(observedState: pod.observedState ?? ObservedPodState())
    pods[uid] = pod
    changes.append(.observed(uid: uid))
    step(uid, .start(boot: boot, found: pod.recoveredContainers), at: moment, into: &changes)
    if let desiredState { update(uid, desiredState, at: moment, into: &changes) }
  }

  /// The orders were written: a supervisor that runs sees them.
  public mutating func update(
    _ uid: String, _ desiredState: DesiredPodState, at moment: Moment, into changes: inout [Change]
  ) {
    step(uid, .desiredStateChanged(desiredState), at: moment, into: &changes)
  }

  /// Everything that is due by now happens, in order.
  public mutating func advance(to moment: Moment, into changes: inout [Change]) {
    while let first = schedule.first, first.due <= moment.instant {
      _ = schedule.popFirst()
      fire(first, at: moment, into: &changes)
    }
  }

  /// Removes the pod's files. Its processes stay, so that a simulation sees those that leak.
  public mutating func removePod(_ uid: String) {
    guard let pod = pods.removeValue(forKey: uid), !pod.processes.isEmpty || pod.supervision != nil
    else { return }
    pods[uid] = HollowPod(supervision: pod.supervision, processes: pod.processes)
  }

  /// Whatever is asked of a container that runs is well.
  public func result(_ call: ContainerCall) -> ContainerCallResult {
    guard case .inspect = call.action else { return .succeeded }
    switch process(call.process, of: call.spec.name, in: call.uid)?.stage {
    case .spawning, .paused: return .inspected(.paused)
    case .running: return .inspected(call.spec.oci == nil ? .waiting : .idle)
    case .dead, nil: return .inspected(.exited)
    }
  }

  private func process(
    _ identity: ProcessIdentity, of container: String, in uid: String
  ) -> HollowPod.Process? {
    pods[uid]?.processes[container].flatMap { $0.identity == identity ? $0 : nil }
  }

  // MARK: - Misfortunes

  /// The pod's supervisor is killed; its containers run on, and the next one adopts them.
  public mutating func killSupervisor(_ uid: String, into changes: inout [Change]) {
    guard isSupervised(uid) else { return }
    pods[uid]?.loseSupervisor()
    changes += [.observed(uid: uid), .supervisorExited(uid: uid, .killed)]
  }

  /// The node loses its power: nothing runs any more; what was recorded stays.
  public mutating func reboot() {
    for uid in pods.keys { pods[uid]?.reboot() }
    schedule = Heap()
    boot = Hex.digits(random.next())
  }

  /// From now on no supervisor is lost by chance, so that a simulation can come to rest.
  public mutating func stopLosingSupervisors() {
    settings.supervisorLosses = .never
  }

  /// A misfortune that is switched off draws no number, and so changes no other run.
  private mutating func shouldInject(_ probability: Ratio) -> Bool {
    probability != .never && random.chance(probability)
  }

  // MARK: - One supervisor

  private mutating func step(
    _ uid: String, _ event: PodSupervision.Event, at moment: Moment, into changes: inout [Change]
  ) {
    var effects: [PodSupervision.Effect] = []
    pods[uid]?.supervision?.step([event], at: moment, into: &effects)
    var responses: [PodSupervision.Event] = []
    for effect in effects where isSupervised(uid) {
      switch effect {
      case .spawn(let spec, let attempt): spawn(spec, attempt: attempt, of: uid, at: moment)
      case .save:
        let observedState = pods[uid]?.supervision?.observedState
        pods[uid]?.observedState = observedState
        changes.append(.observed(uid: uid))
      case .unpause(let name): unpause(name, of: uid, at: moment)
      case .signal(let name, .terminate):
        let exit = ProcessExitStatus(code: 0, signal: 15)
        scheduleExit(exit, of: name, in: uid, within: settings.stopMillisecondsMax, at: moment)
      case .signal(let name, .kill):
        scheduleExit(
          ProcessExitStatus(code: 0, signal: 9), of: name, in: uid, within: 0, at: moment)
      case .cleanUp(let name, _): pods[uid]?.processes[name] = nil
      case .resize: responses.append(.resized(failure: nil))
      case .wake(let due): add(.tick, of: uid, due: due)
      case .exit:
        pods[uid]?.supervision = nil
        changes += [.observed(uid: uid), .supervisorExited(uid: uid, .normal)]
      }
      countEffect(of: uid, into: &changes)
    }
    for result in responses { step(uid, result, at: moment, into: &changes) }
  }

  private mutating func countEffect(of uid: String, into changes: inout [Change]) {
    effectCount += 1
    if effectCount == settings.crashAfterEffect || shouldInject(settings.supervisorLosses) {
      killSupervisor(uid, into: &changes)
    }
  }

  private mutating func fire(
    _ scheduled: ScheduledEvent, at moment: Moment, into changes: inout [Change]
  ) {
    let uid = scheduled.uid
    let event: PodSupervision.Event
    switch scheduled.kind {
    case .spawned(let name, let identity):
      guard let process = process(identity, of: name, in: uid), process.stage == .spawning
      else { return }
      pods[uid]?.processes[name]?.stage = .paused
      countEffect(of: uid, into: &changes)
      let id = process.isContainer ? boot + Hex.digits(UInt64(identity.pid)) : ""
      event = .spawned(name: name, attempt: process.attempt, identity, runtimeID: id)
    case .exited(let name, let identity, let exit):
      guard let process = process(identity, of: name, in: uid), process.stage != .dead
      else { return }
      pods[uid]?.processes[name]?.stage = .dead
      let isObserved = !(process.isOrphan && shouldInject(settings.unobservedExits))
      if isObserved { pods[uid]?.exitRecords[name] = ExitRecord(process: identity, status: exit) }
      event = .exited(name: name, isObserved ? exit : nil)
    case .runTimeElapsed(let name, let identity, let exitPlan):
      guard exitPlan == pods[uid]?.exitPlan else { return }
      return add(.exited(container: name, identity, exitPlan.exit), of: uid, due: scheduled.due)
    case .tick: event = .tick
    }
    step(uid, event, at: moment, into: &changes)
  }

  private mutating func spawn(
    _ spec: ContainerSpec, attempt: Int, of uid: String, at moment: Moment
  ) {
    precondition(pods[uid]?.processes[spec.name] == nil, "a container is swept before its spawn")
    lastPID += 1
    let identity = ProcessIdentity(
      pid: lastPID, startTicks: UInt64(moment.instant.nanoseconds.magnitude), boot: boot)
    pods[uid]?.processes[spec.name] = HollowPod.Process(
      identity: identity, attempt: attempt, isContainer: spec.oci != nil)
    scheduleWithin(
      settings.startMillisecondsMax, at: moment, uid, .spawned(container: spec.name, identity))
  }

  /// The container begins; some are made to end by themselves.
  private mutating func unpause(_ name: String, of uid: String, at moment: Moment) {
    guard let process = pods[uid]?.processes[name], process.stage == .paused else { return }
    pods[uid]?.processes[name]?.stage = .running
    pods[uid]?.processes[name]?.startedAt = moment.instant
    schedulePlannedExit(of: name, in: uid)
    if startedAttempts(of: name, in: uid).contains(process.attempt) {
      duplicateStarts += running.filter { $0.pid == process.identity.pid }
    }
    pods[uid]?.startedAttempts[name, default: []].append(process.attempt)
    let runsToCompletion = pods[uid]?.runToCompletionContainers.contains(name) == true
    let isChosen = random.chance(settings.exits)
    guard runsToCompletion || isChosen else { return }
    let exit = ProcessExitStatus(code: isChosen && random.chance(settings.failures) ? 1 : 0)
    let longest = runsToCompletion ? settings.startMillisecondsMax : settings.runMillisecondsMax
    scheduleExit(exit, of: name, in: uid, within: longest, at: moment)
  }

  private mutating func schedulePlannedExit(of name: String, in uid: String) {
    guard let exitPlan = pods[uid]?.exitPlan, exitPlan.containers.contains(name),
      let process = pods[uid]?.processes[name], let startedAt = process.startedAt
    else { return }
    add(
      .runTimeElapsed(container: name, process.identity, exitPlan), of: uid,
      due: startedAt + exitPlan.runTime)
  }

  private mutating func scheduleExit(
    _ exit: ProcessExitStatus, of name: String, in uid: String, within milliseconds: Int,
    at moment: Moment
  ) {
    guard let process = pods[uid]?.processes[name] else { return }
    scheduleWithin(milliseconds, at: moment, uid, .exited(container: name, process.identity, exit))
  }

  private mutating func scheduleWithin(
    _ millisecondsMax: Int, at moment: Moment, _ uid: String, _ kind: SimulatedEvent
  ) {
    let microseconds = millisecondsMax == 0 ? 0 : random.below(millisecondsMax * 1000)
    add(kind, of: uid, due: moment.instant + .microseconds(microseconds))
  }

  private mutating func add(_ kind: SimulatedEvent, of uid: String, due: Instant) {
    lastNumber += 1
    schedule.insert(ScheduledEvent(due: due, number: lastNumber, uid: uid, kind: kind))
  }
}
