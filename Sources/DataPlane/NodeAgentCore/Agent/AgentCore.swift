public import Base
public import EtcdAPI
import Informers
public import Objects

/// The agent of one node minus its files, processes and sockets, as a value: makes the pods under
/// `/nodes/<node>/desired/` so and reports under `/nodes/<node>/actual/`. It goes on without the
/// store, from its own copy of what is desired.
///
///     store watch --> desired --> kept --\
///     host --------> supplies ------------|
///     runtime ----> record, supervisor ---+--> PodPlanner --> orders, supervisors, reports
///     clock --------> tick --------------/
///
/// The same core runs pods as containers, as processes and in memory (`HollowNode`): whatever
/// carries out `PodCommand` and `PrerequisiteCommand` is the runtime.
public struct AgentCore: Core, Sendable {
  public struct Configuration: Sendable {
    public var node: String
    public var backoff: RestartBackoff
    /// Without a renewal for this long the store drops the heartbeat; renewed each third of it.
    public var leaseSeconds: Int64 = 10
    /// Whether pods start with an empty service account token while no API server responds.
    public var isAPIServerOptional = false
    /// What changes within this time is written once.
    public var reportDelay = Duration.milliseconds(30)
    /// How long the report of a pod that only begins waits for its containers to run.
    public var startPatience = Duration.seconds(1)
    /// The interval between health checks of a local volume; nil for none.
    public var volumeCheckInterval: Duration?
    /// Reports being written at once.
    public var writesMax = 16
    /// The number of new pods whose containers are being started at once; at least 1.
    public var startsMax = Int.max
    /// The runtime executes nothing: pods need not say what.
    public var isHollow = false
    /// The class of pods that choose none.
    public var runtime = RuntimeClass.process
    /// Whether pods other than static ones may run as host processes.
    public var allowsHostProcesses = true
    public var securityModules = SecurityModules()
    /// The maximum number of processes and threads in each pod; nil for no limit.
    public var podPIDsMax: Int64?
    public var network = NetworkSettings()
    public var eviction = EvictionSettings()
    /// The node's address; empty where it has none to tell.
    public var address = ""
    /// Seeds waits after failures, so that not all nodes come back at once.
    public var entropy: UInt64 = 0
    /// Receives the uid of the pod that is being read or planned.
    public var crashContext: CrashContext?

    public init(node: String, backoff: RestartBackoff = RestartBackoff()) {
      self.node = node
      self.backoff = backoff
    }
  }

  public enum Event: CoreEvent, Sendable {
    /// Once, and before anything from the store: what an earlier life left on the node.
    case start(Inheritance)
    case store(StoreEvent)
    case runtime(PodEvent)
    case supply(uid: String, PrerequisiteEvent)
    indirect case volume(name: String, VolumeOutcome)
    /// The host describes itself. Until it has, no pod is refused for want of room.
    indirect case nodeReport(NodeReport)
    /// The host tells regularly what it has left.
    case measured([PressureSignal: AvailableResource])
    /// Answers a `Survey` with the pods' uses by their uids, and the stocks after it.
    case surveyed(
      PressureSignal, uses: [String: PodUse], stocks: [PressureSignal: AvailableResource])
    /// The announcement that stands, if any. The first comes before `start`, in the same step.
    case shutdown(NodeShutdown?)
    /// All pods that the host's manifests name now; no two have one name. It comes after `start`.
    case staticPods([StaticPod])
    case tick
    /// The agent ends; the pods go on, and so does the heartbeat until its lease lapses.
    case stop
  }

  public enum Effect: Hashable, Sendable {
    case store(StoreEffect)
    /// To be carried out in order; `PodCommand` says which event answers it.
    case runtime(PodCommand)
    case supply(uid: String, PrerequisiteCommand)
    /// To be answered once, by the event `volume`.
    indirect case volume(name: String, VolumeOrder)
    /// Record an event for people.
    indirect case notice(PodNotice)
    /// Keep the lease for the next life, so that it takes the heartbeat up again.
    case saveLease(Int64)
    /// For who looks at the node from outside: whether the agent has a session with the store.
    case markSession(Bool)
    /// Tell whoever announced the shutdown how far it has come.
    case markShutdown(NodeShutdown, NodeShutdown.Progress)
    case survey(Survey)
    /// A `tick` is wanted, at this time at the latest; each step asks anew.
    case wake(at: Instant)
    case note(Note)
    /// After `stop`: nothing more follows.
    case stopped
  }

  /// What an earlier life of the agent left on the node.
  public struct Inheritance: Hashable, Sendable {
    public var lease: Int64?
    public var pods: [KeptPod]
    /// The names of the orders for which a CSI volume may be staged.
    public var stagedVolumes: Set<String> = []

    public init(lease: Int64? = nil, pods: [KeptPod] = []) {
      self.lease = lease
      self.pods = pods
    }
  }

  /// Tells whether this life of the agent has heard from the store what is desired.
  enum FirstContact: Equatable {
    case awaited(until: Instant)
    /// Pods that a reboot has ended begin again with what the node has.
    case overdue
    case made
  }

  /// One step's time and what follows from it.
  struct Turn {
    let moment: Moment
    var now: Instant { moment.instant }
    var effects: [Effect] = []

    mutating func note(_ text: String, _ fields: [[String]] = [], isWarning: Bool = true) {
      effects.append(.note(Note(isWarning: isWarning, text: text, fields: fields)))
    }
  }

  let configuration: Configuration
  let keys: NodeKeys
  let planner: PodPlanner
  var pods: [String: AgentPod] = [:]
  /// When to plan a pod, or to try again what failed, if nothing happens before.
  var wakes: [String: Instant] = [:]
  /// When to probe or look at a pod's containers next.
  var questions: [String: Instant] = [:]
  /// What the node has, as it last reported it; nil before that.
  @IndirectOptional var room: NodeFacts?
  @IndirectOptional var node: NodeReport?
  var gauge: PressureGauge
  var surveys: [PressureSignal: SurveyState] = [:]
  @IndirectOptional var shutdown: ShutdownState?
  var staticPods: [StaticPod] = []
  var sources: [ObjectKey: SourceWatch] = [:]
  var sourcesByPod: [String: Set<ObjectKey>] = [:]
  /// By namespace.
  var services: [String: ServiceWatch] = [:]
  var starts: StartQueue
  var volumes = DesiredVolumes()
  var reports = ReportQueue()
  var session = AgentSession()
  var firstContact: FirstContact?
  var random: PRNG
  private var isStopped = false

  public init(_ configuration: Configuration) {
    self.configuration = configuration
    keys = NodeKeys(node: configuration.node)
    starts = StartQueue(turnsMax: configuration.startsMax)
    gauge = PressureGauge(configuration.eviction)
    random = PRNG(seed: configuration.entropy)
    planner = PodPlanner(backoff: configuration.backoff)
    volumes.checkInterval = configuration.volumeCheckInterval
  }

  public mutating func step(
    _ events: [Event], at moment: Moment, into effects: inout [Effect]
  ) {
    var turn = Turn(moment: moment)
    for event in events where !isStopped { take(event, &turn) }
    if !isStopped {
      advanceShutdown(&turn)
      beginStaticPods(&turn)
      while let uid = starts.advance(now: turn.now) { plan(uid, &turn) }
      beginVolumeOrders(&turn)
      writeReports(&turn)
      wake(&turn)
    }
    effects += turn.effects
  }

  private mutating func take(_ event: Event, _ turn: inout Turn) {
    switch event {
    case .start(let inheritance): start(inheritance, &turn)
    case .store(.answered(let id, let answer)): answered(id, answer, &turn)
    case .store(.delivered(let id, let delivery)): delivered(id, delivery, &turn)
    case .runtime(let event): take(event, &turn)
    case .supply(let uid, let event): take(event, of: uid, &turn)
    case .volume(let name, let outcome): take(outcome, ofVolume: name, &turn)
    case .nodeReport(let report): describe(report, &turn)
    case .measured(let stocks): measured(stocks, &turn)
    case .surveyed(let signal, let uses, let stocks):
      surveyed(signal, uses: uses, stocks: stocks, &turn)
    case .shutdown(let announcement): announce(announcement, &turn)
    case .staticPods(let read): take(staticPods: read, &turn)
    case .tick: tick(&turn)
    case .stop: stop(&turn)
    }
  }

  /// Uids of the pods that the agent looks after, in order.
  public var podUIDs: [String] { pods.keys.sorted() }

  private mutating func start(_ inheritance: Inheritance, _ turn: inout Turn) {
    let reading = reading
    for kept in inheritance.pods {
      pods[kept.uid] = AgentPod(uid: kept.uid)
      pods[kept.uid]?.adopt(kept, for: reading, at: turn.moment)
    }
    // Only now: those that run take their room before one that waits is judged.
    for uid in podUIDs { plan(uid, &turn) }
    firstContact = .awaited(until: turn.now + .seconds(configuration.leaseSeconds))
    session.lease = inheritance.lease
    volumes.staged = inheritance.stagedVolumes
    openSession(&turn)
  }

  private mutating func stop(_ turn: inout Turn) {
    stopReading(&turn)
    isStopped = true
    turn.effects.append(.stopped)
  }

  // MARK: - Time

  private mutating func tick(_ turn: inout Turn) {
    let now = turn.now
    if case .awaited(let due) = firstContact, due <= now {
      firstContact = .overdue
      for uid in podUIDs { plan(uid, &turn) }
    }
    for uid in wakes.filter({ $0.value <= now }).keys.sorted() {
      wakes[uid] = nil
      if pods[uid]?.unkept != nil { keep(uid, &turn) }
      plan(uid, &turn)
    }
    for uid in questions.filter({ $0.value <= now }).keys.sorted() { ask(uid, &turn) }
    sessionTick(&turn)
    sourcesTick(&turn)
    servicesTick(&turn)
  }

  private mutating func wake(_ turn: inout Turn) {
    var times = session.dueTimes + sources.values.compactMap(\.informer.nextDue)
    times += services.values.compactMap(\.informer.nextDue)
    if session.canWrite, reports.writesUnderWay < configuration.writesMax,
      let due = reports.nextDue
    {
      times.append(due)
    }
    times += wakes.values
    times += questions.values
    if let due = volumes.nextDue { times.append(due) }
    if let due = starts.nextDue { times.append(due) }
    if let due = shutdown?.criticalDue { times.append(due) }
    if case .awaited(let due) = firstContact { times.append(due) }
    if let first = times.min() { turn.effects.append(.wake(at: first)) }
  }
}
