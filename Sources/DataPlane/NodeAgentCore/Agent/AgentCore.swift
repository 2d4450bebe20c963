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
/// carries out `PodRuntimeCommand` and `PrerequisiteCommand` is the runtime.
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
    public var startReportDelay = Duration.seconds(1)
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
    case start(RecoveredState)
    case store(StoreEvent)
    case runtime(PodRuntimeEvent)
    case prerequisite(uid: String, PrerequisiteEvent)
    indirect case volume(name: String, VolumeOutcome)
    /// The host describes itself. Until it has, no pod is refused for want of room.
    indirect case nodeReport(NodeReport)
    /// The host tells regularly what it has left.
    case resourcesMeasured([PressureSignal: AvailableResource])
    /// Answers a `UsageScan` with the pods' uses by their uids, and the stocks after it.
    case usageScanned(
      PressureSignal, usage: [String: PodResourceUsage],
      available: [PressureSignal: AvailableResource])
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
    /// To be carried out in order; `PodRuntimeCommand` says which event answers it.
    case runtime(PodRuntimeCommand)
    case prerequisite(uid: String, PrerequisiteCommand)
    /// To be answered once, by the event `volume`.
    indirect case volume(name: String, DesiredVolumeState)
    /// Record an event for people.
    indirect case recordEvent(PodEventRecord)
    /// Keep the lease for the next life, so that it takes the heartbeat up again.
    case saveLease(Int64)
    /// For who looks at the node from outside: whether the agent has a session with the store.
    case sessionChanged(Bool)
    /// Tell whoever announced the shutdown how far it has come.
    case shutdownProgress(NodeShutdown, NodeShutdown.Progress)
    case scanUsage(UsageScan)
    /// A `tick` is wanted, at this time at the latest; each step asks anew.
    case wake(at: Instant)
    case log(LogMessage)
    /// After `stop`: nothing more follows.
    case stopped
  }

  /// What an earlier life of the agent left on the node.
  public struct RecoveredState: Hashable, Sendable {
    public var lease: Int64?
    public var pods: [StoredPod]
    /// The names of the orders for which a CSI volume may be staged.
    public var stagedVolumes: Set<String> = []

    public init(lease: Int64? = nil, pods: [StoredPod] = []) {
      self.lease = lease
      self.pods = pods
    }
  }

  /// Tells whether this life of the agent has heard from the store what is desired.
  enum InitialSync: Equatable {
    case pending(until: Instant)
    /// Pods that a reboot has ended begin again with what the node has.
    case overdue
    case completed
  }

  /// One step's time and what follows from it.
  struct StepContext {
    let moment: Moment
    var now: Instant { moment.instant }
    var effects: [Effect] = []

    mutating func log(_ message: String, _ fields: [[String]] = [], isWarning: Bool = true) {
      effects.append(.log(LogMessage(isWarning: isWarning, text: message, fields: fields)))
    }
  }

  let configuration: Configuration
  let keys: NodeKeys
  let planner: PodPlanner
  var pods: [String: AgentPod] = [:]
  /// When to plan a pod, or to try again what failed, if nothing happens before.
  var requeueTimes: [String: Instant] = [:]
  /// When to probe or look at a pod's containers next.
  var nextProbeTimes: [String: Instant] = [:]
  /// What the node has, as it last reported it; nil before that.
  @IndirectOptional var nodeInfo: NodeSummary?
  @IndirectOptional var node: NodeReport?
  var pressureTracker: PressureTracker
  var usageScans: [PressureSignal: UsageScanState] = [:]
  @IndirectOptional var shutdown: ShutdownState?
  var staticPods: [StaticPod] = []
  var sources: [ObjectKey: SourceWatch] = [:]
  var sourcesByPod: [String: Set<ObjectKey>] = [:]
  /// By namespace.
  var services: [String: ServiceWatch] = [:]
  var startQueue: StartQueue
  var volumes = DesiredVolumes()
  var reports = ReportQueue()
  var session = AgentSession()
  var initialSync: InitialSync?
  var random: PRNG
  private var isStopped = false

  public init(_ configuration: Configuration) {
    self.configuration = configuration
    keys = NodeKeys(node: configuration.node)
    startQueue = StartQueue(slotsMax: configuration.startsMax)
    pressureTracker = PressureTracker(configuration.eviction)
    random = PRNG(seed: configuration.entropy)
    planner = PodPlanner(backoff: configuration.backoff)
    volumes.checkInterval = configuration.volumeCheckInterval
  }

  public mutating func step(
    _ events: [Event], at moment: Moment, into effects: inout [Effect]
  ) {
    var context = StepContext(moment: moment)
    for event in events where !isStopped { handle(event, &context) }
    if !isStopped {
      advanceShutdown(&context)
      startStaticPods(&context)
      while let uid = startQueue.advance(now: context.now) { plan(uid, &context) }
      startVolumeOperations(&context)
      writeReports(&context)
      scheduleTick(&context)
    }
    effects += context.effects
  }

  private mutating func handle(_ event: Event, _ context: inout StepContext) {
    switch event {
    case .start(let recovered): start(recovered, &context)
    case .store(.completed(let id, let result)): handleResponse(id, result, &context)
    case .store(.delivered(let id, let delivery)): handleDelivery(id, delivery, &context)
    case .runtime(let event): handle(event, &context)
    case .prerequisite(let uid, let event): handle(event, of: uid, &context)
    case .volume(let name, let outcome): handle(outcome, ofVolume: name, &context)
    case .nodeReport(let report): updateNodeReport(report, &context)
    case .resourcesMeasured(let available): handleMeasurement(available, &context)
    case .usageScanned(let signal, let usage, let available):
      handleUsageScan(signal, podUsage: usage, available: available, &context)
    case .shutdown(let request): handleShutdownRequest(request, &context)
    case .staticPods(let manifests): handle(staticPods: manifests, &context)
    case .tick: tick(&context)
    case .stop: stop(&context)
    }
  }

  /// Uids of the pods that the agent looks after, in order.
  public var podUIDs: [String] { pods.keys.sorted() }

  private mutating func start(_ recovered: RecoveredState, _ context: inout StepContext) {
    let decodingContext = decodingContext
    for stored in recovered.pods {
      pods[stored.uid] = AgentPod(uid: stored.uid)
      pods[stored.uid]?.adopt(stored, for: decodingContext, at: context.moment)
    }
    // Only now: those that run take their room before one that waits is judged.
    for uid in podUIDs { plan(uid, &context) }
    initialSync = .pending(until: context.now + .seconds(configuration.leaseSeconds))
    session.lease = recovered.lease
    volumes.staged = recovered.stagedVolumes
    openSession(&context)
  }

  private mutating func stop(_ context: inout StepContext) {
    stopInformer(&context)
    isStopped = true
    context.effects.append(.stopped)
  }

  // MARK: - Time

  private mutating func tick(_ context: inout StepContext) {
    let now = context.now
    if case .pending(let due) = initialSync, due <= now {
      initialSync = .overdue
      for uid in podUIDs { plan(uid, &context) }
    }
    for uid in requeueTimes.filter({ $0.value <= now }).keys.sorted() {
      requeueTimes[uid] = nil
      if pods[uid]?.pendingSpec != nil { saveSpec(uid, &context) }
      plan(uid, &context)
    }
    for uid in nextProbeTimes.filter({ $0.value <= now }).keys.sorted() { runProbes(uid, &context) }
    sessionTick(&context)
    sourcesTick(&context)
    servicesTick(&context)
  }

  private mutating func scheduleTick(_ context: inout StepContext) {
    var times = session.dueTimes + sources.values.compactMap(\.informer.nextDue)
    times += services.values.compactMap(\.informer.nextDue)
    if session.canWrite, reports.writesInFlight < configuration.writesMax,
      let due = reports.nextDue
    {
      times.append(due)
    }
    times += requeueTimes.values
    times += nextProbeTimes.values
    if let due = volumes.nextDue { times.append(due) }
    if let due = startQueue.nextDue { times.append(due) }
    if let due = shutdown?.criticalDue { times.append(due) }
    if case .pending(let due) = initialSync { times.append(due) }
    if let first = times.min() { context.effects.append(.wake(at: first)) }
  }
}
